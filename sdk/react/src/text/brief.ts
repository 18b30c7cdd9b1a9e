// What messages and groups are called in one line, in the language that is given. Pure.

import type { Message, Thread } from "messenger-sdk/chat";
import { printable, summary } from "messenger-sdk/text";
import type { en } from "../strings/generated/brief.js";
import { kindOf } from "./files.js";

type Brief = typeof en;

/** Members that name a group without a title. */
const NAMED = 4;

/** The text of a message, or what its files are. */
export function said({ text, files }: Pick<Message, "text" | "files">, strings: Brief): string {
  return summary(text) || named(files, strings);
}

export function named(files: Message["files"], strings: Brief): string {
  const [first] = files;
  if (first === undefined) return "";
  const kind = kindOf(first);
  const { length } = files;
  if (kind === "photo" && files.every((file) => kindOf(file) === kind)) return strings.photos(length);
  if (length > 1) return strings.files(length);
  if (kind === "voice") return strings.voiceMessage;
  return kind === "video" ? strings.video : printable(first.name ?? "").trim() || strings.files(1);
}

/** The name of a message's author. The name of a webhook is always labelled, so that it cannot pass for a person's. */
export function authorOf(
  { sender, system, webhook }: Pick<Message, "sender" | "system" | "webhook">,
  nameOf: (user: string) => string,
  strings: Brief,
): string {
  if (webhook) return webhook.name ? `${printable(webhook.name)} (${strings.webhook})` : strings.webhook;
  return system ? strings.system : nameOf(sender);
}

/** `user` is who reads it. */
export function groupTitle(
  { title, members }: Pick<Thread, "title" | "members">,
  user: string | undefined,
  nameOf: (user: string) => string,
  strings: Brief,
): string {
  if (title !== null && title.trim() !== "") return title;
  const others = members.filter((member) => member.id !== user).slice(0, NAMED);
  return others.map((member) => nameOf(member.id)).join(", ") || strings.newGroup;
}
