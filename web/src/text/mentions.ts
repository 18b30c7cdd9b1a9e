// Converts between a message's mentions, `@[Name](id)`, and what the user reads and types, `@Name`. Pure.

import { MENTION, mention } from "messenger-sdk";

/** User ids by the names that stand for them in one draft. */
export type Labels = Map<string, string>;

const CODE = /(```[^]*?```|`[^`\n]*`)/;
const WORD = /[\p{L}\p{N}_]/u;

function outsideCode(text: string, change: (prose: string) => string): string {
  return text.split(CODE).map((piece, index) => (index % 2 === 0 ? change(piece) : piece)).join("");
}

/** Registers a label for a user and returns it. It is the first of `names` that does not stand for another user. */
export function labelFor(labels: Labels, user: string, names: readonly string[]): string {
  const cleaned = names.map((name) => mention(user, name).slice(2, -user.length - 3));
  const label = cleaned.find((name) => name !== "all" && (labels.get(name) ?? user) === user) ?? user;
  labels.set(label, user);
  return label;
}

/** Replaces each mention with `@Name`, and registers the name in `labels`. */
export function toTyped(text: string, labels: Labels = new Map()): string {
  return outsideCode(text, (prose) => prose.replace(MENTION, (_, name: string, user: string) => `@${labelFor(labels, user, [name])}`));
}

/** Replaces each `@Name` that is in `labels` with a mention. The longest name wins. */
export function fromTyped(text: string, labels: Labels): string {
  const longestFirst = [...labels].sort(([a], [b]) => b.length - a.length);
  return outsideCode(text, (prose) => {
    let result = "";
    let from = 0;
    for (const { index } of prose.matchAll(/(?<![\p{L}\p{N}_@/])@/gu)) {
      const found = index >= from && longestFirst.find(([name]) => prose.startsWith(name, index + 1) && !WORD.test(prose.charAt(index + 1 + name.length)));
      if (!found) continue;
      result += prose.slice(from, index) + mention(found[1], found[0]);
      from = index + 1 + found[0].length;
    }
    return result + prose.slice(from);
  });
}
