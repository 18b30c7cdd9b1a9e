// The server's custom emoji. Loaded on demand.
//
// Owns: their list, and the images that were displayed.
// Must not know: where an emoji is displayed.
// Invariant: only listed emoji are requested, so a message cannot cause a request to an address of its choice.

import { signal } from "@preact/signals";
import { Turns } from "messenger-sdk/chat";
import { api, rest } from "./api";

/** An unknown name reloads the list no more often than this. */
const RELOAD_MS = 30_000;

/** The path of each image, by the emoji's text, such as `:party:`. */
export const customEmoji = signal<ReadonlyMap<string, string>>(new Map());
/** Object URLs by path. A replaced image has a new path. */
const images = new Map<string, Promise<string>>();
/** Browsers have six connections to a server, and other requests need some. */
const turns = new Turns(3);
let loadedAt = -Infinity;

/** Reloads the list unless it is younger than `maxAge` milliseconds. After a failure, names stay plain text. */
export function loadCustomEmoji(maxAge = RELOAD_MS): void {
  if (Date.now() - loadedAt < maxAge) return;
  loadedAt = Date.now();
  rest<{ emoji: { name: string; url: string }[] }>("GET", "/v1/emoji").then(
    ({ emoji }) => (customEmoji.value = new Map(emoji.map(({ name, url }) => [`:${name}:`, url]))),
    () => undefined,
  );
}

export function imageAt(path: string): Promise<string> {
  let image = images.get(path);
  if (image === undefined) {
    image = turns.take(async () => {
      const { file } = await api.answer({ method: "GET", path, isFile: true });
      if (file === undefined) throw new Error("the emoji could not be downloaded");
      // A browser detects the image format itself, and never runs a file of this type.
      return URL.createObjectURL(file.slice(0, file.size, "image/png"));
    });
    images.set(path, image);
    image.catch(() => images.delete(path));
  }
  return image;
}
