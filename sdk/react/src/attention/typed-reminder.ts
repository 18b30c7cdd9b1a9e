// Reads the time and the note of a `/remind` command, with Chrono. Loaded on demand.
//
// Owns: the defaults for an incomplete time, and when the user has to confirm a time.
// Invariant: words are removed from the note only if the time is certain, and only at its start and its end.

import type { Chrono, ParsedResult } from "chrono-node/en";
import { tokensIn } from "messenger-sdk";
import type { Millis } from "messenger-sdk/chat";
import { DATE_LANGUAGES, ENGLISH, type DateLanguage } from "./date-languages.js";
import { AHEAD_MAX, MINUTE, MORNING_HOUR, PRESETS } from "./times.js";

export interface TypedReminder {
  note: string;
  /** `null` unless the text names a time that the server accepts. */
  at: Millis | null;
  /** If false, `at` is only a suggestion. */
  isCertain: boolean;
}

const PARSED_MAX = 2000;
const DAY = 24 * 60 * MINUTE;
/** A date without a year that is further ahead has passed recently, and is probably a mistake. */
const IMPLIED_AHEAD_MAX = 335 * DAY;
const LETTER = "[\\p{sc=Latin}\\p{sc=Arabic}\\d]";
/** A word boundary. Japanese has one between any two characters. */
const EDGE = `(?:(?<!${LETTER})|(?!${LETTER}))`;
const GAP = "[\\s,:、،-]*";
/** A number beside a date can be its day or hour, and a name such as `Europe/Paris` its zone. */
const FRAGMENT = "\\d\\d?|(?:africa|america|asia|australia|europe)/\\w+";
const NUMERIC_DATE = "\\d{1,4}[-/.:]\\d\\d?";
const SWAPPABLE_DATE = /(?<![\d/.-])0?([1-9]|1[0-2])[/.-](?!0?\1\b)(?:0?[1-9]|1[0-2])\b/;

const pattern = (before: string, words: string, after = ""): RegExp => new RegExp(`${before}${EDGE}(?:${words})${EDGE}${after}`, "iu");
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

function isDayClear(day: ParsedResult, now: Millis, language: DateLanguage): boolean {
  const { start, text } = day;
  if (/weekend|weekday/i.test(text)) return false;
  if (isRelative(day)) return pattern("", language.delays).test(text);
  const date = dateOf(day, now);
  if (start.isCertain("weekday") && start.get("weekday") !== date.getDay()) return false;
  // "Next Friday" has two readings if Chrono's differs, and "sun" may be no weekday at all.
  if (!start.isCertain("month")) return start.get("day") === date.getDate() && !/^\W*\w{2,3}\W*$/.test(text);
  const isSwappable = language === ENGLISH && SWAPPABLE_DATE.test(text);
  return start.isCertain("day") && !isSwappable && (start.isCertain("year") || date.getTime() - now < IMPLIED_AHEAD_MAX);
}

function isClockClear(clock: ParsedResult, day: ParsedResult | undefined, at: Millis, now: Millis, language: DateLanguage): boolean {
  if (isDelay(clock)) return true;
  const isToday = new Date(at).getDate() === new Date(now).getDate();
  // An abbreviation can stand for several zones, and people write EST in the summer too.
  if (hasZone(clock)) return /utc|gmt|\dz$/i.test(clock.text);
  // A number such as 3.50 can be a price.
  if (/(?<!\b(?:at|um) )\b\d\d?\.\d\d\b(?![.\d]| ?(?:[ap]m|uhr))/i.test(clock.text)) return false;
  // The other languages usually use a 24-hour clock.
  if (isAfternoon(clock)) return language === ENGLISH;
  // Once 8:00 has passed, "at 8" can mean this evening.
  if (!day && /^at (?:[7-9]|1[01])$/i.test(clock.text)) return isToday;
  if (clock.tags().has("casualReference/midnight")) return !day;
  // "This morning" never means tomorrow, and a single word can belong to the note, as in "say good night".
  if (!clock.start.isCertain("hour")) return hasDay(clock) || (isToday && clock.text.trim().includes(" "));
  // The start of daylight saving time skips an hour.
  return new Date(at).getHours() === clock.start.get("hour");
}

/** Returns the text around the parts, or `null` if they divide it or if it may affect the time. */
function noteAround(text: string, parts: readonly ParsedResult[], language: DateLanguage): string | null {
  const { fillers, modifiers, doubts } = language;
  const adjacent = `${modifiers}|${FRAGMENT}`;
  const pieces: string[] = [];
  for (let index = 0; index <= parts.length; index++) {
    const [previous, next] = [parts[index - 1], parts[index]];
    let piece = text.slice(previous ? endOf(previous) : 0, next?.index);
    if (previous) piece = piece.replace(new RegExp(`^に?${GAP}`), "");
    if (next) piece = piece.replace(pattern("", fillers, "\\s*$"), "").replace(/[\s,、،]+$/, "");
    if (/^[\s.!?。]*$/.test(piece)) continue;
    const prose = proseOf(piece);
    if (previous && pattern("^\\(?", `${adjacent}|['’]s`).test(prose)) return null;
    if (next && pattern("", adjacent, `${GAP}$`).test(prose)) return null;
    if (pattern("", `${doubts}|${NUMERIC_DATE}`).test(prose)) return null;
    // In "on payday at 4pm", the day was not recognized.
    if (!parts.some(hasDay) && pattern("", language.dayWords).test(prose)) return null;
    pieces.push(piece);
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
  const isSingle = parts.every((part) => !part.end && (part === clock || (part === day && !hasClock(part))));
  const isClear =
    isAccepted && isSingle && (!day || isDayClear(day, now, language)) && (!clock || isClockClear(clock, day, at, now, language));
  const rest = isClear ? noteAround(text, parts, language) : null;
  const note = without(`to|${language.intro ?? "to"}`, rest ?? text);
  return [{ note, at: isAccepted ? at : null, isCertain: rest !== null }, parts.reduce((sum, part) => sum + part.text.trim().length, 0)];
}

/** Reads the language of `locale`, or English if that recognizes more. Times are in the device's zone unless they name another. */
export async function readReminder(typed: string, now: Millis, locale: string): Promise<TypedReminder> {
  const language = DATE_LANGUAGES[new Intl.Locale(locale).language];
  const [english, local] = await Promise.all([readIn(ENGLISH, typed, now, locale), language && readIn(language, typed, now, locale)]);
  return (local && local[1] >= english[1] ? local : english)[0];
}
