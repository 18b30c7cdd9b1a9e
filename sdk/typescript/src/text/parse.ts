// Parses a message's Markdown into blocks: paragraphs, headings, quotes, lists, code and tables.
//
// Owns: the block syntax, and a message as plain text. docs/web-client/web-client.md lists the differences from CommonMark.
// Must not know: users, which emoji exist, or the DOM.
// Invariants: only delimiters that had an effect are removed; the length and the nesting of what is parsed are bounded.

import { tokensIn } from "../index.js";
import { inline, matchAt, type Inline } from "./inline.js";
import { EMOJI } from "./reactions.js";

export interface Item {
  /** A bullet, or the number as it was typed. */
  marker: string;
  blocks: Block[];
}
export type Align = "start" | "center" | "end";
export type Block =
  | { t: "inline" | "heading"; parts: Inline[] }
  | { t: "quote"; blocks: Block[] }
  | { t: "list"; isOrdered: boolean; items: Item[] }
  | { t: "code"; text: string; language: string }
  /** The first row is the header. Rows can differ in length. */
  | { t: "table"; align: Align[]; rows: Inline[][][] };

/** A block, and the range of its source. */
type Found = [block: Block, start: number, end: number];

/** `>5` and `>_<` are not quotes. */
const QUOTE = /(?: {0,3}>(?=>?(?: |$|\p{L})).*\n?)+/muy;
/** `- - -` is not a list. */
const ITEM = /(?![-* ]+$)( {0,8})([-*+]|\d{1,9}[.)])(?: {1,4}|\t)(?=\S)/my;
/** A single `#` usually means "number" or starts a comment. */
const HEADING = /#{2,6} +(\S.*)/y;
const TABLE = /(.*)\n([ |:-]+)$((?:\n(?=.*\|).*)*)/my;
/** A longer text is displayed without formatting. */
const PARSED_MAX = 20_000;
/** Deeper quotes and lists are displayed with their markers. */
const DEPTH_MAX = 8;

/* eslint-disable no-control-regex -- they are what is looked for */
/** Characters that would do something to the text around them show as `\u{fffd}`. */
export function printable(text: string): string {
  return text
    .replace(/\r\n?/g, "\n")
    .replace(/[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u202a-\u202e\u2066-\u2069]/g, "\u{fffd}");
}

function lineEnd(text: string, at: number): number {
  const end = text.indexOf("\n", at);
  return end === -1 ? text.length : end;
}

function outdent(text: string, width: number): string {
  return text.replace(new RegExp(`^(?: {1,${width}}|\t)`, "gm"), "");
}

function quoteAt(text: string, at: number, depth: number): Found | null {
  const source = matchAt(QUOTE, text, at)?.[0];
  if (source === undefined) return null;
  const blocks = blocksOf(source.replace(/^ *> ?/gm, ""), depth + 1);
  return [blocks.length > 0 ? { t: "quote", blocks } : { t: "inline", parts: inline(source.trimEnd()) }, at, at + source.length];
}

/** Returns a list of one item, with the lines that are indented by two more spaces than its marker. */
function itemAt(text: string, at: number, depth: number): Found | null {
  const [start, indent = "", marker = ""] = matchAt(ITEM, text, at) ?? [];
  if (start === undefined) return null;
  const lines = new RegExp(`.*(?:\n(?:[ \t]*\n)*(?: {${indent.length + 2}}|\t).*)*`, "y");
  const source = matchAt(lines, text, at + start.length)?.[0] ?? "";
  const items = [{ marker, blocks: blocksOf(outdent(source, start.length), depth + 1) }];
  return [{ t: "list", isOrdered: marker.length > 1, items }, at, at + start.length + source.length];
}

function headingAt(text: string, at: number): Found | null {
  const match = matchAt(HEADING, text, at);
  return match && [{ t: "heading", parts: inline(match[1] ?? "") }, at, at + match[0].length];
}

function cellsOf(row: string): string[] {
  return row.trim().replace(/^\||(?<!\\)\|$/g, "").split(/(?<!\\)\|/).map((cell) => cell.trim().replaceAll("\\|", "|"));
}

function tableAt(text: string, at: number): Found | null {
  const [source = "", header = "", rule = "", body = ""] = matchAt(TABLE, text, at) ?? [];
  if (!header.includes("|") || !rule.includes("|")) return null;
  const columns = cellsOf(rule);
  if (columns.length !== cellsOf(header).length || !columns.every((column) => /^:?-+:?$/.test(column))) return null;
  const align = columns.map((column) => (!column.endsWith(":") ? "start" : column.startsWith(":") ? "center" : "end"));
  return [{ t: "table", align, rows: (header + body).split("\n").map((row) => cellsOf(row).map(inline)) }, at, at + source.length];
}

/** Finds fenced code that starts in the rest of a line, and either fills that line or continues in the next. */
function codeIn(text: string, at: number): Found | null {
  const last = lineEnd(text, at);
  const line = text.slice(at, last);
  if (!/```|~~~/.test(line)) return null;
  for (const { start, end, code = "", isFenced, language = "" } of tokensIn(text, at)) {
    if (start >= last) break;
    if (!isFenced || (end <= last && line.trim().length > end - start)) continue;
    const indent = text.slice(at, start);
    const content = (/^ +$/.test(indent) ? outdent(code, indent.length) : code).replace(/\n[ \t]*$/, "");
    return [{ t: "code", text: end <= last ? content.trim() : content, language }, start, end];
  }
  return null;
}

function blocksOf(text: string, depth: number): Block[] {
  const blocks: Block[] = [];
  /** The start of the text that no block has used yet. */
  let from = 0;
  const flush = (to: number): void => {
    const source = text.slice(from, to).trimEnd().replace(from === 0 ? /^\s*\n/ : /^\s*\n|^ /, "");
    if (source !== "") blocks.push({ t: "inline", parts: inline(source) });
  };
  for (let at = 0; at < text.length; ) {
    const isStart = depth < DEPTH_MAX && (at === 0 || text[at - 1] === "\n");
    const found =
      (isStart && (quoteAt(text, at, depth) ?? itemAt(text, at, depth) ?? headingAt(text, at) ?? tableAt(text, at))) || codeIn(text, at);
    if (found === null) {
      at = lineEnd(text, at) + 1;
      continue;
    }
    const [block, start, end] = found;
    flush(start);
    const last = blocks.at(-1);
    if (block.t === "list" && last?.t === "list" && last.isOrdered === block.isOrdered) last.items.push(...block.items);
    else blocks.push(block);
    from = at = end;
  }
  flush(text.length);
  return blocks;
}

export function parse(raw: string): Block[] {
  const text = printable(raw).replace(/[\u2028\u2029]/g, "\n").trimEnd();
  return text.length > PARSED_MAX ? [{ t: "inline", parts: [{ t: "text", text }] }] : blocksOf(text, 0);
}

/** Compiling this expression takes about 20 ms, so it is created only for a text without Latin letters. */
let emojiOnly: RegExp | undefined;

/** One to three emoji and nothing else, which are shown large. */
export function isEmojiOnly(text: string): boolean {
  if (text.length > 64 || /[A-Za-z]/.test(text)) return false;
  // Hermes lacks the `v` flag.
  const [emoji, flag] = "unicodeSets" in RegExp.prototype ? ["\\p{RGI_Emoji}", "v"] : [EMOJI, "u"];
  return (emojiOnly ??= new RegExp(`^(?:(?:${emoji})\\s*){1,3}$`, flag)).test(text.trim());
}

/** Returns the markers to display. A list with a `+` keeps its signs, because they may mean "for" and "against". */
export function markersOf(items: readonly Item[]): string[] {
  const isSigned = items.some(({ marker }) => marker === "+");
  return items.map(({ marker }) => (isSigned || marker.length > 1 ? marker : "•"));
}

/** Returns what blocks display, without formatting. `hasAddresses` includes the address and the title of each labelled link. */
export function plainText(blocks: readonly Block[], hasAddresses: boolean): string {
  const ofPart = (part: Inline): string => {
    if (part.t !== "link" || part.label === undefined) return part.text;
    return ofParts(part.label) + (hasAddresses ? ` (${part.text}${part.title ? ` ${part.title}` : ""})` : "");
  };
  const ofParts = (parts: readonly Inline[]): string => parts.map(ofPart).join("");
  const ofBlock = (block: Block): string[] => {
    switch (block.t) {
      case "code":
        return block.language === "" ? [block.text] : [block.language, block.text];
      case "quote":
        return block.blocks.flatMap(ofBlock);
      case "list":
        return markersOf(block.items).map((marker, index) => `${marker} ${plainText(block.items[index]?.blocks ?? [], hasAddresses)}`);
      case "table":
        return block.rows.map((cells) => cells.map(ofParts).join(" | "));
      default:
        return [ofParts(block.parts)];
    }
  };
  return blocks.flatMap(ofBlock).join("\n");
}

/** One line without formatting, for lists, quotes and notifications. */
export function summary(text: string): string {
  // The source is longer than the line, so that a link or a code block in the line is complete.
  return plainText(parse(text.slice(0, 2000)), false).replace(/\s+/g, " ").trim().slice(0, 200);
}
