// Subscriptions to per-user data that is kept on the server. The conversation list needs these, but not the stores of `collection.ts`.

import type { Chat } from "../chat.js";
import { failureOf } from "../failure.js";
import type { Collection } from "../model.js";

/**
 * Calls `listener` when a collection changes on the server, and after each reconnect unless `isCurrent` returns true. Returns a function
 * that removes it.
 */
export function onChanged(chat: Chat, what: Collection | null, listener: () => void, isCurrent?: () => boolean): () => void {
  return chat.onChanges((changes) => {
    if (
      changes.some((it) => (it.t === "changed" && it.what === what) || (it.t === "connection" && it.state === "online" && !isCurrent?.()))
    )
      listener();
  });
}

/**
 * Calls `load` once the chat is online, whenever a collection may have changed, and after a reconnect if the last call has failed.
 * Returns a function that stops it.
 */
export function keepLoaded(chat: Chat, what: Exclude<Collection, "inbox">, load: () => Promise<unknown>): () => void {
  let isLoaded = false;
  const run = (): void =>
    void load().then(
      () => (isLoaded = true),
      (error: unknown) => (isLoaded = failureOf(error).code === "not_found"),
    );
  const stops = [
    // A tab that joins a connected one is online as soon as it is ready.
    chat.ready.subscribe((isReady) => isReady && chat.connection.peek() === "online" && run()),
    onChanged(chat, what, run, () => isLoaded),
  ];
  return () => stops.forEach((stop) => stop());
}
