// Stores of per-user data that is kept on the server and reloaded when it changes.

import { signal } from "@preact/signals-core";
import type { Chat } from "../chat.js";
import { failureOf } from "../failure.js";
import type { Change, Collection } from "../model.js";
import type { CallError } from "../tabs/calls.js";
import { onChanged } from "./changes.js";
import type { Store } from "./store.js";

export interface Loaded<T> {
  /** The last data that was loaded. It is kept if a later request fails. */
  data?: T | undefined;
  /** Why the last request failed. */
  error?: CallError | undefined;
  /** The server does not have this feature, or has not activated it. */
  unsupported?: boolean;
}

export interface CollectionStore<T> extends Store<Loaded<T>> {
  /** Loads the data again, if the store has subscribers. It never rejects; a failure is reported in `error`. */
  reload(): Promise<void>;
  /** Replaces the data, for example with the response to a write. The response to an earlier request is then discarded. */
  set(data: T): void;
}

/**
 * Creates a store that loads its data while it has subscribers, and reloads it as described in {@link onChanged}. `onChanges` receives
 * the chat's changes during that time. `isReplayed` returns whether those changes, and those of `what`, include all that can outdate the
 * data while the device is offline, so that a reconnect alone needs no request.
 */
export function collectionStore<T>(
  chat: Chat,
  what: Collection | null,
  load: (before: T | undefined) => Promise<T>,
  onChanges: (changes: readonly Change[]) => void = () => undefined,
  isReplayed?: (data: T) => boolean,
): CollectionStore<T> {
  let stops: (() => void)[] = [];
  let version = 0;
  let running: Promise<void> | undefined;
  let queued: Promise<void> | undefined;

  const request = async (): Promise<void> => {
    if (!chat.ready.peek() || stops.length === 0) return;
    const requested = version;
    const next = await load(store.peek().data).then(
      (data): Loaded<T> => ({ data }),
      (cause: unknown): Loaded<T> => {
        const error = failureOf(cause);
        return { data: store.peek().data, error, unsupported: error.code === "not_found" || error.code === "not_activated" };
      },
    );
    if (requested === version) store.value = next;
    // The discarded response may have included a change from another device.
    else void reload();
  };
  // One request runs at a time, and all changes that arrive during it cause one more.
  const reload = (): Promise<void> => {
    if (!running) return (running = request().finally(() => (running = undefined)));
    return (queued ??= running.then(() => ((queued = undefined), reload())));
  };
  const replace = (next: Loaded<T>): void => {
    version++;
    store.value = next;
  };
  // Once the chat closes, it may be opened for another user.
  const follow = (isReady: boolean): void => (isReady ? queueMicrotask(() => void reload()) : replace({}));
  const isCurrent = (): boolean => {
    const { data, error } = store.peek();
    return !running && !error && data !== undefined && isReplayed?.(data) === true;
  };
  const store = signal<Loaded<T>>(
    {},
    {
      watched: () =>
        (stops = [
          onChanged(chat, what, () => void reload(), isCurrent),
          chat.onChanges(onChanges),
          chat.ready.subscribe(follow),
          () => replace({}),
        ]),
      unwatched: () => stops.splice(0).forEach((stop) => stop()),
    },
  );
  return Object.assign(store, { reload, set: (data: T) => replace({ data }) });
}
