// The language in use, and dates and times in it.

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

const formats = computed(() => {
  // The region of the browser's own tag decides about 12 and 24 hours.
  const tag = navigator.languages.find((tag) => tag.startsWith(language.value)) ?? language.value;
  const make = (options: Intl.DateTimeFormatOptions): Intl.DateTimeFormat => new Intl.DateTimeFormat(tag, options);
  return {
    time: make({ hour: "numeric", minute: "2-digit" }),
    weekday: make({ weekday: "long" }),
    short: make({ day: "numeric", month: "short" }),
    long: make({ weekday: "long", day: "numeric", month: "long" }),
    year: make({ day: "numeric", month: "long", year: "numeric" }),
    number: make({ day: "2-digit", month: "2-digit", year: "2-digit" }),
  };
});

function daysAgo(at: Millis): number {
  const midnight = (time: Date): number => Date.UTC(time.getFullYear(), time.getMonth(), time.getDate());
  return Math.round((midnight(new Date(today.value)) - midnight(new Date(at))) / 86_400_000);
}

export function time(at: Millis): string {
  return formats.value.time.format(at);
}

/** A day, as a heading. */
export function day(at: Millis): string {
  const ago = daysAgo(at);
  if (ago === 0) return t().today;
  if (ago === 1) return t().yesterday;
  if (ago > 1 && ago < 7) return formats.value.weekday.format(at);
  return new Date(at).getFullYear() === new Date().getFullYear() ? formats.value.long.format(at) : formats.value.year.format(at);
}

/** A moment as short as it can be told, for lists. */
export function moment(at: Millis): string {
  const ago = daysAgo(at);
  if (ago <= 0) return time(at);
  if (ago === 1) return t().yesterday;
  if (ago < 7) return formats.value.weekday.format(at);
  return new Date(at).getFullYear() === new Date().getFullYear() ? formats.value.short.format(at) : formats.value.number.format(at);
}

/** A moment in full. */
export function when(at: Millis): string {
  return daysAgo(at) === 0 ? time(at) : `${day(at)}, ${time(at)}`;
}

export function duration(seconds: number): string {
  const strings = t();
  if (seconds % 604_800 === 0) return strings.weeks(seconds / 604_800);
  if (seconds % 86_400 === 0) return strings.days(seconds / 86_400);
  return seconds % 3600 === 0 ? strings.hours(seconds / 3600) : strings.minutes(Math.round(seconds / 60));
}
