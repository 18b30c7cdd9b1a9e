// The timeline of a conversation together with those of the groups that it continues.
//
// Invariant: the result has no holes, so it starts no earlier than any timeline that has older messages to load.

import { computed } from "@preact/signals-core";
import type { Chat } from "../chat.js";
import type { Message, Thread } from "../model.js";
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

/** An old group's admin can reopen it, and earlier releases did not close it. Its later messages count only from current members. */
function isPartOf(threads: ReadonlyMap<string, Thread>, lineage: readonly string[], { thread, sender, at }: Message): boolean {
  const continuedAt = threads.get(lineage[lineage.indexOf(thread) - 1] ?? "")?.created ?? Infinity;
  return at <= continuedAt || threads.get(lineage[0] ?? "")?.members.some(({ id }) => id === sender) === true;
}

/** The messages are interleaved by their ids, which grow with time. */
function merged(parts: readonly Timeline[], isShown: (message: Message) => boolean): Timeline {
  const [own] = parts;
  if (own && !own.ready && !own.error) return own;
  const start = commonStart(parts);
  const messages = parts.flatMap((part) => part.messages.filter((message) => message.id >= start && isShown(message)));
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
  const store = computed(() => {
    if (ids.value === thread) return chat.timeline(thread).value;
    const lineage = ids.value.split(",");
    return merged(
      stores.value.map(({ value }) => value),
      (message) => isPartOf(chat.threads.value, lineage, message),
    );
  });
  const loadOlder = async (downTo?: string): Promise<void> => {
    const start = commonStart(stores.peek().map((part) => part.peek()));
    const limiting = stores.peek().filter((part) => downTo ?? ["", start].includes(startOf(part.peek())));
    await Promise.all(limiting.map((part) => part.loadOlder(downTo)));
  };
  return Object.assign(store, { loadOlder });
}
