// The timeline of a conversation together with those of the groups that it continues.
//
// Invariant: the result has no holes, so it starts no earlier than any timeline that has older messages to load.

import { computed } from "@preact/signals-core";
import type { Chat } from "../chat.js";
import type { Thread } from "../model.js";
import type { TimelineStore } from "./store.js";
import type { Timeline } from "./timeline.js";

/** Returns the id of a thread, followed by those of the groups that it continues and whose messages the user can read. */
export function lineageOf(threads: ReadonlyMap<string, Thread>, id: string): string[] {
  const ids = new Set([id]);
  for (const later of ids) {
    const earlier = threads.get(threads.get(later)?.continues ?? "");
    if (earlier && (!earlier.left || earlier.last)) ids.add(earlier.id);
  }
  return [...ids];
}

const startOf = ({ messages, more }: Timeline): string => (more ? (messages[0]?.id ?? "") : "");
const commonStart = (parts: readonly Timeline[]): string => parts.map(startOf).reduce((a, b) => (a > b ? a : b));

/** Clients of earlier releases can still write to an old group, so the messages are interleaved by their ids, which grow with time. */
function merged(parts: readonly Timeline[]): Timeline {
  const [own] = parts;
  if (own && !own.ready && !own.error) return own;
  const start = commonStart(parts);
  const messages = parts.flatMap((part) => part.messages.filter(({ id }) => id >= start));
  return {
    messages: messages.sort((a, b) => (a.id < b.id ? -1 : 1)),
    more: parts.some(({ more }) => more),
    ready: parts.every(({ ready, error }, index) => ready || (index > 0 && error)),
    error: parts.find(({ error }) => error)?.error,
  };
}

/** Creates a store like `Chat.timeline` that includes the earlier groups. Use each message's own `thread` in actions. */
export function historyStore(chat: Chat, thread: string): TimelineStore {
  const ids = computed(() => lineageOf(chat.threads.value, thread).join());
  const stores = computed(() => ids.value.split(",").map((id) => chat.timeline(id)));
  const store = computed(() => (ids.value === thread ? chat.timeline(thread).value : merged(stores.value.map(({ value }) => value))));
  const loadOlder = async (downTo?: string): Promise<void> => {
    const start = commonStart(stores.peek().map((part) => part.peek()));
    const limiting = stores.peek().filter((part) => downTo ?? ["", start].includes(startOf(part.peek())));
    await Promise.all(limiting.map((part) => part.loadOlder(downTo)));
  };
  return Object.assign(store, { loadOlder });
}
