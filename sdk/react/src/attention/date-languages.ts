// Chrono's date parser for each of the client's languages, and the words around a date that Chrono does not read.

import type { Chrono, Parser } from "chrono-node/en";

/** Each text is a pattern of alternative words. */
export interface DateLanguage {
  load(locale: string): Promise<Chrono>;
  /** Common expressions that Chrono lacks. */
  parsers?: Parser[];
  /** "Me" at the start of the command, and the words that introduce the note. */
  me?: string;
  intro?: string;
  /** Words between a date and the note that belong to the date. */
  fillers: string;
}

type Duration = Partial<Record<"minute" | "hour" | "day" | "week", number>>;

function relative(pattern: RegExp, durationOf: (match: RegExpMatchArray) => Duration): Parser {
  return {
    pattern: () => pattern,
    extract(context, match) {
      const { minute = 0, hour = 0, day = 0, week = 0 } = durationOf(match);
      const date = new Date(context.refDate.getTime() + (hour * 60 + minute) * 60_000);
      if (day + week > 0) date.setDate(date.getDate() + day + 7 * week);
      const start = context.createParsingComponents({ year: date.getFullYear(), month: date.getMonth() + 1, day: date.getDate() });
      if (/\d/.test(match[0])) start.addTag("result/relativeDate");
      if (day + week > 0) return start;
      start.assign("hour", date.getHours()).assign("minute", date.getMinutes()).assign("second", date.getSeconds());
      return start.assign("timezoneOffset", -date.getTimezoneOffset()).addTag("result/relativeDateAndTime");
    },
  };
}

const inTwoDays = (pattern: RegExp): Parser => relative(pattern, () => ({ day: 2 }));

/** The groups of the pattern are named after the units. */
const delay = (pattern: RegExp): Parser =>
  relative(pattern, ({ groups = {} }) => Object.fromEntries(Object.entries(groups).map(([unit, count]) => [unit, Number(count ?? 0)])));

/** The groups of the pattern are the hour, the minute and a word for the afternoon. */
const clock = (pattern: RegExp): Parser => ({
  pattern: () => pattern,
  extract: (_context, [, hour, minute = 0, afternoon]) => ({ hour: Number(hour) + (afternoon ? 12 : 0), minute: Number(minute) }),
});

const isDayFirst = (locale: string): boolean => new Intl.DateTimeFormat(locale).formatToParts(0)[0]?.type === "day";

export const ENGLISH: DateLanguage = {
  load: (locale) => import("chrono-node/en").then(({ casual, GB }) => (isDayFirst(locale) ? GB : casual)),
  parsers: [inTwoDays(/\bday after tomorrow\b/i)],
  me: "me",
  intro: "to|about|that",
  fillers: "on the|in the|on|at|by|the",
};

export const DATE_LANGUAGES: Partial<Record<string, DateLanguage>> = {
  de: {
    load: () => import("chrono-node/de").then(({ casual }) => casual),
    me: "mich",
    intro: "daran|an",
    fillers: "am|um",
  },
  es: {
    load: () => import("chrono-node/es").then(({ casual }) => casual),
    parsers: [inTwoDays(/\bpasado mañana/i), clock(/\ba las? (1[01]|[1-9])(?::([0-5]\d))? de la (?:(tarde|noche)|mañana)/i)],
    intro: "que",
    fillers: "el|a las?|a",
  },
  fr: {
    load: () => import("chrono-node/fr").then(({ casual }) => casual),
    parsers: [inTwoDays(/\baprès[- ]demain/i)],
    me: "moi",
    intro: "de|que",
    fillers: "le|à",
  },
  pt: {
    load: () => import("chrono-node/pt").then(({ casual }) => casual),
    parsers: [
      inTwoDays(/\bdepois de amanhã/i),
      delay(/\b(?:em|daqui a) (?:(?<minute>\d+) ?min(?:utos?)?|(?<hour>\d+) ?h(?:oras?)?|(?<day>\d+) dias?|(?<week>\d+) semanas?)\b/i),
      clock(/(?<!\S)[àa]s ([01]?\d|2[0-3]) ?h(?:oras|([0-5]\d))?\b/i),
    ],
    me: "me",
    intro: "de|que",
    fillers: "no dia|dia|em|n[oa]|às",
  },
  ja: {
    load: () => import("chrono-node/ja").then(({ casual }) => casual),
    parsers: [inTwoDays(/明後日|あさって/), delay(/(?=\d)(?:(?<week>\d+)週間|(?<day>\d+)日|(?:(?<hour>\d+)時間)?(?:(?<minute>\d+)分)?)後/)],
    fillers: "に",
  },
  ar: {
    load: () => import("chrono-node/ar").then(({ casual }) => casual),
    parsers: [relative(/(?<!\p{L})غدًا/u, () => ({ day: 1 }))],
    intro: "أن",
    fillers: "في|يوم|عند",
  },
};
