// The language in use, and dates and times in it.

import { datesIn } from "#react/strings/format";
import { computed, effect, signal } from "@preact/signals";
import { en, type Strings } from "./en";
import { preference } from "../state/preferences";
import type { Millis } from "messenger-sdk/chat";

/** What each language calls itself. */
export const LANGUAGES: Record<string, string> = { en: en.name, de: "Deutsch" };
/** Those that come when they are first used. */
const LATER: Record<string, () => Promise<Strings>> = { de: async () => (await import("./de")).de };
const loaded = signal<Record<string, Strings>>({ en });

export const language = computed(() => {
  const chosen = preference.language.value;
  if (chosen !== "" && chosen in LANGUAGES) return chosen;
  return navigator.languages.map((tag) => tag.slice(0, 2).toLowerCase()).find((tag) => tag in LANGUAGES) ?? "en";
});

const strings = computed(() => loaded.value[language.value] ?? en);

async function load(tag: string): Promise<void> {
  const strings = await LATER[tag]?.();
  if (strings !== undefined) loaded.value = { ...loaded.peek(), [tag]: strings };
}

/** Loads the language in use; without it the page speaks English. */
export async function speak(): Promise<void> {
  const tag = language.peek();
  if (!(tag in loaded.peek())) await load(tag).catch(() => undefined);
}
effect(() => {
  if (language.value !== "en") void speak();
});

/** The strings in use. Reading one in a component draws it anew when the language changes. */
export function t(): Strings {
  return strings.value;
}

/** The sentence for an error code, if it has one. */
export function sentence(code: string | null): string | undefined {
  const errors: Record<string, string | undefined> = t().errors;
  return errors[code ?? ""];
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
