// Reduces the HTML of a clipboard to standard elements. Office programs express emphasis and lists with styles.
//
// Must not know: Markdown.
// Invariant: the nodes stay in an inert document, so no script runs and nothing is fetched.

import { BOLD, ITALIC, STRUCK } from "messenger-sdk/text";
import { restoreScripts } from "./scripts.js";
import { applySheets, removeHidden, styleOf } from "./styles.js";

const IGNORED = "script, noscript, template, title, xml, svg, iframe, object, select, textarea";
const WRAPPERS = "span, font, sup, sub, u, b, strong, i, em, s, strike, del";
const MONOSPACE = /mono\b|monospace|courier|consolas|menlo|monaco/;
const MARKS = [
  { flag: BOLD, elements: "b, strong", property: "font-weight", value: /bold|[6-9]00/ },
  { flag: ITALIC, elements: "i, em", property: "font-style", value: /italic|oblique/ },
  { flag: STRUCK, elements: "s, strike, del", property: "text-decoration(?:-line)?", value: /line-through/ },
];

function parsed(html: string): HTMLElement {
  let sheets = "";
  const source = html
    .replace(/<style\b[^<>]*>([^]*?)(?:<\/style>|$)/gi, (_, sheet: string) => {
      sheets += sheet;
      return "";
    })
    .replace(/<(?:base\b|!\[)[^<>]*>/gi, "")
    .replace(/<[a-z][^<>]*/gi, (tag) => tag.replace(/\sstyle=/gi, " data-style="));
  // The parser drops rows that are outside a table.
  const isRows = /<t[rd]\b/i.test(source) && !/<table\b/i.test(source);
  const { body } = new DOMParser().parseFromString(isRows ? `<table>${source}</table>` : source, "text/html");
  for (const element of body.querySelectorAll(IGNORED)) element.remove();
  // KaTeX hides its MathML, and displays a copy whose meaning depends on positions.
  for (const math of body.querySelectorAll(".katex math")) math.closest(".katex")?.replaceWith(math);
  applySheets(body, sheets);
  return body;
}

/** Whether all text is preformatted or in a fixed-width font, as from a code editor or a terminal. */
function isCode(node: Node): boolean {
  if (!(node instanceof Element)) return !(node instanceof Text) || node.data.trim() === "";
  return node.matches("pre, code") || MONOSPACE.test(styleOf(node, "font-family") ?? "") || [...node.childNodes].every(isCode);
}

/** Word writes a list item as a paragraph that starts with its marker. */
function restoreWordItems(body: HTMLElement): void {
  for (const paragraph of body.querySelectorAll("p")) {
    const level = /level(\d)/.exec(styleOf(paragraph, "mso-list") ?? "")?.[1];
    if (level === undefined) continue;
    const marker = [...paragraph.querySelectorAll("span")].find((span) => styleOf(span, "mso-list") === "ignore");
    const label = marker?.textContent.trim() ?? "";
    const number = /^(\d+)[.)]?$/.exec(label)?.[1];
    // A label such as `b)` or `2.1` has no equivalent, so it stays in the text.
    marker?.replaceWith(number === undefined && label.length > 1 ? `${label} ` : "");
    const item = body.ownerDocument.createElement("li");
    item.setAttribute("aria-level", level);
    if (number !== undefined) item.setAttribute("value", number);
    item.append(...paragraph.childNodes);
    paragraph.replaceWith(item);
  }
}

/** Gives each numbered item its `value`, and each item the `data-indent` that its enclosing items do not provide. */
function annotateItems(body: HTMLElement): void {
  for (const list of body.querySelectorAll("ol")) {
    let next = Number(list.getAttribute("start") ?? 1);
    for (const item of [...list.children].filter((child) => child.matches("li"))) {
      next = Number(item.getAttribute("value") ?? next);
      item.setAttribute("value", String(next++));
    }
  }
  const depthOf = (element: Element | null): number => (element ? Number(element.matches("ul, ol")) + depthOf(element.parentElement) : 0);
  const levelOf = (item: Element): number =>
    Number(item.getAttribute("aria-level") ?? item.getAttribute("data-aria-level")) || depthOf(item);
  let top = Infinity;
  for (const item of body.querySelectorAll("li")) {
    const outer = item.parentElement?.closest("li");
    top = Math.min(top, levelOf(item));
    item.setAttribute("data-indent", String(levelOf(item) - (outer ? levelOf(outer) + 1 : top)));
  }
}

/** A node, and the flags of its emphasis. */
type Run = [node: Node, flags: number];

/** Wraps adjacent runs that have the same emphasis in one `<em data-flags>`. */
function wrapped(owner: Document, runs: readonly Run[]): Node[] {
  const nodes: Node[] = [];
  for (const [index, [node, flags]] of runs.entries()) {
    if (flags === 0) nodes.push(node);
    else if (flags === runs[index - 1]?.[1]) nodes.at(-1)?.appendChild(node);
    else {
      const element = owner.createElement("em");
      element.setAttribute("data-flags", String(flags));
      element.append(node);
      nodes.push(element);
    }
  }
  return nodes;
}

/** Moves emphasis down to the text, so that it never spans blocks. A style overrides a tag: Google Docs wraps everything in a `<b>`. */
function restoreEmphasis(node: Node, inherited: number): Run[] {
  if (!(node instanceof Element)) return node instanceof Text ? [[node, inherited]] : [];
  if (node.matches("pre, code")) return [[node, node.matches("pre") ? 0 : inherited]];
  const flags = MARKS.filter(({ flag, elements, property, value }) => {
    if (flag === BOLD && node.closest("h1, h2, h3, h4, h5, h6, th")) return false;
    const style = styleOf(node, property);
    return style === undefined || style === "inherit" ? (inherited & flag) !== 0 || node.matches(elements) : value.test(style);
  }).reduce((all, { flag }) => all | flag, 0);
  const runs = [...node.childNodes].flatMap((child) => restoreEmphasis(child, flags));
  if (node.matches(WRAPPERS)) return runs;
  node.replaceChildren(...wrapped(node.ownerDocument, runs));
  return [[node, 0]];
}

/** Turns the line breaks that a style preserves into elements. */
function restoreBreaks(element: Element, inherited = false): void {
  const style = styleOf(element, "white-space(?:-collapse)?");
  const isPreserved = style === undefined ? inherited : /^(?:pre|break)/.test(style);
  for (const child of [...element.childNodes]) {
    if (child instanceof Element) restoreBreaks(child, isPreserved);
    else if (isPreserved && child instanceof Text && child.data.includes("\n")) {
      child.replaceWith(...child.data.split(/(\n)/).map((part) => (part === "\n" ? element.ownerDocument.createElement("br") : part)));
    }
  }
}

export interface Pasted {
  body: HTMLElement;
  isCode: boolean;
  /** The clipboard's plain text misrepresents what was displayed: it lacks superscripts or subscripts, or may include hidden text. */
  isPlainWrong: boolean;
}

export function documentOf(html: string): Pasted {
  const body = parsed(html);
  const isPlainWrong = [removeHidden(body), restoreScripts(body)].includes(true);
  // A document or a spreadsheet can also use a fixed-width font.
  const isSource = isCode(body) && !/docs-internal-guid|google-sheets|schemas-microsoft-com:office/.test(html);
  restoreWordItems(body);
  annotateItems(body);
  restoreBreaks(body);
  for (const lineBreak of body.querySelectorAll("pre br")) lineBreak.replaceWith("\n");
  for (const line of body.querySelectorAll("pre div")) if (!line.textContent.endsWith("\n")) line.append("\n");
  restoreEmphasis(body, 0);
  body.normalize();
  return { body, isCode: isSource, isPlainWrong };
}

const BLOCKS = "p, div, li, tr, pre, blockquote, h1, h2, h3, h4, h5, h6";

/** Returns the text without markup. Code keeps its spaces. */
export function plainTextOf({ body, isCode }: Pasted): string {
  const lines = [""];
  const endBlock = (): unknown => (lines.at(-1)?.trim() ? lines.push("") : (lines[lines.length - 1] = ""));
  const append = (text: string): unknown => lines.push(`${lines.pop()}${text}`);
  const visit = (node: Node, keepsSpaces: boolean): unknown => {
    if (node instanceof Text) return append(keepsSpaces ? node.data : node.data.replace(/[ \t\r\n]+/g, " "));
    if (!(node instanceof Element)) return;
    if (node.matches("br")) return lines.push("");
    if (node.matches(BLOCKS)) endBlock();
    for (const child of node.childNodes) visit(child, keepsSpaces || node.matches("pre"));
    if (node.matches(BLOCKS)) endBlock();
    if (node.matches("td, th") && node.nextElementSibling) append("\t");
    return;
  };
  visit(body, isCode);
  return lines.join("\n").replaceAll("\u00a0", " ").replace(/^\n+/, "").trimEnd();
}
