// Replaces text outside code, addresses and mentions. Pure.

import { tokensIn } from "../index.js";

/** Calls `change` for each match of a global pattern that starts in prose. It returns the new text and the length that it replaces. */
export function replacedInProse(
  text: string,
  pattern: RegExp,
  change: (match: RegExpMatchArray, start: number) => [text: string, length: number] | undefined,
): string {
  const tokens = tokensIn(text);
  let token: { start: number; end: number } | undefined = { start: 0, end: 0 };
  let result = "";
  let from = 0;
  for (const match of text.matchAll(pattern)) {
    const { index } = match;
    while (token && token.end <= index) token = tokens.next().value;
    const replacement = index >= from && (token?.start ?? Infinity) > index && change(match, index);
    if (!replacement) continue;
    result += text.slice(from, index) + replacement[0];
    from = index + replacement[1];
  }
  return result + text.slice(from);
}
