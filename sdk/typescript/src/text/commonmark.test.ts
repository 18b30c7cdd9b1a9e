// Checks the parser against the examples of the CommonMark specification (John MacFarlane, CC BY-SA 4.0), from `commonmark-spec`.

import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { BOLD, ITALIC } from "./emphasis.js";
import type { Inline } from "./inline.js";
import { parse, plainText, type Block } from "./parse.js";

const specification = readFileSync(new URL("../../node_modules/commonmark-spec/spec.txt", import.meta.url), "utf8");

interface Example {
  markdown: string;
  html: string;
  section: string;
  number: number;
}
/** The specification draws tabs as arrows. Its links are relative, and a message can only have absolute ones. */
function adapted({ markdown, html, ...rest }: Example): Example {
  const absolute = html.includes("<a href") ? markdown.replace(/\]\((\s*<?)(?!http)(?=[\w/#\\])/g, "]($1https://a.example/") : markdown;
  return { ...rest, markdown: absolute.replaceAll("→", "\t"), html: html.replaceAll("→", "\t") };
}

const examples: Example[] = [];
let section = "";
for (const [, markdown, html = "", heading = ""] of specification.matchAll(/^`{32} example\n([^]*?)^\.\n([^]*?)^`{32}$|^#{1,6} *(.*)$/gm)) {
  if (markdown === undefined) section = heading;
  else examples.push(adapted({ markdown, html, section, number: examples.length + 1 }));
}

const SECTIONS = [
  "Backslash escapes", "Fenced code blocks", "Paragraphs", "Blank lines", "Block quotes", "List items", "Lists", "Code spans",
  "Emphasis and strong emphasis", "Links", "Soft line breaks", "Textual content",
];

/** Whether an example needs syntax that is displayed as typed: images, rules, headings, HTML, references or indented code. */
function isOutOfScope({ markdown, html }: Example): boolean {
  const isIndentedCode = html.includes("<pre>") && !/```|~~~/.test(markdown);
  return isIndentedCode || /<(img|hr|h\d|!--)/.test(html) || /\]:|<(a|bar|del)\b|&#?\w+;/.test(markdown);
}

/** The examples that a message displays differently on purpose. */
const DIFFERENT: Record<string, number[]> = {
  "a backslash that prevents no formatting is displayed": [12, 16],
  "a marker or a link without content is displayed": [126, 237, 239, 240, 278, 279, 280, 281, 282, 283, 284, 315, 484, 485, 486, 487, 504],
  "anything but one word after a fence is displayed": [24, 143, 144, 146],
  "a fence can be indented, and can share its line with text": [134, 137, 138, 145, 147],
  "a quote ends with its last marked line": [233, 238, 247, 250, 251, 260, 292, 293],
  "any number starts an item, and two spaces nest it": [276, 297, 304, 311, 312],
  "a code span or a link stays within one line": [121, 335, 336, 337, 510],
  "`a*b*c` and `__name__` are displayed as typed": [355, 356, 370, 389, 399, 406, 425, 429, 462],
  "HTML is displayed as typed": [491, 494],
  "a bare URL is a link, and a no-break space ends it": [507, 518, 519, 526],
};

// Both sides become the same notation: the tags of blocks, code and links, and each other visible character with its style.
const styledChars = (text: string, style = 0): string => text.replace(/\s/g, "").replace(/./gu, (char) => char + (style || ""));

function fromHtml(html: string): string {
  const entities: Record<string, string> = { "&lt;": "<", "&gt;": ">", "&quot;": '"', "&amp;": "&" };
  const open: string[] = [];
  return html.replace(/<(\/?)(\w+)[^>]*>|[^<]+/g, (source, slash?: string, tag?: string) => {
    if (tag === undefined) {
      const text = source.replace(/&\w+;/g, (entity) => entities[entity] ?? entity);
      if (open.includes("code")) return open.includes("pre") ? text.replace(/\n$/, "") : text;
      return styledChars(text, (open.includes("strong") ? BOLD : 0) | (open.includes("em") ? ITALIC : 0));
    }
    if (slash) open.pop();
    else if (tag !== "br") open.push(tag);
    return ["blockquote", "li", "pre", "a"].includes(tag) || (tag === "code" && !open.includes("pre")) ? `<${slash}${tag}>` : "";
  });
}

function fromPart(part: Inline, outer = 0): string {
  const style = outer | (part.style ?? 0);
  if (part.t === "code") return `<code>${part.text}</code>`;
  if (part.t !== "link") return styledChars(part.text, style);
  return `<a>${part.label?.map((inner) => fromPart(inner, style)).join("") ?? styledChars(part.text, style)}</a>`;
}

function fromBlocks(blocks: readonly Block[]): string {
  return blocks.map((block) => {
    if (block.t === "code") return `<pre>${block.text}</pre>`;
    if (block.t === "quote") return `<blockquote>${fromBlocks(block.blocks)}</blockquote>`;
    if (block.t === "list") return block.items.map((item) => `<li>${fromBlocks(item.blocks)}</li>`).join("");
    return block.t === "table" ? "<table>" : block.parts.map((part) => fromPart(part)).join("");
  }).join("");
}

test("the examples for the supported syntax pass, except for the listed differences", () => {
  const relevant = examples.filter((example) => SECTIONS.includes(example.section) && !isOutOfScope(example));
  const failing = relevant.filter(({ markdown, html }) => fromBlocks(parse(markdown)) !== fromHtml(html));
  expect(relevant.length).toBeGreaterThan(250);
  expect(failing.map(({ number }) => number)).toEqual(Object.values(DIFFERENT).flat().sort((a, b) => a - b));
});

test("no example loses a letter or a digit", () => {
  const letters = (text: string): string => text.replace(/[^\p{L}\p{N}]/gu, "");
  for (const { markdown } of examples) expect(letters(plainText(parse(markdown), true)), markdown).toBe(letters(markdown));
});
