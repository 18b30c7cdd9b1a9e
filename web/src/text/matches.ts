// Matches message texts against a search query, and cuts the excerpt that a result displays. Pure.

import { MENTION } from "messenger-sdk";
import type { Highlight } from "../model";
import { printable } from "./parse";
import { normal } from "./search";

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

/** Whether a text contains all terms, ignoring case and accents. */
export function hasAll(text: string, terms: readonly string[]): boolean {
  const within = normal(text);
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

/** Returns one line of a text that starts shortly before its first match. Highlights may overlap, and invalid ones are ignored. */
export function excerptOf(written: string, matches: readonly Highlight[]): Piece[] {
  // A mention is displayed as `@Name`, which moves the matches after it.
  const text = written.replace(MENTION, "@$1");
  const removed = [...written.matchAll(MENTION)].flatMap(({ index, 0: all, 1: name = "" }) => [[index + 1, index + 2], [index + 2 + name.length, index + all.length]] as const);
  const moved = (at: number): number => removed.reduce((to, [start, end]) => to - Math.max(0, Math.min(at, end) - start), at);
  const highlights = matches.map(({ start, end }) => ({ start: moved(start), end: moved(end) }));
  const whole = (at: number): number => ((text.codePointAt(at - 1) ?? 0) > 0xffff ? at - 1 : at);
  const ranges = highlights.filter(({ start, end }) => start >= 0 && start < end && end <= text.length).sort((a, b) => a.start - b.start);
  let at = whole(Math.max(0, (ranges[0]?.start ?? 0) - LEAD));
  const limit = whole(Math.min(text.length, at + EXCERPT));
  const pieces: Piece[] = at > 0 ? [{ text: "…", isMatch: false }] : [];
  const add = (to: number, isMatch: boolean): void => {
    const end = Math.min(whole(to), limit);
    if (end <= at) return;
    pieces.push({ text: printable(text.slice(at, end)).replace(/\s+/g, " "), isMatch });
    at = end;
  };
  for (const { start, end } of ranges) {
    add(start, false);
    add(end, true);
  }
  add(limit, false);
  return pieces;
}
