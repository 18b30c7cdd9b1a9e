// What kind of file a message has, and which one a picture's address means. Pure.

import type { Attachment } from "messenger-sdk/chat";

/** Only the first four are shown or played; `file` is anything else, which can be saved and no more. */
export type Kind = "photo" | "video" | "voice" | "sound" | "file";

/** Types that no browser runs, whatever is in them. */
const SAFE =
  /^(?:image\/(?:jpeg|png|gif|webp|avif)|video\/(?:mp4|webm|quicktime)|audio\/(?:mpeg|mp4|x-m4a|aac|ogg|opus|webm|wav|x-wav|flac))$/;

export function kindOf({ type, voice }: Pick<Attachment, "type" | "voice">): Kind {
  const essence = type.split(";", 1)[0]?.trim().toLowerCase() ?? "";
  if (!SAFE.test(essence)) return "file";
  if (essence.startsWith("image")) return "photo";
  if (essence.startsWith("video")) return "video";
  return voice ? "voice" : "sound";
}

const ASSET = /^\/v1\/assets\/(asset-\w+)$/;

/** The file that the address of a profile's picture means, if it is one that was uploaded to this server. */
export function assetAt(picture: string | null, origin: string): string | null {
  const path = picture?.startsWith(`${origin}/`) === true ? picture.slice(origin.length) : picture;
  return ASSET.exec(path ?? "")?.[1] ?? null;
}
