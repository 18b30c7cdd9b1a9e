// Replaces the plain text of a paste with its formatted version. Loaded on demand.
//
// Invariants: text that the user has changed or sent meanwhile is never replaced; one undo restores the plain text.

import { endsInFence, parse } from "messenger-sdk/text";
import { focused } from "../../shared/dom.js";
import { markdownOf } from "./markdown.js";

export interface Paste {
  html: string;
  plain: string;
  /** The browser inserts nothing for an event that a script has dispatched. */
  isTrusted: boolean;
  /** The text and the selection of the field before the paste. */
  value: string;
  from: number;
  to: number;
}

/** Whether the text ends in a command, in code or in the address of a link. */
function endsInLiteral(text: string): boolean {
  const line = text.slice(text.lastIndexOf("\n") + 1);
  return text.startsWith("/") || endsInFence(text) || line.split(/`+/).length % 2 === 0 || line.endsWith("](");
}

/** Puts a list, a table or another block on separate lines. */
function separated(before: string, markdown: string, after: string): string {
  const blocks = parse(markdown);
  const start = blocks[0]?.t !== "inline" && /[^\n]/.test(before.slice(-1)) ? "\n" : "";
  const end = blocks.at(-1)?.t !== "inline" && !after.startsWith("\n") ? "\n" : "";
  return start + markdown + end;
}

/** Browsers change line breaks and non-breaking spaces when they paste. */
const normalized = (text: string): string => text.replace(/\r\n?/g, "\n").replaceAll("\u00a0", " ");

/** Only the deprecated `execCommand` keeps the undo history. It edits whichever field has the focus. */
function replace(field: HTMLTextAreaElement, from: number, to: number, text: string): void {
  const result = field.value.slice(0, from) + text + field.value.slice(to);
  const escaped = text.replaceAll("&", "&amp;").replaceAll("<", "&lt;");
  field.setSelectionRange(from, to);
  // Chromium's `insertText` makes a separate edit for each line, which takes seconds for a long table.
  if (focused() === field && !document.execCommand("insertHTML", false, escaped)) document.execCommand("insertText", false, text);
  if (field.value === result) return;
  field.setRangeText(result, 0, field.value.length);
  field.dispatchEvent(new Event("input", { bubbles: true }));
}

export async function formatPasted(field: HTMLTextAreaElement, { html, plain, isTrusted, value, from, to }: Paste): Promise<void> {
  // The browser inserts the text after the event's microtasks.
  await new Promise((resolve) => setTimeout(resolve));
  const before = value.slice(0, from);
  const expected = normalized(before + (isTrusted && plain !== "" ? plain : value.slice(from, to)));
  if (!field.isConnected || !normalized(field.value).startsWith(expected)) return;
  const isLiteral = endsInLiteral(before);
  const markdown = markdownOf(html, plain, isLiteral);
  if (markdown === null) return;
  const end = expected.length;
  const text = isLiteral ? markdown : separated(before, markdown, field.value.slice(end));
  const { selectionEnd: caret } = field;
  replace(field, from, end, text);
  const moved = caret < from ? caret : from + text.length + Math.max(0, caret - end);
  field.setSelectionRange(moved, moved);
}
