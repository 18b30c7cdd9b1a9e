// Matches message texts against a search query, and cuts the excerpt that a result displays. Pure.

import { MENTION } from "../index.js";
import type { Highlight } from "../chat/model.js";
import { parse, plainText } from "./parse.js";
import { normal } from "./search.js";

/** UTF-16 code units of an excerpt before its first match, and in total. */
const LEAD = 20;
const EXCERPT = 200;

/** Splits a query into its words and quoted phrases, without the `*` of a prefix. An unclosed quote starts a phrase too. */
export function termsOf(query: string): string[] {
  const terms = [...query.matchAll(/"([^"]*)"?|[^\s"]+/g)].map(([word, phrase]) => (phrase ?? word.replace(/\*+$/, "")).trim());
  return terms.filter((term) => normal(term) !== "");
}

/** Returns the query for the server, which matches whole words. The last word may be incomplete, so it becomes a prefix. */
export function serverQuery(query: string): string {
  const text = query.trim();
  if (text.split('"').length % 2 === 0) return `${text}"`;
  return /[\p{L}\p{N}][\p{L}\p{M}\p{N}]$/u.test(text) ? `${text}*` : text;
}

/** Whether a text contains all terms, ignoring case and accents. A mention also counts as its name. */
export function hasAll(text: string, terms: readonly string[]): boolean {
  const within = normal(text.includes("@[") ? `${text}\n${text.replace(MENTION, "$1")}` : text);
  return terms.every((term) => within.includes(normal(term)));
}

/** Returns the first occurrence of each term, as offsets in the original text. */
export function highlightsOf(text: string, terms: readonly string[]): Highlight[] {
  let within = "";
  /** For each code unit of `within`, the offset of the character that it came from. */
  const origins: number[] = [];
  let offset = 0;
  for (const char of text) {
    const part = char < "\x80" ? char.toLowerCase() : normal(char);
    within += part;
    while (origins.length < within.length) origins.push(offset);
    offset += char.length;
  }
  return terms.map(normal).flatMap((term) => {
    const at = within.indexOf(term);
    if (at === -1) return [];
    // A match can end inside the expansion of one character, such as a ligature.
    let next = at + term.length;
    while (next < origins.length && origins[next] === origins[next - 1]) next++;
    return [{ start: origins[at] ?? 0, end: origins[next] ?? text.length }];
  });
}

export interface Piece {
  text: string;
  isMatch: boolean;
}

/** Returns a message without its formatting, and the offsets of the highlights in that text. Invalid highlights are dropped. */
function displayed(written: string, matches: readonly Highlight[]): [string, Highlight[]] {
  // A mention is displayed as `@Name`, which moves the matches after it.
  const source = written.replace(MENTION, "@$1");
  const removed = [...written.matchAll(MENTION)].flatMap(({ index, 0: all, 1: name = "" }) => [
    [index + 1, index + 2],
    [index + 2 + name.length, index + all.length],
  ] as const);
  const moved = (at: number): number => removed.reduce((to, [start, end]) => to - Math.max(0, Math.min(at, end) - start), at);
  const text = plainText(parse(source), true);
  // Formatting removes only punctuation and adds only spaces and bullets, so the other characters are found in the source in order.
  const kept: { from: number; to: number }[] = [];
  for (const { 0: char, index: to } of text.matchAll(/[^\s•\ufffd]/g)) {
    const from = source.indexOf(char, (kept.at(-1)?.from ?? -1) + 1);
    if (from === -1) break;
    kept.push({ from, to });
  }
  const highlights = matches.filter(({ start, end }) => start >= 0 && end <= written.length).flatMap((match) => {
    const [start, end] = [moved(match.start), moved(match.end)];
    const [first, last] = [kept.find(({ from }) => from >= start), kept.findLast(({ from }) => from < end)];
    return first && last && first.to <= last.to ? [{ start: first.to, end: last.to + 1 }] : [];
  });
  return [text, highlights];
}

/** Returns one line of a message that starts `lead` code units before its first match. Highlights may overlap, and invalid ones are ignored. */
export function excerptOf(written: string, matches: readonly Highlight[], lead = LEAD, length = EXCERPT): Piece[] {
  const [text, highlights] = displayed(written, matches.slice(0, EXCERPT));
  const whole = (at: number): number => ((text.codePointAt(at - 1) ?? 0) > 0xffff ? at - 1 : at);
  const ranges = highlights.sort((a, b) => a.start - b.start);
  let at = whole(Math.max(0, (ranges[0]?.start ?? 0) - lead));
  // The excerpt starts with a whole word, unless that would drop most of the context, as in a language without spaces.
  if (at > 0) at += Math.max(0, text.slice(at - 1, at + lead / 2).search(/\s/));
  const limit = whole(Math.min(text.length, at + length));
  const pieces: Piece[] = at > 0 ? [{ text: "…", isMatch: false }] : [];
  const add = (to: number, isMatch: boolean): void => {
    const end = Math.min(whole(to), limit);
    if (end <= at) return;
    pieces.push({ text: text.slice(at, end).replace(/\s+/g, " "), isMatch });
    at = end;
  };
  for (const { start, end } of ranges) {
    add(start, false);
    add(end, true);
  }
  add(limit, false);
  return pieces;
}
