// Converts between a message's mentions, `@[Name](id)`, and what the user reads and types, `@Name`. Pure.

import { mention, tokensIn, type TextToken } from "../index.js";

/** User ids by the names that stand for them in one draft. */
export type Labels = Map<string, string>;

/** What makes a name part of a longer name or of an address, as in `@Ann-Marie` or `@ann.example`. */
const CONTINUATION = /^(?:\.|[_-]*)[\p{L}\p{M}\p{N}]|^@\p{L}/u;
/** A name that is followed by a slash is a package's scope, as in `@types/node`. */
const USERNAME = /^[\p{L}\p{M}\p{N}._-]{2,40}(?![\p{L}\p{M}\p{N}._-]|[@/]\p{L})/u;

/** A replacement, and the offset at which the replaced text ends. */
type Replacement = [text: string, end: number];

function replaced(text: string, change: (token: TextToken) => Replacement | undefined): string {
  let result = "";
  let from = 0;
  for (const token of text.includes("@") ? tokensIn(text) : []) {
    const replacement = token.start >= from && change(token);
    if (!replacement) continue;
    result += text.slice(from, token.start) + replacement[0];
    from = replacement[1];
  }
  return result + text.slice(from);
}

/** Registers a label for a user and returns it. It is the first of `names` that does not stand for another user. */
export function labelFor(labels: Labels, user: string, names: readonly string[]): string {
  const cleaned = names.map((name) => mention(user, name).slice(2, -user.length - 3));
  const label = cleaned.find((name) => !/^(?:all|here|channel)$/.test(name) && (labels.get(name) ?? user) === user) ?? user;
  labels.set(label, user);
  return label;
}

/** Replaces each mention with `@Name`, and registers the name in `labels`. */
export function toTyped(text: string, labels: Labels = new Map()): string {
  return replaced(text, ({ name = "", user, end }) => (user === undefined ? undefined : [`@${labelFor(labels, user, [name])}`, end]));
}

/** Replaces each `@Name` that is in `labels` with a mention. The longest name wins. */
export function fromTyped(text: string, labels: Labels): string {
  const longestFirst = [...labels].sort(([a], [b]) => b.length - a.length);
  return replaced(text, ({ isAt, start }) => {
    const endOf = (name: string): number => start + 1 + name.length;
    const isTyped = (name: string): boolean => text.startsWith(name, start + 1) && !CONTINUATION.test(text.slice(endOf(name)));
    const found = isAt ? longestFirst.find(([name]) => isTyped(name)) : undefined;
    return found && [mention(found[1], found[0]), endOf(found[0])];
  });
}

/** The form in which usernames are compared. */
export function usernameKey(name: string): string {
  return name.normalize("NFKC").toLowerCase();
}

/** Returns the usernames that an `@` may stand for, longest first. Trailing punctuation can belong to the name or to the sentence. */
function readingsOf(text: string, { isAt, isEveryone, start }: TextToken): string[] {
  const name = isAt && !isEveryone ? USERNAME.exec(text.slice(start + 1, start + 44))?.[0] : undefined;
  if (name === undefined) return [];
  return [...new Set([name, name.replace(/\.+$/, ""), name.replace(/(?:\.\.|--).*|[._-]+$/, "")])].filter(({ length }) => length > 1);
}

/** For each `@name` outside code and addresses, returns the keys of the usernames that it may stand for. */
export function typedUsernames(text: string): string[][] {
  return [...tokensIn(text)].map((token) => readingsOf(text, token).map(usernameKey)).filter(({ length }) => length > 0);
}

/** Replaces each `@username` with a mention. `users` has ids by {@link usernameKey}. */
export function withUsernames(text: string, users: ReadonlyMap<string, string>): string {
  return replaced(text, (token) => {
    const name = readingsOf(text, token).find((reading) => users.has(usernameKey(reading)));
    return name === undefined ? undefined : [mention(users.get(usernameKey(name)) ?? "", name), token.start + 1 + name.length];
  });
}
