// The server's custom emoji. Loaded on demand.
//
// Owns: their list, and the images that were displayed.
// Must not know: where an emoji is displayed.
// Invariant: only listed emoji are requested, so a message cannot cause a request to an address of its choice.

import { signal } from "@preact/signals-core";
import { Turns, type Chat } from "messenger-sdk/chat";
import { perUser } from "../shared/local.js";

/** An unknown name reloads the list no more often than this. */
const RELOAD_MS = 30_000;

export const customEmojiOf = /* @__PURE__ */ perUser(
  () => ({
    /** The path of each image, by the emoji's text, such as `:party:`. */
    paths: signal<ReadonlyMap<string, string>>(new Map()),
    /** Object URLs by path. A replaced image has a new path. */
    images: new Map<string, Promise<string>>(),
    /** Browsers have six connections to a server, and other requests need some. */
    turns: new Turns(3),
    loadedAt: -Infinity,
    delayedLoad: undefined as ReturnType<typeof setTimeout> | undefined,
  }),
  ({ images, delayedLoad }) => {
    clearTimeout(delayedLoad);
    images.forEach(
      (image) =>
        void image.then(
          (url) => URL.revokeObjectURL(url),
          () => undefined,
        ),
    );
  },
);

/** Reloads the list as soon as it is `maxAge` milliseconds old. After a failure, names stay plain text until the next call. */
export function loadCustomEmoji(chat: Chat, maxAge = RELOAD_MS): void {
  const state = customEmojiOf(chat);
  clearTimeout(state.delayedLoad);
  const wait = state.loadedAt + maxAge - Date.now();
  if (maxAge > 0 && wait > 0) {
    state.delayedLoad = setTimeout(() => loadCustomEmoji(chat, 0), wait);
    return;
  }
  state.loadedAt = Date.now();
  chat.api.get("/v1/emoji").then(
    ({ emoji }) => (state.paths.value = new Map(emoji.map(({ name, url }) => [`:${name}:`, url]))),
    () => undefined,
  );
}

export function imageAt(chat: Chat, path: string): Promise<string> {
  const { images, turns } = customEmojiOf(chat);
  let image = images.get(path);
  if (image === undefined) {
    image = turns.take(async () => {
      const { file } = await chat.api.answer({ method: "GET", path, isFile: true });
      if (file === undefined) throw new Error("the emoji could not be downloaded");
      // A browser detects the image format itself, and never runs a file of this type.
      return URL.createObjectURL(file.slice(0, file.size, "image/png"));
    });
    images.set(path, image);
    image.catch(() => images.delete(path));
  }
  return image;
}
