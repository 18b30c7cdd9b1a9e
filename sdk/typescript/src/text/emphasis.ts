// Applies `**bold**`, `*italic*`, `_italic_` and `~~strikethrough~~` by the rules of CommonMark.
//
// Owns: which delimiters pair up.
// Must not know: how a style is displayed.
// Invariants: only paired delimiters are removed; the time is linear in the number of parts.

import type { Inline } from "./inline.js";

export const BOLD = 1;
export const ITALIC = 2;
export const STRUCK = 4;

/** A run of one delimiter character. */
export interface Run {
  t: "run";
  /** The characters that are not paired yet. */
  text: string;
  length: number;
  canOpen: boolean;
  canClose: boolean;
  opens: number[];
  closes: number[];
}

const PUNCTUATION = /[\p{P}\p{S}]/u;
/** Scripts without spaces between words are exempt from the rules about delimiters inside a word. Hermes rejects `scx=Thai`. */
const WORD = /[^\s\p{P}\p{S}\p{scx=Han}\p{scx=Hiragana}\p{scx=Katakana}\p{scx=Hangul}\p{sc=Thai}]/u;

/** Classifies the delimiters `run` at the offset `at` of a text. */
export function runAt(text: string, at: number, run: string): Run {
  const { length } = run;
  const before = [...text.slice(Math.max(0, at - 2), at)].at(-1) ?? " ";
  const [after = " "] = text.slice(at + length, at + length + 2);
  const flanks = (inner: string, outer: string): boolean =>
    /\S/.test(inner) && !(WORD.test(outer) && (run[0] === "_" || PUNCTUATION.test(inner)));
  // CommonMark would remove the delimiters of `2*3*4` and `src/*/lib/*.rs`. Imports put a zero-width space beside a real one.
  const isOperator = run === "*" && [before, after].every((char) => char !== "\u200b" && WORD.test(char));
  const isWildcard = run[0] === "*" && before === "/" && "/.".includes(after);
  const isDelimiter = !isOperator && !isWildcard && (run[0] !== "~" || length === 2);
  const [canOpen, canClose] = [isDelimiter && flanks(after, before), isDelimiter && flanks(before, after)];
  return { t: "run", text: run, length, canOpen, canClose, opens: [], closes: [] };
}

/** The specification's rules 9 and 10 keep `*a**b**c*` from pairing its first two runs. */
function canPair(opener: Run, closer: Run): boolean {
  const isAmbiguous = (opener.canClose || closer.canOpen) && (opener.length + closer.length) % 3 === 0 && closer.length % 3 !== 0;
  return opener.text[0] === closer.text[0] && !isAmbiguous;
}

function pair(runs: readonly Run[]): void {
  const openers: Run[] = [];
  /** For each kind of closer, how many of the first openers are known not to match it. */
  const searched = new Map<string, number>();
  for (const closer of runs) {
    const kind = `${closer.text[0]}${closer.canOpen}${closer.length % 3}`;
    let at = openers.length - 1;
    while (closer.canClose && closer.text !== "" && at >= (searched.get(kind) ?? 0)) {
      const opener = openers[at--] as Run;
      if (!canPair(opener, closer)) continue;
      const used = Math.min(2, opener.text.length, closer.text.length);
      const style = closer.text[0] === "~" ? STRUCK : used === 2 ? BOLD : ITALIC;
      opener.opens.push(style);
      closer.closes.push(style);
      opener.text = opener.text.slice(used);
      closer.text = closer.text.slice(used);
      if (opener.text !== "") at++;
      openers.length = at + 1;
      for (const [other, count] of searched) searched.set(other, Math.min(count, openers.length));
    }
    if (closer.text === "") continue;
    if (closer.canClose) searched.set(kind, openers.length);
    if (closer.canOpen) openers.push(closer);
  }
}

/** Replaces the runs among a paragraph's parts with styles, or with text if they are not paired. */
export function emphasized(parts: readonly (Inline | Run)[]): Inline[] {
  pair(parts.filter((part) => part.t === "run"));
  const result: Inline[] = [];
  /** The combined style at each level of nesting. */
  const styles = [0];
  for (const part of parts) {
    const isRun = part.t === "run";
    if (isRun) styles.length -= part.closes.length;
    const [style = 0, last] = [styles.at(-1), result.at(-1)];
    if (!isRun && part.t !== "text") result.push({ ...part, style });
    else if (last?.t === "text" && last.style === style) last.text += part.text;
    else if (part.text !== "") result.push({ t: "text", text: part.text, style });
    if (isRun) for (const opened of part.opens.toReversed()) styles.push((styles.at(-1) ?? 0) | opened);
  }
  return result;
}
