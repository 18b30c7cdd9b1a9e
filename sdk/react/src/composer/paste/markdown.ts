// Converts the HTML of a clipboard to a message's Markdown, with Turndown.
//
// Owns: the rules in which messages differ from Turndown's output, and which pastes stay plain.
// Must not know: the field, or the program that the HTML comes from.

import { BOLD, ITALIC, parse, STRUCK, type Block } from "messenger-sdk/text";
import TurndownService from "turndown";
import { documentOf, plainTextOf } from "./document.js";

const HTML_MAX = 2_000_000;
/** A longer message is displayed without formatting. */
const TEXT_MAX = 20_000;
const SPAN_MAX = 100;
const INDENT_MAX = 8;
const SEPARATOR = "\u200b";
/** An address or a Windows path, in which a backslash would be displayed, or else a character that could be markup. */
const MARKUP =
  /(https?:\/\/\S+|(?:\b[a-z]:\\|\\\\\w)\S*| \* |(?<=[\p{L}\p{N}])_+(?=[\p{L}\p{N}]))|[*_`]|~(?!\d)|\](?=\()|\\(?![\p{L}\p{N}\s])/giu;
/** A delimiter beside any other character needs no separator. */
const WORD = /[^\s\p{P}\p{S}\p{scx=Han}\p{scx=Hiragana}\p{scx=Katakana}\p{scx=Hangul}\p{sc=Thai}]/u;

const block = (text: string): string => `\n\n${text}\n\n`;
const oneLine = (text: string): string => text.replace(/\s+/g, " ").trim();
const numberOf = (node: Element, name: string, min: number, max: number): number =>
  Math.min(Math.max(Number(node.getAttribute(name)) || 0, min), max);

/** Inside a word, and between two kinds of emphasis, some delimiters take effect only beside a zero-width space. */
function emphasis(content: string, node: HTMLElement): string {
  const flags = Number(node.getAttribute("data-flags"));
  const stars = (flags & BOLD ? "**" : "") + (flags & ITALIC ? "*" : "");
  /** `edge` is the index of the node's character on that side. */
  const side = (sibling: Node | null, edge: 0 | -1): { isJoined: boolean; delimiters: string[] } => {
    const outer = /\S/.test(node.textContent.at(edge) ?? "") ? ([...(sibling?.textContent ?? "")].at(-1 - edge) ?? "") : "";
    const isJoined = sibling?.nodeName === "EM" && /\S/.test(outer);
    const isSafe = [BOLD, STRUCK, BOLD | ITALIC].includes(flags) && /[\p{L}\p{N}]/u.test(content.at(edge) ?? "");
    const gap = (isJoined || WORD.test(outer)) && !isSafe ? SEPARATOR : "";
    return { isJoined, delimiters: [flags & STRUCK ? "~~" : "", stars].flatMap((delimiter) => (delimiter ? [delimiter, gap] : [])) };
  };
  const [start, end] = [side(node.previousSibling, 0), side(node.nextSibling, -1)];
  return [start.isJoined ? SEPARATOR : "", ...start.delimiters, content, ...end.delimiters.reverse()].join("");
}

function link(content: string, node: HTMLElement): string {
  const href = node.getAttribute("href")?.trim() ?? "";
  const text = node.textContent.trim();
  if (text === "" || !/^(?:https?:\/\/|mailto:)/i.test(href)) return content;
  const address = href.replace(/[\s<>\\|`]/g, encodeURIComponent);
  if (href === text || href === `${text}/`) {
    return /^http.*[a-z\d/]$/i.test(address) && !/^\S/.test(node.nextSibling?.textContent ?? "") ? address : `<${address}>`;
  }
  const label = oneLine(content.replace(/^#+ /gm, "")).replace(/`[^`]*`|\\.|[[\]]/g, (part) => (part.length > 1 ? part : `\\${part}`));
  const markdown = `[${label}](${address.replace(/[()]/g, "\\$&")})`;
  return content.startsWith("\n") ? block(markdown) : markdown;
}

function item(content: string, node: HTMLElement): string {
  const indent = "   ".repeat(numberOf(node, "data-indent", 0, INDENT_MAX));
  const start = indent + (node.hasAttribute("value") ? `${numberOf(node, "value", 0, 1e8)}. ` : "- ");
  return `\n${start}${content.trim().replace(/\n(?=.)/g, `\n${" ".repeat(start.length)}`)}\n`;
}

function code(_content: string, node: HTMLElement): string {
  const text = node.textContent.trimEnd();
  const fence = "`".repeat(Math.max(2, ...(text.match(/`+/g) ?? []).map(({ length }) => length)) + 1);
  const language = /language-([\w+#.-]{1,20})/.exec(node.querySelector("code")?.className ?? "")?.[1] ?? "";
  return block(`${fence}${language}\n${text}\n${fence}`);
}

/** `cells` has the Markdown of each cell. A merged cell is followed by empty ones, so that the others keep their columns. */
function table(content: string, node: HTMLElement, cells: ReadonlyMap<Node, string>): string {
  // Emails use tables for their layout.
  if (node.matches("[role=presentation]") || node.querySelector("table, pre")) return block(content);
  /** For each column, the first row that no earlier cell covers. */
  const freeFrom: number[] = [];
  const rows = [...node.querySelectorAll("tr")].map((row, index) => {
    const texts: string[] = [];
    for (const cell of row.children) {
      while ((freeFrom[texts.length] ?? 0) > index) texts.push("");
      for (let span = 0; span < numberOf(cell, "colspan", 1, SPAN_MAX); span++) {
        freeFrom[texts.length] = index + numberOf(cell, "rowspan", 1, Infinity);
        texts.push(span === 0 ? oneLine(cells.get(cell) ?? "").replaceAll("|", "\\|") : "");
      }
    }
    if (freeFrom.length * index > TEXT_MAX) throw new RangeError("the table is too large for a message");
    return texts;
  });
  if (freeFrom.length < 2) return block(content);
  rows.splice(1, 0, Array<string>(freeFrom.length).fill("---"));
  const lines = rows.map((texts) => `| ${freeFrom.map((_, column) => texts[column] ?? "").join(" | ")} |`);
  const caption = node.querySelector("caption");
  return block([(caption && cells.get(caption)) ?? [], lines].flat().join("\n"));
}

function converter(): TurndownService {
  const service = new TurndownService({ br: "", hr: "---" });
  const cells = new Map<Node, string>();
  service.escape = (text) => text.replace(MARKUP, (markup, literal?: string) => literal ?? `\\${markup}`);
  const rules: Record<string, (content: string, node: HTMLElement) => string> = {
    em: emphasis,
    a: link,
    li: item,
    pre: code,
    // A single `#` is displayed as typed.
    "h1, h2, h3, h4, h5, h6": (content, node) => block(node.closest("td, th") ? content : `## ${oneLine(content)}`),
    "div, tr, li p, li ul, li ol, ul ul, ul ol, ol ul, ol ol": (content) => `\n${content.replace(/^\n+/, "").trimEnd()}\n`,
    // Some sites display emoji as images.
    img: (_content, node) => /^\p{Extended_Pictographic}\P{L}*$/u.exec(node.getAttribute("alt") ?? "")?.[0] ?? "",
    "input[type=checkbox]": (_content, node) => (node.hasAttribute("checked") ? "☑" : "☐"),
    "td, th, caption": (content, node) => {
      cells.set(node, content);
      return `\n${content}\n`;
    },
    table: (content, node) => table(content, node, cells),
  };
  for (const [selector, replacement] of Object.entries(rules)) {
    service.addRule(selector, { filter: (node) => node.matches(selector), replacement });
  }
  return service;
}

/** A title that is copied alone is meant as text. */
function isFormatted(part: Block, _index: number, { length }: readonly Block[]): boolean {
  if (part.t !== "inline" && (part.t !== "heading" || length > 1)) return true;
  return part.parts.some((inline) => inline.style || inline.t === "code" || "label" in inline);
}

/** Returns `null` if the text has no formatting. */
function formatted(body: HTMLElement, plain: string): string | null {
  // Without these, any Markdown in the text was written as such.
  if (!body.querySelector("a, em, code, pre, li, table, blockquote, h1, h2, h3, h4, h5, h6")) return null;
  const markdown = converter().turndown(body).replaceAll("\u00a0", " ");
  const blocks = parse(markdown);
  if (!blocks.some(isFormatted)) return null;
  // A selection within a sentence often includes the adjacent spaces.
  const space = (edge: number): string => (plain.at(edge) === " " && blocks.at(edge)?.t === "inline" ? " " : "");
  return space(0) + markdown.trim() + space(-1);
}

/**
 * Returns `null` if the clipboard's plain text is the better version. Code, a very long text and one that `isLiteral` get no markup, but
 * still lose their hidden text and keep their superscripts.
 */
export function markdownOf(html: string, plain: string, isLiteral = false): string | null {
  if (html.length > HTML_MAX || /^https?:\/\/\S+$/.test(plain.trim())) return null;
  const pasted = documentOf(html);
  const markdown = isLiteral || pasted.isCode || plain.length > TEXT_MAX ? null : formatted(pasted.body, plain);
  if (markdown !== null || !pasted.isPlainWrong) return markdown;
  const text = plainTextOf(pasted);
  // A user who has selected only hidden text has seen it.
  return text.trim() === "" ? null : text + (plain.endsWith(" ") ? " " : "");
}
