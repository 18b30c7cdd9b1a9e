// Parses the text of a paragraph: code, links, backslash escapes, mentions, custom emoji and emphasis.
//
// Owns: the inline syntax, and which addresses become links.
// Must not know: blocks, users, which emoji exist, or the DOM.
// Invariants: a part holds only text, never markup; the `text` of a link is its address; only delimiters that had an effect are removed.

import { tokensIn } from "../index.js";
import { HOST, URL_PART } from "../messages/syntax.js";
import { emphasized, runAt, type Run } from "./emphasis.js";

export interface Link {
  t: "link";
  href: string;
  label?: Inline[];
  /** With its quotes. */
  title?: string | undefined;
}
/** `style` combines the flags of `emphasis.ts`. `user` is null in `@all`. An `emoji` only has the syntax of a custom emoji. */
export type Inline = ({ t: "text" | "code" | "emoji" } | Link | { t: "mention"; user: string | null }) & { text: string; style?: number };
/** A part, and the length of its source. */
type Parsed = [Inline | Run, number];

/** The parts are strings, because React Native's Babel preset removes group names from the `source` of a literal. */
const SPECIAL = new RegExp(
  [
    // A shrug and a name such as `__init__` are displayed as typed.
    "(?<literal>¯\\\\{1,2}_(?:\\S{1,12}?_/)?|\\\\_\\([^\\s\\\\]{1,8}\\)_/|\\b__[a-z]+(?:_[a-z]+)*__\\b)",
    "<(?<enclosed>(?:https?://|mailto:)[^\\s<>]+)>",
    "(?<![a-z\\d])(?<scheme>https?://)",
    "(?<![\\p{L}\\p{N}@/])(?<emoji>:[a-z\\d_-]{2,32}:)",
    "(?<run>\\*+|_+|~+)|[\\\\`@＠[\\]\\n]",
  ].join("|"),
  "giu",
);
/** The rest of a bare address. Unlike its scheme, its end depends on case. */
const ADDRESS = new RegExp(`${HOST}|${URL_PART}+`, "uy");
/** The destination and the title that follow a link's label. */
const TARGET =
  /\]\( *(?:<([^<>\n]+)>|((?:[^\s()\\]|\\\S|\((?:[^\s()]|\([^\s()]*\))*\))+))(?: +("[^"\n]*"|'[^'\n]*'|\([^()\n]*\)))? *\)/y;
/** A backslash before a character that could be markup in that position. Any other backslash is displayed. */
const ESCAPE = /\\[\\`*_~[\]<>|#&@!]|(?<=^[ \t]{0,8})\\[-+=:]|(?<=^[ \t]{0,8}\d{1,9})\\[.)]|(?<=\])\\\(|\\:(?=[\w-]{2,32}\\?:)/my;
/** A drive, or one or two backslashes before a letter. */
const PATH = /\b[a-z]:\\|(?<!\\)\\{1,2}[\p{L}\p{N}]/iu;
/** A doubled backslash elsewhere shows that a program has escaped the path. The prefixes `\\?\` and `\\.\` do not. */
const ESCAPED_PATH = /\\\\(?![\p{L}\p{N}]|[?.]\\\w)/u;

/** Matches a sticky pattern at an offset. */
export function matchAt(pattern: RegExp, text: string, at: number): RegExpExecArray | null {
  pattern.lastIndex = at;
  return pattern.exec(text);
}

/** A closing bracket or full stop after an address belongs to the sentence, and so does an underscore that can close emphasis. */
function trimLink(link: string, mayBeItalic: boolean): string {
  const unopened = ["()", "[]", "{}"].map(([open = "", close = ""]) => link.split(close).length - link.split(open).length);
  let end = link.length;
  for (; end > 0; end--) {
    const last = link.charAt(end - 1);
    const bracket = ")]}".indexOf(last);
    const surplus = unopened[bracket] ?? 0;
    if (surplus > 0) unopened[bracket] = surplus - 1;
    else if (last === "_" ? !mayBeItalic : !".,:;!?…'*~’・〜～،؛؟।".includes(last)) break;
  }
  return link.slice(0, end);
}

/** Returns null for other schemes, and for an address with a user name, which can pose as the host. */
function linkTo(text: string): (Inline & Link) | null {
  if (!/^(?:https?:\/\/|mailto:)/i.test(text) || !URL.canParse(text)) return null;
  const { href, username, password } = new URL(text);
  return username + password === "" ? { t: "link", text, href } : null;
}

/** Returns the offsets of the backslashes in Windows paths. A path can contain spaces, so it includes the later words of its line. */
function pathBackslashes(text: string): Set<number> {
  const offsets = new Set<number>();
  let isPath = false;
  for (const { 0: word, index } of text.includes("\\") ? text.matchAll(/[^\s`]+|[\n`]/g) : []) {
    isPath = !ESCAPED_PATH.test(word) && (PATH.test(word) || (isPath && !/^[^\p{L}\p{N}]*[\\\n`]/u.test(word)));
    if (isPath) for (const found of word.matchAll(/\\/g)) offsets.add(index + found.index);
  }
  return offsets;
}

/** Parses the code or the mention that starts with a backtick or an `@`. */
function tokenAt(text: string, at: number): Parsed | null {
  const token = tokensIn(text, at).next().value;
  if (token?.start !== at) return null;
  const { end, code, name, user, isEveryone } = token;
  const source = text.slice(at, end);
  if (code !== undefined) return [{ t: "code", text: /^ .* $/s.test(code) && code.trim() !== "" ? code.slice(1, -1) : code }, end - at];
  if (user !== undefined) return [{ t: "mention", text: `@${name}`, user }, end - at];
  return [isEveryone ? { t: "mention", text: source, user: null } : { t: "text", text: source }, end - at];
}

function paragraph(text: string): Inline[] {
  const parts: (Inline | Run)[] = [];
  const inPath = pathBackslashes(text);
  /** The indexes in `parts` of the `[` that can still start a label. */
  let brackets: number[] = [];
  /** Whether a word of this line has begun with `_`. */
  let mayBeItalic = false;

  const labelled = (at: number): Parsed | null => {
    const opener = brackets.pop();
    const target = opener === undefined ? null : matchAt(TARGET, text, at);
    const link = target && linkTo((target[1] ?? target[2] ?? "").replace(/\\([!-/:-@[-`{-~])/g, "$1"));
    if (opener === undefined || !link || parts.slice(opener + 1).every((part) => part.text.trim() === "")) return null;
    brackets = [];
    const label = parts.splice(opener).slice(1).map((part): Inline | Run => (part.t === "link" ? { t: "text", text: part.text } : part));
    return [{ ...link, label: emphasized(label), title: target[3] }, target[0].length];
  };

  const special = ({ 0: source, index, groups = {} }: RegExpExecArray): Parsed | null => {
    const { enclosed, scheme, emoji, run } = groups;
    const url = scheme && scheme + (matchAt(ADDRESS, text, index + scheme.length)?.[0] ?? "");
    mayBeItalic = source !== "\n" && (mayBeItalic || (source.startsWith("_") && !/[a-z\d]/i.test(text.charAt(index - 1))));
    const link = linkTo(enclosed ?? trimLink(url ?? "", mayBeItalic));
    if (link) return [link, enclosed ? source.length : link.text.length];
    if (url) return [{ t: "text", text: url }, url.length];
    if (emoji) return [{ t: "emoji", text: emoji }, emoji.length];
    if (run) return [runAt(text, index, run), run.length];
    if ("`@＠".includes(source)) return tokenAt(text, index);
    if (source === "]") return labelled(index);
    if (source === "[") brackets.push(parts.length);
    if (source === "\n") brackets = [];
    const escaped = source === "\\" ? matchAt(ESCAPE, text, index)?.[0] : undefined;
    return escaped ? [{ t: "text", text: inPath.has(index) ? escaped : escaped.slice(1) }, 2] : null;
  };

  let at = 0;
  for (let match; (match = matchAt(SPECIAL, text, at)); ) {
    parts.push({ t: "text", text: text.slice(at, match.index) });
    const [part, length]: Parsed = special(match) ?? [{ t: "text", text: match[0] }, match[0].length];
    parts.push(part);
    at = match.index + length;
  }
  return emphasized([...parts, { t: "text", text: text.slice(at) }]);
}

/** Line breaks remain in the text. No style continues past an empty line. */
export function inline(text: string): Inline[] {
  return text.split(/(\n[ \t]*\n)/).flatMap(paragraph);
}
