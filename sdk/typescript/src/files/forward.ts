/** Prepares the files of a forwarded message for the thread that it is forwarded to. */
import type { MessageFile } from "../encryption/types.js";
import type { Files, FileToSend } from "./files.js";

/** Returns the file itself if its encryption suits the thread, and otherwise a downloaded copy to upload. */
export async function forwardedFile(files: Files, file: MessageFile, isEncrypted: boolean, signal: AbortSignal | undefined): Promise<MessageFile | FileToSend> {
  if ((file.key !== undefined) === isEncrypted) return file;
  const options = signal ? { signal } : {};
  const { name, type, width, height, durationMs, voice, preview } = file;
  const thumbnail = file.thumbnail && new Blob([await files.download(file.thumbnail, options)], { type: file.thumbnail.type });
  const given = Object.entries({ name, type, width, height, durationMs, voice, preview, thumbnail, waveform: samplesOf(file.waveform) });
  return { data: await files.download(file, options), ...Object.fromEntries(given.filter(([, value]) => value !== undefined)) };
}

function samplesOf(waveform: string | undefined): number[] | undefined {
  try {
    return waveform === undefined ? undefined : Array.from(atob(waveform), (char) => char.charCodeAt(0));
  } catch {
    // The sender chose the value, and the file is usable without it.
    return undefined;
  }
}
