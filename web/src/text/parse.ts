// Parses a message's Markdown subset: paragraphs, quotes, lists, code, links, emphasis, mentions and custom emoji.
//
// Owns: the syntax. The result is a flat list, so no input causes recursion.
// Must not know: users, which emoji exist, or the DOM.
// Invariants: a part holds only text, never markup; a link displays its own address; the time is linear in the length of the text.

import { MENTION } from "messenger-sdk";
import { emphasized } from "./emphasis";

/** `style` combines the flags of `emphasis.ts`. `user` is null in `@all`. An `emoji` only has the syntax of a custom emoji. */
export type Inline = ({ t: "text" | "code" | "emoji" } | { t: "link"; href: string } | { t: "mention"; user: string | null }) & { text: string; style?: number };
export interface Item {
  t: "item";
  parts: Inline[];
  /** Null for a bullet. */
  number: number | null;
  isNested: boolean;
}
export type Block = { t: "inline" | "quote"; parts: Inline[] } | Item | { t: "code"; text: string };

/* eslint-disable no-control-regex -- they are what is looked for */
const LINK = /\bhttps?:\/\/[^\s<>"'`\u0000-\u001f\u202a-\u202e\u2066-\u2069]+/giu;
const FENCE = /^```[^`]*$/;
const CODE = /`([^`\n]+)`/g;
/** `@all` or `:name:`, unless it continues a word, as in an email address or a time. */
const NAME = /(?<![\p{L}\p{N}@/])(?:@all(?![\p{L}\p{N}@-]|\.\w)|:[a-z\d_-]{2,32}:)/gu;
const QUOTE = /^>(?: |$)/;
const ITEM = /^( {0,8})(?:[-*+]|(\d{1,3})[.)]) (?=\S)/;
/** Beyond this, a text is shown as it is: nobody reads so many links. */
const PARSED_MAX = 20_000;

/** Characters that would do something to the text around them show as `\u{fffd}`. */
export function printable(text: string): string {
  return text
    .replace(/\r\n?/g, "\n")
    .replace(/[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u202a-\u202e\u2066-\u2069]/g, "\u{fffd}");
}

/** A closing bracket or full stop behind an address belongs to the sentence. */
function trimLink(link: string): string {
  const unopened = ["()", "[]", "{}"].map(([open = "", close = ""]) => link.split(close).length - link.split(open).length);
  let end = link.length;
  for (; end > 0; end--) {
    const last = link.charAt(end - 1);
    const bracket = ")]}".indexOf(last);
    const surplus = unopened[bracket] ?? 0;
    if (surplus > 0) unopened[bracket] = surplus - 1;
    else if (!".,:;!?…'\"*_~".includes(last)) break;
  }
  return link.slice(0, end);
}

function safeHref(text: string): string | null {
  try {
    const url = new URL(text);
    return url.protocol === "https:" || url.protocol === "http:" ? url.href : null;
  } catch {
    return null;
  }
}

/** Splits a text at the matches for which `partOf` returns a part and its length. `rest` parses the text between them. */
function split(text: string, pattern: RegExp, partOf: (...match: string[]) => [Inline, number] | null, rest: (text: string) => Inline[]): Inline[] {
  const parts: Inline[][] = [];
  let from = 0;
  for (const match of text.matchAll(pattern)) {
    const found = partOf(...match);
    if (found === null) continue;
    parts.push(rest(text.slice(from, match.index)), [found[0]]);
    from = match.index + found[1];
  }
  return [...parts.flat(), ...rest(text.slice(from))];
}

function names(text: string): Inline[] {
  return split(text, NAME, (name) => [name === "@all" ? { t: "mention", text: name, user: null } : { t: "emoji", text: name }, name.length], (text) => [{ t: "text", text }]);
}

function linkOf(match: string): [Inline, number] | null {
  const text = trimLink(match);
  const href = safeHref(text);
  return href === null ? null : [{ t: "link", text, href }, text.length];
}

function mentions(text: string): Inline[] {
  return split(text, MENTION, (all, name, user) => [{ t: "mention", text: `@${name}`, user }, all.length], (text) => split(text, LINK, linkOf, names));
}

function inline(text: string): Inline[] {
  return emphasized(split(text, CODE, (code) => [{ t: "code", text: code.slice(1, -1) }, code.length], mentions));
}

export function parse(raw: string): Block[] {
  const text = printable(raw).trimEnd();
  if (text.length > PARSED_MAX) return [{ t: "inline", parts: [{ t: "text", text }] }];
  const lines = text.split("\n");
  const lastFence = lines.findLastIndex((line) => line.endsWith("```"));
  const blocks: Block[] = [];
  let kind: "inline" | "quote" = "inline";
  let collected: string[] = [];
  const flush = (): void => {
    const paragraph = collected.join("\n").replace(/^\n|\n$/g, "");
    if (paragraph !== "") blocks.push({ t: kind, parts: inline(paragraph) });
    collected = [];
  };
  for (let at = 0; at < lines.length; at++) {
    const line = lines[at] as string;
    const item = ITEM.exec(line);
    if (at < lastFence && FENCE.test(line)) {
      flush();
      const first = ++at;
      while (!lines[at]?.endsWith("```")) at++;
      blocks.push({ t: "code", text: lines.slice(first, at + 1).join("\n").slice(0, -3).replace(/\n$/, "") });
    } else if (item !== null) {
      flush();
      const [marker, indent = "", number] = item;
      blocks.push({ t: "item", parts: inline(line.slice(marker.length)), number: number === undefined ? null : Number(number), isNested: indent.length > 1 });
    } else {
      const next = QUOTE.test(line) ? "quote" : "inline";
      if (next !== kind) flush();
      kind = next;
      collected.push(line.replace(QUOTE, ""));
    }
  }
  flush();
  return blocks;
}

const EMOJI_ONLY = /^(?:\p{RGI_Emoji}\s*){1,3}$/v;

/** One to three emoji and nothing else, which are shown large. */
export function isEmojiOnly(text: string): boolean {
  return text.length <= 64 && EMOJI_ONLY.test(text.trim());
}

function plain(block: Block): string {
  if (block.t === "code") return block.text;
  const marker = block.t !== "item" ? "" : block.number === null ? "• " : `${block.number}. `;
  return marker + block.parts.map(({ text }) => text).join("");
}

/** One line without formatting, for lists and quotes. */
export function summary(text: string): string {
  return parse(text.slice(0, 400)).map(plain).join(" ").replace(/```[^\n`]*/g, "").replace(/\s+/g, " ").trim().slice(0, 200);
}
