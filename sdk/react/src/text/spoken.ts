// Describes a message for screen readers.

import { isSaid, type Message } from "messenger-sdk/chat";
import type { Ui } from "../shared/context.js";
import { named } from "./brief.js";
import { preview } from "./preview.js";

/** Returns the preview, preceded by the kinds of the message's files. */
export function spoken(ui: Ui, message: Message): string {
  const { t } = ui;
  const files = isSaid(message) && message.text !== "" ? named(message.files, t) : "";
  return files === "" ? preview(ui, message) : `${files}, ${preview(ui, message)}`;
}
