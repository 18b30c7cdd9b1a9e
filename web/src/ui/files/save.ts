// Saves files under the names that they came with.

import { failureOf, type Attachment, type Message } from "messenger-sdk/chat";
import { t } from "../../i18n";
import { fileSentence } from "../../i18n/files";
import { explain, say } from "../../state/store";
import { kindOf } from "../../text/files";
import { printable } from "messenger-sdk/text";
import { saveFile } from "../shared/save-file";
import { load } from "./blobs";

const ENDINGS: Record<string, string> = { "image/jpeg": ".jpg", "video/quicktime": ".mov", "audio/mpeg": ".mp3", "audio/mp4": ".m4a" };

/** What to call a file: its name, or what it is. */
export function nameOf(file: Attachment): string {
  const name = printable(file.name ?? "").trim();
  if (name !== "") return name;
  const kind = kindOf(file);
  const label = { photo: t().photos(1), video: t().video, voice: t().voiceMessage, sound: t().files(1), file: t().files(1) }[kind];
  const [essence = ""] = file.type.split(";", 1);
  return label + (kind === "file" ? "" : (ENDINGS[essence] ?? `.${essence.split("/")[1] ?? ""}`));
}

export async function save(message: Message, file: Attachment): Promise<void> {
  try {
    const blob = await load(message, file, false);
    // Under this type no browser shows it instead.
    saveFile(blob.slice(0, blob.size, "application/octet-stream"), nameOf(file));
  } catch (error) {
    say(fileSentence(failureOf(error).code) ?? explain(error));
  }
}

export async function saveAll(message: Message): Promise<void> {
  for (const file of message.files) await save(message, file);
}
