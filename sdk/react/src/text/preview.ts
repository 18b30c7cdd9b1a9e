// What lists, quotes and notifications say of a message, in one line.

import type { Message } from "messenger-sdk/chat";
import type { Ui } from "../shared/context.js";
import { said } from "./brief.js";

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
