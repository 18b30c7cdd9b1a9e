// The type of a file: by its first bytes, then by what the system says, then by its ending. Many systems know no type for phones' photos and films. Pure.

import type { Attachment } from "messenger-sdk/chat";
import { kindOf } from "../text/files.js";

/** Bytes that are looked at. */
const HEAD = 16;

/** What files begin with, without the lengths that RIFF and boxes have there. */
const SIGNS: readonly (readonly [type: string, ...signs: string[]])[] = [
  ["image/jpeg", "\xff\xd8\xff"],
  ["image/png", "\x89PNG"],
  ["image/gif", "GIF87a", "GIF89a"],
  ["image/webp", "RIFFWEBP"],
  // Raw photos of many cameras, too.
  ["image/tiff", "II*\0", "MM\0*", "IIRO\b\0", "IIRS\b\0", "IIU\0"],
  ["image/x-fuji-raf", "FUJIFILMCCD-RAW"],
  ["image/jxl", "\xff\x0a", "JXL "],
  ["image/avif", "ftypavif", "ftypavis"],
  ["image/heic", "ftyphe", "ftypmif1", "ftypmsf1"],
  ["image/x-canon-cr3", "ftypcrx "],
  ["audio/mp4", "ftypM4A ", "ftypM4B "],
  ["video/quicktime", "ftypqt  "],
  ["video/mp4", "ftyp"],
  ["video/webm", "\x1a\x45\xdf\xa3"],
  ["video/x-msvideo", "RIFFAVI "],
  ["audio/wav", "RIFFWAVE"],
  ["audio/ogg", "OggS\0"],
  ["audio/flac", "fLaC\0"],
  ["audio/mpeg", "ID3\x02", "ID3\x03", "ID3\x04"],
];
/** Pictures of a form that no other type shares. */
const CERTAIN = new Set(["image/jpeg", "image/png", "image/gif", "image/webp"]);
const ENDINGS: Record<string, string> = {
  heic: "image/heic",
  heif: "image/heic",
  mov: "video/quicktime",
  qt: "video/quicktime",
  mts: "video/mp2t",
  m2ts: "video/mp2t",
};

/** Whether a browser may find a picture in it. Phones have some that only few can show. */
export function isPicture(type: string): boolean {
  return type.startsWith("image/") && !type.startsWith("image/svg");
}

/** Films and sound, which share their forms. */
export function isPlayed(type: string): boolean {
  return /^(?:video|audio)\//.test(type);
}

export function typeBy(head: Uint8Array, { name, type }: Pick<File, "name" | "type">): string {
  const letters = String.fromCharCode(...head);
  const start = letters.startsWith("RIFF") ? `RIFF${letters.slice(8)}` : letters.startsWith("\0") ? letters.slice(4) : letters;
  const said = type || (ENDINGS[/\.(\w+)$/.exec(name)?.[1]?.toLowerCase() ?? ""] ?? "application/octet-stream");
  const found = SIGNS.find(([, ...signs]) => signs.some((sign) => start.startsWith(sign)))?.[0];
  if (found === undefined) return said;
  // The system may know more, as which camera's raw photo it is, or that a film has sound alone.
  const isAlike = isPlayed(found) ? isPlayed(said) : isPicture(said) && !CERTAIN.has(said);
  return isAlike && !CERTAIN.has(found) ? said : found;
}

/** The file with its type. Fails if it can't be read. */
export async function typed(file: File): Promise<File> {
  const type = typeBy(new Uint8Array(await file.slice(0, HEAD).arrayBuffer()), file);
  return type === file.type ? file : new File([file], file.name, { type, lastModified: file.lastModified });
}

/** Browsers play what phones film under the name of the standard. */
export function playable(file: Pick<Attachment, "type" | "voice">): string {
  if (kindOf(file) === "file") return "application/octet-stream";
  return file.type === "video/quicktime" ? "video/mp4" : file.type;
}
