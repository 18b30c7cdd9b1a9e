// The `has:link` search filter. Pure.

import { tokensIn } from "../index.js";

/** Whether a text has a bare or labelled web link outside code, as `has:link` requires. */
export function hasLink(text: string): boolean {
  const code = [...tokensIn(text)].filter((token) => token.code !== undefined);
  const links = [...text.matchAll(/(?<![a-z\d])https?:\/\/[\p{L}\p{N}[]/giu)];
  return links.some(({ index }) => !code.some(({ start, end }) => start <= index && index < end));
}
