// Finds the users and user groups whose names are typed after an `@`. Pure.
//
// Owns: which spellings of a name count, and which candidates a typed name stands for.
// Must not know: who is a member, or where the candidates come from.
// Invariant: the longest name wins even if no candidate has it, so `@Ben Miller` never stands for `ben` or `Ben`.

import { tokensIn, type TextToken } from "../index.js";
import { SPACED, UNSPACED } from "../messages/syntax.js";
import { endsName, replaced, usernameKey } from "./mentions.js";
import { restOfName } from "./name-endings.js";
import { normal } from "./search.js";

/** A user, or a user group with its handle as `username`. */
export interface Named {
  id: string;
  name: string;
  username: string | null;
}

/** What follows one `@`. */
export interface TypedName<T> {
  /** The offset of the `@`. */
  start: number;
  /** The name as it was typed. It is empty if no candidate has such a name. */
  text: string;
  /** The candidates that fit best. It is empty with a `text` that is the full name of an unknown person. */
  matches: T[];
}

interface Spelling<T> {
  of: T;
  text: string;
  /** A `part` is the first two or more words of a name, such as `Ben Miller` in `Ben Miller (Sales)`. */
  kind: "username" | "name" | "part";
}

/** The UTF-16 length of the longest name, and the number of `@` in a text that are examined. */
const NAME_MAX = 128;
const TYPED_MAX = 200;
const OPTIONAL_SPACE = new RegExp(`(?<=${UNSPACED}) (?=${UNSPACED})`, "gu");
/** A name that is followed by a slash is a package's scope, as in `@types/node`. */
const PATH = new RegExp(`^/${SPACED}`, "u");
/** The rest of an email address's domain, as in `田中@営業部.jp`. */
const DOMAIN = /^[\p{L}\p{M}\p{N}-]*\.\p{L}/u;
const WORD = `(?:\\p{L}['’])?(?:${SPACED}|[\\p{M}._-])+`;
/** The first two words. Without spaces, the end of a name is unknown, so only its first characters are used. */
const LEADING = new RegExp(`^(?:(${WORD})(?:[^\\S\\n](${WORD}))?|\\p{sc=Han}{1,2}|(?:(?=\\p{L})${UNSPACED}\\p{M}*){1,2})`, "u");

function tidy(name: string): string {
  return name.normalize("NFKC").replace(/\s+/g, " ").replace(/’/g, "'").trim();
}

function spellingsOf<T extends Named>(of: T): Spelling<T>[] {
  const name = tidy(of.name);
  const words = name.split(" ");
  // A word in lower case, as in `Ben the Builder`, is more likely to belong to the sentence.
  const parts = words.slice(1, -1).flatMap((word, at) => (/^[\p{Lu}\p{Lo}]/u.test(word) ? words.slice(0, at + 2).join(" ") : []));
  return [
    ...(of.username === null ? [] : [{ of, text: tidy(of.username), kind: "username" as const }]),
    ...[...new Set([name, name.replace(OPTIONAL_SPACE, "")])].map((text) => ({ of, text, kind: "name" as const })),
    ...parts.map((text) => ({ of, text, kind: "part" as const })),
  ];
}

/** How well a spelling fits a text that differs from it only in case and accents. Lower is better, and `Infinity` is no match. */
function rankOf({ text, kind }: Spelling<unknown>, typed: string): number {
  if (kind === "part") return 3;
  if (kind === "username" && text === typed) return 0;
  if (usernameKey(text) === usernameKey(typed)) return 1;
  return text.includes(" ") ? 2 : Infinity;
}

/** Returns a function that finds the name after the `@` at an offset. `restOf` recognizes longer names that no candidate has. */
function matcherOf<T extends Named>(candidates: Iterable<T>, restOf = restOfName): (text: string, start: number) => TypedName<T> {
  const index = new Map<string, Spelling<T>[]>();
  for (const spelling of [...candidates].flatMap(spellingsOf)) {
    const key = normal(spelling.text);
    if (!index.get(key)?.push(spelling)) index.set(key, [spelling]);
  }
  return (text, start) => {
    const [line = ""] = /^\S.*/.exec(text.slice(start + 1, start + 1 + NAME_MAX)) ?? [];
    const followsWord = /[\p{L}\p{M}\p{N}]$/u.test(text.slice(Math.max(0, start - 2), start));
    for (let length = line.length; length > 0; length--) {
      const [name, rest] = [line.slice(0, length), line.slice(length)];
      if (/\s$/.test(name) || !endsName(text, start + 1 + length) || PATH.test(rest) || (followsWord && DOMAIN.test(rest))) continue;
      const typed = tidy(name);
      const spellings = index.get(normal(typed)) ?? [];
      const best = Math.min(...spellings.map((spelling) => rankOf(spelling, typed)));
      if (best === Infinity) continue;
      const matches = [...new Set(spellings.filter((spelling) => rankOf(spelling, typed) === best).map(({ of }) => of))];
      // In `@Ben Smith`, `Ben` is a first name and not the username `ben`.
      const more = restOf(name, rest, best === 0 && !/^\p{Lu}/u.test(typed));
      return { start, text: name + more, matches: more === "" ? matches : [] };
    }
    return { start, text: "", matches: [] };
  };
}

function signsIn(text: string): TextToken[] {
  return [...tokensIn(text)].filter(({ isAt, isEveryone }) => isAt && !isEveryone).slice(0, TYPED_MAX);
}

/** Returns what follows each `@` outside code and addresses. */
export function typedNames<T extends Named>(text: string, candidates: Iterable<T>): TypedName<T>[] {
  const nameAt = matcherOf(candidates);
  const names: TypedName<T>[] = [];
  let end: number | undefined;
  for (const { start, isAt, isEveryone, user } of tokensIn(text)) {
    // Only the candidates show that the slash in `@ben miller/@cy` follows a name.
    const isListed = end !== undefined && user === undefined && /^[*_~]{0,3}\/[@＠]$/.test(text.slice(end, start + 1));
    if (isEveryone || !(isAt || isListed)) continue;
    const name = nameAt(text, start);
    end = name.text === "" ? undefined : start + 1 + name.text.length;
    if (names.push(name) === TYPED_MAX) break;
  }
  return names;
}

/** For each `@` that may start a name, returns the queries that find its owner: the first word, and the first two words. */
export function queriesIn(text: string): { start: number; word: string; words: string | undefined }[] {
  const bare = (word: string): string => usernameKey(word).replace(/(?:\.\.|--).*|[._-]+$/, "");
  return signsIn(text).flatMap(({ start }) => {
    const [whole = "", first = whole, second] = LEADING.exec(text.slice(start + 1, start + 1 + NAME_MAX)) ?? [];
    const word = bare(first);
    return word === "" ? [] : { start, word, words: second && `${word} ${bare(second)}` };
  });
}

/**
 * Turns a mention back into typed text if the words after it complete a longer name, as in `@[Ben](id) Miller`. The user sees
 * `@Ben Miller` in the field, so that name has to be looked up when the message is sent.
 */
export function withLongerNames(text: string, people: ReadonlyMap<string, Named>): string {
  return replaced(text, ({ name = "", user, end }) => {
    if (user === undefined) return undefined;
    const namesOf = (person: Named): string[] => [person.name, person.username ?? ""];
    const start = name.toLowerCase();
    const rivals = [...people.values()].filter((person) => namesOf(person).some((other) => other.toLowerCase().startsWith(start)));
    const found = matcherOf(rivals, () => "")(`@${name}${text.slice(end, end + NAME_MAX)}`, 0);
    const added = found.text.slice(name.length);
    // After a selected name, the spelling must be exact, so that `Ben` and `will you` are not taken for Ben Will.
    const isSelected = people.get(user)?.name === name;
    const isLonger = added !== "" && found.matches.flatMap(namesOf).some((other) => !isSelected || other.includes(added));
    return isLonger ? [`@${name}`, end] : undefined;
  });
}
