/**
 * Owns: the marks in an encrypted text.
 * Must not know: how messages are stored or encrypted.
 * Invariants: the marks are invisible characters inside the encrypted text, so they are authenticated, backed up and resent with it, and
 * a client that does not know them displays the message unchanged. A message that is not a reply, is not forwarded and has no mentions
 * has no marks.
 */
import type { MessageExtras, QueueOptions } from "../encryption/types.js";
import { hasMentions, mentionsOf } from "./mentions.js";

/** The message that the encrypted `replyTo` names is this message's root. */
const REPLY = "\u2063";
const FORWARDED = "\u2064";
/** The mentions in the text count. In a slash command this mark is last, because bots expect the slash first. */
const MENTIONING = "\u2062";
const MARKS = /^[\u2062-\u2064]+/;
const LAST_MARKS = /(?<!\u2062)\u2062+$/;

/** Separates a text from its marks. */
function split(whole: string): { text: string; marks: string } {
  const first = MARKS.exec(whole)?.[0] ?? "";
  const rest = whole.slice(first.length);
  const last = rest.startsWith("/") ? (LAST_MARKS.exec(rest)?.[0] ?? "") : "";
  return { text: rest.slice(0, rest.length - last.length), marks: first + last };
}

/** Returns the text and the options to pass to `Encryption.queue`. A reply under a root cannot also quote a message. */
export function marked(given: string, { rootId, replyTo, forwarded, ignoresMentions, files }: QueueOptions & MessageExtras): { text: string; options: QueueOptions } {
  const answered = rootId ?? replyTo;
  const { text } = split(given);
  const mark = !forwarded && !ignoresMentions && hasMentions(text) ? MENTIONING : "";
  return {
    text: (rootId === undefined ? "" : REPLY) + (forwarded ? FORWARDED : "") + (text.startsWith("/") ? text + mark : mark + text),
    options: { ...(answered === undefined ? {} : { replyTo: answered }), ...(files?.length ? { files } : {}) },
  };
}

/** Converts a message from the encryption module: removes its marks, and sets the fields that they and its mentions stand for. */
export function unmarked<M extends { readonly text: string; readonly replyTo?: string }>(message: M): M & MessageExtras {
  const { text, marks } = split(message.text);
  const { replyTo, ...rest } = message;
  const placed = marks.includes(REPLY) && replyTo !== undefined ? { ...rest, rootId: replyTo } : message;
  const mentions = marks.includes(MENTIONING) ? mentionsOf(text) : hasMentions(text) ? { ignoresMentions: true } : {};
  return { ...placed, text, ...(marks.includes(FORWARDED) ? { forwarded: true } : mentions) } as M & MessageExtras;
}
