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
  /** Words that make a duration a delay, unlike "for 20 minutes". */
  delays: string;
  /** Words that change the meaning of an adjacent date. */
  modifiers: string;
  /** Words anywhere in the note that indicate a repetition, or a part of the date that was not recognized. */
  doubts: string;
  /** Words that can introduce a day. They raise a doubt if only an hour was recognized. */
  dayWords: string;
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
  delays: "in|after|later|from now|next week",
  dayWords: "on|in|next|this|after|before|days?|eve|year",
  modifiers: "before|after|until|till|from|for|of|past|half|next|last|not|or|early|late|\\p{L}+ time|eastern|central|mountain|pacific",
  doubts:
    "every|each|daily|weekly|monthly|\\p{L}+days|weekend|week|month|\\d+(?:st|nd|rd|th)|tom+or+ow|christmas|easter|eod|\\w+/\\w+_\\w+",
};

export const DATE_LANGUAGES: Partial<Record<string, DateLanguage>> = {
  de: {
    load: () => import("chrono-node/de").then(({ casual }) => casual),
    me: "mich",
    intro: "daran|an",
    fillers: "am|um",
    delays: "in",
    dayWords: "am|in|nach|nächste[nrs]?",
    modifiers: "vor|nach|bis|ab|für|von|halb|viertel|früh|spät|nicht|oder|(?:über)?nächste[nr]?",
    doubts: "jede[nrs]?|täglich|wöchentlich|monatlich|\\p{L}+tags|mittwochs|woche|wochenende|monats?|monatsende|\\d\\d?\\.",
  },
  es: {
    load: () => import("chrono-node/es").then(({ casual }) => casual),
    parsers: [inTwoDays(/\bpasado mañana/i), clock(/\ba las? (1[01]|[1-9])(?::([0-5]\d))? de la (?:(tarde|noche)|mañana)/i)],
    intro: "que",
    fillers: "el|a las?|a",
    delays: "en|dentro de",
    dayWords: "en|días?|próxim[oa]",
    modifiers: "antes|después|hasta|desde|del?|la|esta|próxim[oa]|que viene|y|menos|no|o",
    doubts: "cada|todos los|todas las|semana|mes|(?:el|día) \\d\\d?",
  },
  fr: {
    load: () => import("chrono-node/fr").then(({ casual }) => casual),
    parsers: [inTwoDays(/\baprès[- ]demain/i)],
    me: "moi",
    intro: "de|que",
    fillers: "le|à",
    delays: "dans",
    dayWords: "dans|à|jours?|prochaine?",
    modifiers: "avant|après|depuis|pour|du|prochaine?|et demie?|et quart|moins|pas|ou|heure de",
    doubts: "chaque|tous les|toutes les|semaine|week-end|mois|matin|soir|le \\d\\d?|1er",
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
    delays: "em|daqui a",
    dayWords: "em|n[oa]|dias?|próxim[oa]",
    modifiers: "antes|depois|até|desde|da|próxim[oa]|que vem|e|não|ou|horário",
    doubts: "cada|tod[oa]s?|semana|mês|dia \\d\\d?",
  },
  ja: {
    load: () => import("chrono-node/ja").then(({ casual }) => casual),
    parsers: [inTwoDays(/明後日|あさって/), delay(/(?=\d)(?:(?<week>\d+)週間|(?<day>\d+)日|(?:(?<hour>\d+)時間)?(?:(?<minute>\d+)分)?)後/)],
    fillers: "に",
    delays: "後",
    dayWords: "日",
    modifiers: "の|前|後|まで|以降|半|間",
    doubts: "毎|[来今先翌隔][週月年]|[週月年]末|[朝昼夕夜晩]|午[前後]|\\d[日月時]",
  },
  ar: {
    load: () => import("chrono-node/ar").then(({ casual }) => casual),
    parsers: [relative(/(?<!\p{L})غدًا/u, () => ({ day: 1 }))],
    intro: "أن",
    fillers: "في|يوم|عند",
    delays: "بعد|خلال",
    dayWords: "يوم|عيد|بعد",
    modifiers: "قبل|بعد|حتى|القادمة?|المقبلة?|إلا|أو|بتوقيت|و(?:ال)?(?:نصف|ربع)",
    doubts: "كل|(?:ال)?(?:أسبوع|شهر)|(?:يومي|صباح|مساء)[\\p{M}ا]*",
  },
};
