// Converts emoji names such as `:tada:`, and finds what the user is completing. Pure.

import { tokensIn } from "../index.js";
import { replacedInProse } from "./prose.js";

/** One or more names in a row. A time such as `10:100:` and a path such as `std::key::Id` contain none. */
const NAMES = /(?<![\p{L}\p{N}@/\\:])(?::[a-z\d_+-]{1,64}:)+(?![\p{L}\p{N}:])/gu;
/** An emoji needs two characters, so that `:D` and `:p` can be sent. A number such as `#12` is not a channel. */
const COMPLETED = /(?:^|[\s(])(?:(:)((?:[a-z\d+]|-1)[\w+-]{1,32}|-1)|(#)(?!\d+$)([^\s#]{0,32}))$/iu;

/** Replaces each `:name:` for which `emojiOf` returns an emoji. */
export function withEmoji(text: string, emojiOf: (name: string) => string | undefined): string {
  return replacedInProse(text, NAMES, ([run]) => [
    run.replace(/:([^:]+):/g, (source, name: string) => emojiOf(name) ?? source),
    run.length,
  ]);
}

export interface Completion {
  kind: "emoji" | "channel";
  /** The text between the sign and the caret. */
  query: string;
  /** The offset of the `:` or `#`. */
  start: number;
}

/** Returns the emoji name or channel name that ends at the caret, unless it is inside code or an address. */
export function completionAt(text: string, caret: number): Completion | undefined {
  const match = COMPLETED.exec(text.slice(Math.max(0, caret - 40), caret));
  if (match === null) return undefined;
  const query = match[2] ?? match[4] ?? "";
  const start = caret - query.length - 1;
  return isProse(text, start) ? { kind: match[1] ? "emoji" : "channel", query, start } : undefined;
}

/** Whether the character at an offset is outside code, addresses and mentions. */
function isProse(text: string, at: number): boolean {
  for (const { start, end } of tokensIn(text)) if (end > at) return start > at;
  return true;
}
