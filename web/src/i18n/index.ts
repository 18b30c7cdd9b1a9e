// The language in use, and dates and times in it.

import { datesIn } from "#react/strings/format";
import { loadTranslation, matchLanguage, type Catalogue } from "#react/strings/index";
import { withOverrides } from "#react/strings/merge";
import { computed, effect, signal } from "@preact/signals";
import { en, type Strings } from "./en";
import { translations } from "./generated/index";
import { preference } from "../state/preferences";
import type { Millis } from "messenger-sdk/chat";

/** The user's choice, or else the browser's first language that is available. */
export const language = computed(
  () => [preference.language.value, ...navigator.languages].map((tag) => matchLanguage(tag, { en, ...translations })).find(Boolean) ?? "en",
);

/** For each loaded language, the components' translation and the web client's catalogues. */
const loaded = signal<Record<string, { shared: object; own: Record<string, object> }>>({});
const translation = computed(() => loaded.value[language.value]);

const strings = computed(() => {
  const { shared, own } = translation.value ?? {};
  return withOverrides(withOverrides(en, shared), { ...own?.["brief"], ...own?.["core"] });
});

/** Loads the language in use. If that fails, the page stays in English. */
export async function speak(): Promise<void> {
  const tag = language.peek();
  const load = translations[tag];
  if (load === undefined || tag in loaded.peek()) return;
  const [shared, own] = await Promise.all([loadTranslation(tag), load()]).catch(() => []);
  if (shared && own) loaded.value = { ...loaded.peek(), [tag]: { shared, own: own.default } };
}
effect(() => {
  if (language.value !== "en") void speak();
});

/** Returns a function like `t` for one of the web client's catalogues. */
export function translated<T extends object>(catalogue: Catalogue<T>): () => T {
  const current = computed(() => withOverrides(catalogue.en, translation.value?.own[catalogue.name]));
  return () => current.value;
}

/** The strings in use. Reading one in a component draws it anew when the language changes. */
export function t(): Strings {
  return strings.value;
}

/** Begins anew at midnight, so that "today" becomes "yesterday". */
export const today = signal(new Date().toDateString());
setInterval(() => (today.value = new Date().toDateString()), 30_000);

/** The region of the browser's own tag selects the 12-hour or 24-hour clock. */
export const locale = computed(() => navigator.languages.find((tag) => tag.startsWith(language.value)) ?? language.value);
const dates = computed(() => ({ today: today.value, ...datesIn(locale.value, t()) }));

export const moment = (at: Millis): string => dates.value.moment(at);
export const when = (at: Millis): string => dates.value.when(at);
export const duration = (seconds: number): string => dates.value.duration(seconds);
