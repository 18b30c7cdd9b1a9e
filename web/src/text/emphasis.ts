// Applies `**bold**`, `*italic*`, `_italic_` and `~~strikethrough~~` to the parts of a paragraph.
//
// Owns: which delimiters pair up.
// Must not know: how a style is displayed.
// Invariants: only paired delimiters are removed; a pair stays within one line; the time is linear in the length of the text.

import type { Inline } from "./parse";

export const BOLD = 1;
export const ITALIC = 2;
export const STRUCK = 4;

const STYLES = new Map([["*", ITALIC], ["_", ITALIC], ["**", BOLD], ["***", BOLD | ITALIC], ["~~", STRUCK]]);
/** Runs of one delimiter character, and line breaks. */
const RUN = /(\*+|_+|~+|\n)/;
/** A delimiter inside a word is literal, as in `snake_case` or `2*3*4`. Scripts that have no spaces are exempt. */
const WORD = /[[\p{L}\p{N}]--[\p{scx=Han}\p{scx=Hiragana}\p{scx=Katakana}\p{scx=Hangul}\p{scx=Thai}]]/v;

/** The character of a neighbouring part that touches a delimiter. Links, code and mentions count as punctuation. */
function edge(part: Inline | undefined, index: 0 | -1): string {
  return part === undefined ? " " : part.t === "text" ? (part.text.at(index) ?? " ") : ".";
}

export function emphasized(parts: readonly Inline[]): Inline[] {
  const tokens = parts.flatMap((part): Inline[] => (part.t === "text" ? part.text.split(RUN).filter(Boolean).map((text) => ({ t: "text", text })) : [part]));
  // For each token, the paired delimiters that it opens or closes.
  const paired = tokens.map((): string[] => []);
  const unclosed = new Map<string, number>();
  tokens.forEach(({ t, text }, index) => {
    if (text === "\n") unclosed.clear();
    if (t !== "text" || !STYLES.has(text)) return;
    const [before, after] = [edge(tokens[index - 1], -1), edge(tokens[index + 1], 0)];
    // `**a *b***` closes two delimiters at once.
    const closing = text === "***" && !unclosed.has(text) ? ["*", "**"] : [text];
    if (/\S/.test(before) && !WORD.test(after) && closing.every((run) => unclosed.has(run))) {
      for (const run of closing) {
        paired[unclosed.get(run) ?? 0]?.push(run);
        paired[index]?.push(run);
        unclosed.delete(run);
      }
    } else if (/\S/.test(after) && !WORD.test(before)) unclosed.set(text, index);
  });

  const result: Inline[] = [];
  const open = new Set<string>();
  let style = 0;
  tokens.forEach((token, index) => {
    const runs = paired[index] ?? [];
    const last = result.at(-1);
    if (runs.length > 0) {
      for (const run of runs) if (!open.delete(run)) open.add(run);
      style = [...open].reduce((all, run) => all | (STYLES.get(run) ?? 0), 0);
    } else if (token.t === "text" && last?.t === "text" && last.style === style) last.text += token.text;
    else result.push({ ...token, style });
  });
  return result;
}
