// Reads the time and the note of a `/remind` command, with Chrono. Loaded on demand.
//
// Owns: the defaults for an incomplete time.
// Invariants: the result is a proposal, which the user confirms or corrects. Words are removed only at the start and the end of the note.

import type { Chrono, ParsedResult } from "chrono-node/en";
import { tokensIn } from "messenger-sdk";
import type { Millis } from "messenger-sdk/chat";
import { DATE_LANGUAGES, ENGLISH, type DateLanguage } from "./date-languages.js";
import { AHEAD_MAX, MINUTE, MORNING_HOUR, PRESETS } from "./times.js";

export interface TypedReminder {
  note: string;
  /** `null` unless the text names a time that the server accepts. */
  at: Millis | null;
}

const PARSED_MAX = 2000;
const LETTER = "[\\p{sc=Latin}\\p{sc=Arabic}\\d]";
/** A word boundary. Japanese has one between any two characters. */
const EDGE = `(?:(?<!${LETTER})|(?!${LETTER}))`;
const GAP = "[\\s,:、،-]*";

const endOf = ({ index, text }: ParsedResult): number => index + text.length;
const masked = (text: string, from: number, to: number): string => text.slice(0, from) + "\ufffc".repeat(to - from) + text.slice(to);
const hasDay = ({ start }: ParsedResult): boolean => start.isCertain("day") || start.isCertain("weekday") || start.isCertain("month");
const hasPeriod = (part: ParsedResult): boolean => /morning|noon|evening|night/.test([...part.tags()].join());
const hasClock = (part: ParsedResult): boolean => part.start.isCertain("hour") || hasPeriod(part);
const isRelative = (part: ParsedResult): boolean => part.tags().has("result/relativeDate");
const isDelay = (part: ParsedResult): boolean => part.tags().has("result/relativeDateAndTime");
const hasZone = (part: ParsedResult): boolean => part.start.isCertain("timezoneOffset") && !isDelay(part);

/** Hides code, addresses, mentions and quotations. The offsets stay the same. */
function proseOf(text: string): string {
  return [...tokensIn(text)]
    .reduce((prose, { start, end }) => (end - start > 1 ? masked(prose, start, end) : prose), text)
    .replace(/["“„«「][^"“”»」]*["“”»」]/g, (quoted) => masked(quoted, 0, quoted.length))
    .replace(/[０-９：]/g, (wide) => wide.normalize("NFKC"));
}

function datesIn(text: string, now: Millis, chrono: Chrono, language: DateLanguage): ParsedResult[] {
  const parts = chrono.parse(text, new Date(now), { forwardDate: true });
  for (const part of parts.filter(hasZone)) {
    // Chrono reads the verb in "at 4pm get milk" as a time zone.
    const word = /(?<= )[A-Za-z][a-z]{1,3}$/.exec(part.text)?.[0];
    const isZone = word === undefined || (language === ENGLISH ? /^(?:utc|gmt|[ecmp][sd]?t|ces?t|[bij]st)$/i : /utc|gmt/i).test(word);
    if (!isZone) return datesIn(masked(text, endOf(part) - word.length, endOf(part)), now, chrono, language);
  }
  // Chrono's word boundaries are ASCII, so it finds a Friday in "früh".
  return parts.filter((part) => !/^\p{sc=Latin}{2}/u.test(text.slice(endOf(part) - 1)));
}

/** "At 3" means the afternoon, unlike "at 03:00". */
function isAfternoon(clock: ParsedResult): boolean {
  const hour = clock.start.get("hour") ?? 0;
  return (
    hour >= 1 && hour <= 6 && !clock.start.isCertain("meridiem") && !hasPeriod(clock) && !/(?<![\d/.:-])0\d(?![\d/-])/.test(clock.text)
  );
}

/** Noon of the day that a part names. A weekday is its next occurrence after today. */
function dateOf(day: ParsedResult | undefined, now: Millis): Date {
  const date = new Date(day && /next week\b/i.test(day.text) && isRelative(day) ? PRESETS.monday(now) : now);
  const isSet = day === undefined || date.getTime() !== now;
  date.setHours(12, 0, 0, 0);
  if (isSet) return date;
  const { start } = day;
  if (start.isCertain("month")) date.setFullYear(start.get("year") ?? 0, (start.get("month") ?? 0) - 1, start.get("day") ?? 0);
  else date.setDate(date.getDate() + (((start.get("weekday") ?? 0) + 7 - date.getDay()) % 7 || 7));
  return date;
}

function timeOf(day: ParsedResult | undefined, clock: ParsedResult | undefined, now: Millis): Millis {
  if (clock && isDelay(clock)) return clock.date().getTime();
  const date = dateOf(day, now);
  if (!clock) {
    const keepsClock = day && isRelative(day) && !/next/i.test(day.text);
    return keepsClock ? date.setHours(new Date(now).getHours(), new Date(now).getMinutes()) : date.setHours(MORNING_HOUR);
  }
  const { start } = clock;
  const isMorning = !start.isCertain("hour") && clock.tags().has("casualReference/morning");
  const hour = isMorning ? MORNING_HOUR : (start.get("hour") ?? 0) + (isAfternoon(clock) ? 12 : 0);
  const after = (days: number): Millis => {
    const fields = [date.getFullYear(), date.getMonth(), date.getDate() + days, hour, start.get("minute") ?? 0] as const;
    return hasZone(clock) ? Date.UTC(...fields) - (start.get("timezoneOffset") ?? 0) * MINUTE : new Date(...fields).getTime();
  };
  return day ? after(0) : ([-1, 0, 1].map(after).find((at) => at > now) ?? after(2));
}

/** Returns the text around the parts, or `null` if they divide it. */
function noteAround(text: string, parts: readonly ParsedResult[], { fillers }: DateLanguage): string | null {
  const filler = new RegExp(`${EDGE}(?:${fillers})${EDGE}\\s*$`, "iu");
  const pieces: string[] = [];
  for (let index = 0; index <= parts.length; index++) {
    const [previous, next] = [parts[index - 1], parts[index]];
    let piece = text.slice(previous ? endOf(previous) : 0, next?.index);
    if (previous) piece = piece.replace(new RegExp(`^に?${GAP}`), "");
    if (next) piece = piece.replace(filler, "").replace(/[\s,、،]+$/, "");
    if (!/^[\s.!?。]*$/.test(piece)) pieces.push(piece);
  }
  return pieces.length > 1 ? null : (pieces[0] ?? "");
}

/** `length` is the number of characters that were recognized. */
async function readIn(language: DateLanguage, typed: string, now: Millis, locale: string): Promise<[TypedReminder, length: number]> {
  const chrono = (await language.load(locale)).clone();
  chrono.parsers.unshift(...(language.parsers ?? []));
  const without = (words: string, text: string): string => text.trim().replace(new RegExp(`^(?:${words})(?:,?\\s+|$)`, "i"), "");
  const text = without(`me|${language.me ?? "me"}`, typed);
  const parts = text.length > PARSED_MAX ? [] : datesIn(proseOf(text), now, chrono, language);
  // The day and the hour can be on either side of the note.
  const clock = parts.findLast(({ start }) => start.isCertain("hour")) ?? parts.findLast(hasClock);
  const day = clock && hasDay(clock) ? clock : parts.findLast(hasDay);
  const at = day || clock ? timeOf(day, clock, now) : NaN;
  const isAccepted = at > now && at <= now + AHEAD_MAX;
  const used = parts.filter((part) => part === day || part === clock);
  const rest = isAccepted ? noteAround(text, used, language) : null;
  const note = without(`to|${language.intro ?? "to"}`, rest ?? text);
  return [{ note, at: isAccepted ? at : null }, parts.reduce((sum, part) => sum + part.text.trim().length, 0)];
}

/** Reads the language of `locale`, or English if that recognizes more. Times are in the device's zone unless they name another. */
export async function readReminder(typed: string, now: Millis, locale: string): Promise<TypedReminder> {
  const language = DATE_LANGUAGES[new Intl.Locale(locale).language];
  const [english, local] = await Promise.all([readIn(ENGLISH, typed, now, locale), language && readIn(language, typed, now, locale)]);
  return (local && local[1] >= english[1] ? local : english)[0];
}
