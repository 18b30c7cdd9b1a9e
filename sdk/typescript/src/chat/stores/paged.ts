// Lists of messages that can reach beyond a conversation's loaded timeline: a reply thread, and the messages with files.

import { computed, effect, signal } from "@preact/signals-core";
import type { Chat } from "../chat.js";
import { failureOf } from "../failure.js";
import type { Change, Message } from "../model.js";
import type { Result } from "../tabs/calls.js";
import type { TimelineStore } from "./store.js";
import { EMPTY, withChanges, type Timeline } from "./timeline.js";

const merged = (messages: readonly Message[], changed: readonly Message[]): readonly Message[] =>
  withChanges({ messages, more: false, ready: true }, changed).messages;

/** `belongs` selects the new messages to add. The first page is loaded once `isNeeded` returns true. */
function paged(
  chat: Chat,
  page: (cursor: string | null) => Promise<Result<"replies">>,
  belongs: (message: Message) => boolean,
  isNeeded: () => boolean,
): TimelineStore {
  let cursor: string | null = null;
  let loading: Promise<void> | undefined;
  let stops: (() => void)[] = [];

  const load = async (): Promise<void> => {
    if (!store.peek().more) return;
    store.value = { ...store.peek(), error: undefined };
    try {
      const requested = cursor;
      const loaded = await page(requested);
      if (requested !== cursor) return;
      cursor = loaded.cursor;
      // A change that arrived during the request is newer than the page.
      store.value = { messages: merged(loaded.messages, store.peek().messages), more: cursor !== null, ready: true };
    } catch (error) {
      store.value = { ...store.peek(), error: failureOf(error) };
    }
  };
  const loadOlder = (): Promise<void> => (loading ??= load().finally(() => (loading = undefined)));

  const take = (changed: readonly Message[]): void => {
    const { messages } = store.peek();
    const taken = changed.filter(
      (message) => message.outgoing === null && (belongs(message) || messages.some(({ id }) => id === message.id)),
    );
    if (taken.length > 0) store.value = { ...store.peek(), messages: merged(messages, taken) };
  };
  const reset = (): void => {
    cursor = null;
    store.value = EMPTY;
  };
  const start = (): void => {
    if (!chat.ready.value) {
      // The chat may be opened for another user next.
      reset();
    } else if (isNeeded() && chat.connection.value) {
      // Reading the connection repeats a failed attempt after a reconnect.
      queueMicrotask(() => void (store.peek().ready || loadOlder()));
    }
  };
  const reload = (changes: readonly Change[]): void => {
    if (!changes.some(({ t }) => t === "restored")) return;
    reset();
    start();
  };
  const store = signal<Timeline>(EMPTY, {
    watched: () => (stops = [chat.onMessages(take), chat.onChanges(reload), effect(start), reset]),
    unwatched: () => stops.forEach((stop) => stop()),
  });
  return Object.assign(store, { loadOlder });
}

/** Creates a store of a thread's messages that have files. */
export function mediaStore(chat: Chat, thread: string): TimelineStore {
  const belongs = (message: Message): boolean => message.thread === thread && message.files.length > 0;
  return paged(
    chat,
    (cursor) => chat.call("media", { thread, cursor }),
    belongs,
    () => true,
  );
}

/** Creates a store of the replies under a root message, including unsent ones. */
export function repliesStore(chat: Chat, thread: string, root: string): TimelineStore {
  const timeline = chat.timeline(thread);
  const isReply = (message: Message): boolean => message.thread === thread && message.rootId === root;
  // A timeline has no holes, so it has all replies of the roots that it has.
  const isPartial = computed(() => timeline.value.ready && timeline.value.more && root < (timeline.value.messages[0]?.id ?? ""));
  const older = paged(
    chat,
    (cursor) => chat.call("replies", { thread, root, cursor }),
    isReply,
    () => isPartial.value,
  );
  const store = computed((): Timeline => {
    const messages = merged(older.value.messages, timeline.value.messages.filter(isReply)).filter(isReply);
    return isPartial.value ? { ...older.value, messages } : { ...timeline.value, messages, more: !timeline.value.ready };
  });
  return Object.assign(store, { loadOlder: () => (timeline.peek().ready ? older : timeline).loadOlder() });
}
