// Reads the time and the note of a `/remind` command, in the device's time zone. Pure.
//
// Invariant: a time is recognized only at the start or the end, so a note is never cut in the middle.

import type { Millis } from "messenger-sdk/chat";
import { AHEAD_MAX, MINUTE, MORNING_HOUR, PRESETS } from "./times.js";

const WEEKDAYS = ["sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday"];
const MINUTES: Record<string, number> = { m: 1, h: 60, d: 24 * 60, w: 7 * 24 * 60 };
const SPAN = /(\d+(?:\.\d+)? ?|an? )(m(?:in(?:ute)?s?)?|h(?:(?:ou)?rs?)?|d(?:ays?)?|w(?:eeks?)?)/g;
const DAY = `(?:on |next )?(today|tomorrow|next week|${WEEKDAYS.join("|")}|\\d{4}-\\d\\d-\\d\\d)`;
const CLOCK = "(?:at |(?=\\d+(?::| ?[ap]m)))(\\d\\d?|noon)(?::([0-5]\\d))?(?: ?([ap]m))?";
const WHEN = `in ${SPAN.source}(?:(?: and)? ?${SPAN.source})?|${DAY}(?: ${CLOCK})?|${CLOCK}(?: ${DAY})?`;
const LEADING = new RegExp(`^(?:${WHEN})[,:]?(?:\\s+|$)`, "i");
const TRAILING = new RegExp(`(?:^|\\s)(?:${WHEN})[.!]?$`, "i");

function dateOf(day: string, now: Millis): Date {
  if (day === "next week") return new Date(PRESETS.monday(now));
  if (day.includes("-")) {
    const date = new Date(`${day}T00:00`);
    return date.getDate() === Number(day.slice(-2)) ? date : new Date(NaN);
  }
  const date = new Date(now);
  const weekday = WEEKDAYS.indexOf(day);
  date.setDate(date.getDate() + (weekday === -1 ? Number(day === "tomorrow") : (weekday + 7 - date.getDay()) % 7 || 7));
  return date;
}

/** Returns `NaN` for a time that does not exist. */
function timeOf(when: string, now: Millis): Millis {
  if (when.startsWith("in ")) {
    const spans = [...when.matchAll(SPAN)];
    return spans.reduce(
      (at, [, count = "", unit = ""]) => at + Number(count.replace(/an?/, "1")) * (MINUTES[unit.charAt(0)] ?? 0) * MINUTE,
      now,
    );
  }
  const day = new RegExp(DAY).exec(when)?.[1];
  const [, written = String(MORNING_HOUR), minute = "0", half] = new RegExp(CLOCK).exec(when) ?? [];
  const number = written === "noon" ? 12 : Number(written);
  if (number > (half ? 12 : 23)) return NaN;
  // "At 3" means the afternoon, unlike "at 03:00".
  const hour = half === "pm" || (!half && /^[1-6]$/.test(written)) ? (number % 12) + 12 : half ? number % 12 : number;
  const on = (name: string): Millis => dateOf(name, now).setHours(hour, Number(minute), 0, 0);
  return on(day ?? (on("today") > now ? "today" : "tomorrow"));
}

/** `at` is `null` unless the text names one time that the server accepts. The note then keeps all words. */
export function readReminder(typed: string, now: Millis): { note: string; at: Millis | null } {
  const text = typed.trim().replace(/^me(?:\s+|$)/i, "");
  const noteOf = (words: string): string => words.trim().replace(/^(?:to|about|that)\s+/i, "");
  const rest = text.replace(LEADING, "");
  // The day and the hour can be on either side of the note.
  const both = [LEADING.exec(text)?.[0], TRAILING.exec(rest)?.[0]];
  const when = both
    .join(" ")
    .replace(/[,:]?\s+|[.!]$/g, " ")
    .trim()
    .toLowerCase();
  const isSingle = LEADING.exec(when)?.[0] === when && !/\b(?:every|each)\b/i.test(text);
  const at = isSingle ? Math.round(timeOf(when, now)) : NaN;
  return at > now && at <= now + AHEAD_MAX ? { note: noteOf(rest.replace(TRAILING, "")), at } : { note: noteOf(text), at: null };
}
