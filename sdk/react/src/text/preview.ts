// What lists, quotes and notifications say of a message, in one line.

import { isSaid, type Message } from "messenger-sdk/chat";
import type { Ui } from "../shared/context.js";
import { named, said } from "./brief.js";

/** The same with its files by kind, for those who don't see them. */
export function spoken(ui: Ui, message: Message): string {
  const { t } = ui;
  const files = isSaid(message) && message.text !== "" ? named(message.files, t) : "";
  return files === "" ? preview(ui, message) : `${files}, ${preview(ui, message)}`;
}

export function preview(ui: Ui, message: Message): string {
  const { t } = ui;
  const { content } = message;
  switch (content) {
    case "deleted":
    case "expired":
    case "absent":
    case "unreadable":
      return t[content];
    default:
      return said(message, t) || (message.stream === "open" ? t.typing : "");
  }
}
