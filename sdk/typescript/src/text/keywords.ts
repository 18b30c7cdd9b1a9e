// Matching of notification keywords, as the cluster does it (raft/text/src/keywords.rs and characters.rs). Pure.

import { MENTION } from "../index.js";
import { PLAIN } from "./search.js";

/** The characters that people omit when they type. The marks of Indic scripts, Thai and Japanese distinguish letters, and are kept. */
const OMITTED =
  // eslint-disable-next-line no-misleading-character-class -- each mark is matched alone
  /[\u0300-\u036f\u0483-\u0487\u0591-\u05bd\u05bf\u05c1\u05c2\u05c4\u05c5\u05c7\u0610-\u061a\u0640\u064b-\u065f\u0670\u06d6-\u06dc\u06df-\u06e8\u06ea-\u06ed\u08d3-\u08ff\u1ab0-\u1aff\u1dc0-\u1dff\u20d0-\u20ff\ufe20-\ufe2f\p{DI}\p{Emoji_Modifier}]/gu;
const APOSTROPHE = /[`´‘’\u02b9\u02bb-\u02bf]/g;
/** A mark, or the rest of a Hangul syllable. */
const MARK = /[\p{M}\u1160-\u11ff]/u;
const LETTER = /(?!\p{Extended_Pictographic})[\p{L}\p{N}]/u;
/** The scripts in which spaces do not delimit words. Each of their letters counts as a word. */
const UNSPACED = /[\p{sc=Han}\p{sc=Hira}\p{sc=Kana}\p{sc=Bopo}\p{sc=Hang}\u0e00-\u109f\u1780-\u17ffー]/u;

function role(char = " "): "mark" | "unspaced" | "word" | "other" {
  return MARK.test(char) ? "mark" : !LETTER.test(char) ? "other" : UNSPACED.test(char) ? "unspaced" : "word";
}

/** Unicode encodes the digits of every script in runs from 0 to 9. */
function plainDigit(digit: string): string {
  const code = digit.codePointAt(0) ?? 0;
  let before = 0;
  while (/\p{Nd}/u.test(String.fromCodePoint(code - before - 1))) before++;
  return String(before % 10);
}

function foldLetters(text: string): string {
  // Upper case merges the letters that case folding does, such as ß and ss.
  const lower = text.normalize("NFKD").replace(OMITTED, "").toLowerCase().toUpperCase().toLowerCase();
  return lower.replace(/[ß-\u06d5]/g, (char) => PLAIN[char] ?? char).replace(/(?![0-9])\p{Nd}/gu, plainDigit);
}

function fold(text: string): string {
  // eslint-disable-next-line no-misleading-character-class -- the keycap mark is matched alone
  const spaced = text.replace(/[\p{White_Space}™℠®©\u20e3]|(?=[\u314f-\u3163])/gu, " ").replace(APOSTROPHE, "'");
  const folded: string[] = [];
  // The end of the last character of an unspaced script, while only spaces have followed it.
  let joinsAt: number | undefined;
  for (const char of spaced.replace(/\P{Extended_Pictographic}+/gu, foldLetters).replace(APOSTROPHE, "'")) {
    const kind = role(char);
    if (kind === "unspaced") folded.length = joinsAt ?? folded.length;
    folded.push(char);
    if (kind === "unspaced" || (kind === "mark" && joinsAt !== undefined)) joinsAt = folded.length;
    else if (!" ・·‧".includes(char)) joinsAt = undefined;
  }
  return folded
    .join("")
    .replace(/[\u2010-\u2015\u2212]/g, "-")
    .replace(/ +/g, " ")
    .trim();
}

/** The character that ends at a position. */
function charBefore(text: string, at: number): string | undefined {
  return Array.from(text.slice(Math.max(0, at - 2), at)).at(-1);
}

/** Whether a position in a text is between two characters of one word. */
function isInsideWord(text: string, at: number): boolean {
  const next = role(Array.from(text.slice(at, at + 2))[0]);
  let base = charBefore(text, at);
  if (next !== "word") return next === "mark" && role(base) !== "other";
  for (let end = at; base !== undefined && role(base) === "mark"; base = charBefore(text, end)) end -= base.length;
  return role(base) === "word";
}

/** Whether a folded text contains a folded keyword, neither of whose ends is inside a word. */
function contains(text: string, keyword: string): boolean {
  for (let at = text.indexOf(keyword); at >= 0; at = text.indexOf(keyword, at + 1)) {
    if (!isInsideWord(text, at) && !isInsideWord(text, at + keyword.length)) return true;
  }
  return false;
}

/** Folds a text as a search for a phrase reads it. Punctuation remains only as a space between letters of the same kind. */
function phraseOf(text: string): string {
  const folded = fold(text.replace(/[*_~`]/g, " "));
  return folded.replace(
    /(?<=(\P{M}?)\p{M}{0,8})[^\p{L}\p{M}\p{N}\p{Extended_Pictographic}]+(?=(.?))/gu,
    (_, before: string, after: string) => (role(before) === role(after) && role(after) !== "other" ? " " : ""),
  );
}

/** The ways in which search reads a text: as displayed, with the words that markers divide joined, and with footnote numbers apart. */
function readingsOf(text: string): string[] {
  const shown = text.replace(MENTION, " $1 ");
  const joined = shown.replace(/(?<=[\p{L}\p{M}\p{N}])(?!(?<=\d).\d)[_\u200b]*[*~`][*_~`\u200b]*/gu, "");
  return [...new Set([shown, joined, shown.replace(/\p{No}+/gu, " $& ")])].map(phraseOf);
}

/** Whether a search for one of the keywords as a phrase finds a text. A word such as `c++` must occur with its signs. */
export function matchesKeyword(text: string, keywords: readonly string[]): boolean {
  if (keywords.length === 0) return false;
  const [folded, readings] = [fold(text), readingsOf(text)];
  return keywords.some((written) => {
    const [keyword, phrase] = [fold(written), phraseOf(written)];
    if (!LETTER.test(keyword) && !MARK.test(keyword)) return false;
    if (contains(folded, keyword)) return true;
    const signed = keyword.split(" ").filter((part) => /^[^\p{L}\p{M}\p{N}]|[^\p{L}\p{M}\p{N}]$|[+#@&]/u.test(part));
    return readings.some((reading) => contains(reading, phrase)) && signed.every((part) => contains(folded, part));
  });
}
