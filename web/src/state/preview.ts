// What lists, quotes and notifications say of a message, in one line.

import { t } from "../i18n";
import { isSaid, type Message } from "messenger-sdk/chat";
import { named, said } from "../text/brief";

/** The same with its files by kind, for those who don't see them. */
export function spoken(message: Message): string {
  const files = isSaid(message) && message.text !== "" ? named(message.files, t()) : "";
  return files === "" ? preview(message) : `${files}, ${preview(message)}`;
}

export function preview(message: Message): string {
  const { content } = message;
  switch (content) {
    case "deleted":
    case "expired":
    case "absent":
    case "unreadable":
      return t()[content];
    default:
      return said(message, t());
  }
}
