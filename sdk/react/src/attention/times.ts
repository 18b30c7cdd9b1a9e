// The times that reminders, scheduled messages and pauses offer, in the device's time zone. Pure.

import type { Millis } from "messenger-sdk/chat";

export const MINUTE = 60_000;
export const MORNING_HOUR = 9;
/** The server accepts up to 366 days. */
export const AHEAD_MAX = 365 * 24 * 60 * MINUTE;

/** Calendar arithmetic keeps the hour across a change of daylight saving time. */
function morningAfter(now: Millis, days: number): Millis {
  const date = new Date(now);
  return new Date(date.getFullYear(), date.getMonth(), date.getDate() + days, MORNING_HOUR).getTime();
}

export const PRESETS = {
  minutes: (now: Millis): Millis => now + 20 * MINUTE,
  hour: (now: Millis): Millis => now + 60 * MINUTE,
  hours: (now: Millis): Millis => now + 180 * MINUTE,
  tomorrow: (now: Millis): Millis => morningAfter(now, 1),
  monday: (now: Millis): Millis => morningAfter(now, (8 - new Date(now).getDay()) % 7 || 7),
};

/** The value of a `datetime-local` field. */
export function toField(at: Millis): string {
  return new Date(at - new Date(at).getTimezoneOffset() * MINUTE).toISOString().slice(0, 16);
}

/** Returns `null` unless the field has a time that the server accepts. The current minute counts as the future. */
export function fromField(value: string, now: Millis): Millis | null {
  const at = new Date(value).getTime();
  return at > now - MINUTE && at <= now + AHEAD_MAX ? Math.max(at, now) : null;
}

/** The weekday, date and time, with the year if it is not the current one. */
export function dateAndTime(locale: string, at: Millis): string {
  const year = new Date(at).getFullYear() === new Date().getFullYear() ? undefined : "numeric";
  return new Intl.DateTimeFormat(locale, {
    weekday: "short",
    day: "numeric",
    month: "short",
    year,
    hour: "numeric",
    minute: "2-digit",
  }).format(at);
}

/** The date and time in words, and how far away they are, so that a misread hour or month stands out. */
export function inFull(locale: string, at: Millis, now: Millis): string {
  const date = new Intl.DateTimeFormat(locale, { dateStyle: "full", timeStyle: "short" }).format(at);
  // A field has no seconds.
  const minutes = Math.ceil((at - now) / MINUTE);
  const [count, unit] =
    minutes < 180
      ? [minutes, "minute" as const]
      : minutes < 48 * 60
        ? [minutes / 60, "hour" as const]
        : [minutes / (24 * 60), "day" as const];
  return `${date} (${new Intl.RelativeTimeFormat(locale).format(Math.round(count), unit)})`;
}
