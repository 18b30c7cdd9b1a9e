// Saves files under the names that they came with.

import { failureOf, type Attachment, type Message } from "messenger-sdk/chat";
import { printable } from "messenger-sdk/text";
import { isClosed, type Ui } from "../shared/context.js";
import { saveFile } from "../shared/save-file.js";
import { kindOf } from "../text/files.js";
import { loadFile } from "./blobs.js";
import { fileSentence } from "./format.js";

const ENDINGS: Record<string, string> = { "image/jpeg": ".jpg", "video/quicktime": ".mov", "audio/mpeg": ".mp3", "audio/mp4": ".m4a" };

/** What to call a file: its name, or what it is. */
export function fileName(ui: Ui, file: Attachment): string {
  const { t } = ui;
  const name = printable(file.name ?? "").trim();
  if (name !== "") return name;
  const kind = kindOf(file);
  const label = { photo: t.photos(1), video: t.video, voice: t.voiceMessage, sound: t.files(1), file: t.files(1) }[kind];
  const [essence = ""] = file.type.split(";", 1);
  return label + (kind === "file" ? "" : (ENDINGS[essence] ?? `.${essence.split("/")[1] ?? ""}`));
}

export async function save(ui: Ui, message: Message, file: Attachment): Promise<void> {
  const { chat, explain, notify } = ui;
  try {
    const blob = await loadFile(chat, message, file, false);
    // Under this type no browser shows it instead.
    saveFile(blob.slice(0, blob.size, "application/octet-stream"), fileName(ui, file));
  } catch (error) {
    if (!isClosed(error)) notify(fileSentence(ui, failureOf(error).code) ?? explain(error));
  }
}

export async function saveAll(ui: Ui, message: Message): Promise<void> {
  for (const file of message.files) await save(ui, message, file);
}
