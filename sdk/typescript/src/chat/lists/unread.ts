// The unread messages of all conversations.

import { computed } from "@preact/signals-core";
import type { Chat } from "../chat.js";
import { failureOf } from "../failure.js";
import { isMuted, isWrittenBy, type Message } from "../model.js";
import type { Loaded } from "../stores/collection.js";
import { selectedInbox, type InboxItem } from "./inbox.js";
import { listStore, withMessages, type List, type ListStore } from "./list.js";

const PAGE = 20;
/** The server lists this many messages of a conversation, and a reply thread displays as many. */
const MESSAGES_MAX = 10;

export interface UnreadThread {
  thread: string;
  /** Set if the item is a reply thread of the conversation. */
  root?: string;
  count: number;
  /** The first unread messages, oldest first. */
  messages: readonly Message[];
  /** Whether further unread messages follow. */
  more: boolean;
}

/**
 * Creates a store of the conversations that have unread messages, except muted and archived ones. With `replies`, their reply threads
 * follow as separate items, if they have unread replies that the user follows or is mentioned in. An item leaves as soon as it is read.
 */
export function unreadStore(chat: Chat, { replies = false }: { replies?: boolean } = {}): ListStore<UnreadThread> {
  const conversations = conversationsStore(chat);
  if (!replies) return conversations;
  const inbox = selectedInbox(chat, { unread: true }, ({ kind, message }) => kind !== "reaction" && message.rootId !== undefined);
  const store = computed((): Loaded<List<UnreadThread>> => {
    const [first, second] = [conversations.value, inbox.value];
    const error = first.error ?? second.error;
    // One list alone must not look complete.
    if (!first.data || (!second.data && !error)) return { ...first, data: undefined, error };
    const { items = [], cursor = null, partial = true } = second.data ?? {};
    const all = [...first.data.items, ...byRoot(chat, items)];
    return { ...first, error, data: { items: all, cursor: first.data.cursor ?? cursor, partial: first.data.partial || partial } };
  });
  return Object.assign(store, {
    reload: async () => void (await Promise.all([conversations.reload(), inbox.reload()])),
    loadMore: () => (conversations.peek().data?.cursor ? conversations : inbox).loadMore(),
  });
}

/** Groups replies, which are listed newest first, into their reply threads. */
function byRoot(chat: Chat, items: readonly InboxItem[]): UnreadThread[] {
  const groups = new Map<string, Message[]>();
  for (const { message } of items) groups.set(message.rootId ?? "", [message, ...(groups.get(message.rootId ?? "") ?? [])]);
  return [...groups].flatMap(([root, replies]) => {
    const thread = chat.threads.value.get(replies[0]?.thread ?? "");
    if (!thread || thread.archived || isMuted(thread)) return [];
    const count = Math.max(replies.length, thread.followed?.[root]?.unread ?? 0);
    const messages = replies.slice(0, MESSAGES_MAX);
    return { thread: thread.id, root, count, messages, more: count > messages.length };
  });
}

function conversationsStore(chat: Chat): ListStore<UnreadThread> {
  return listStore<UnreadThread>(chat, {
    what: null,
    async page(position) {
      const page = await chat.api.get("/v1/unread/messages", { query: { page_size: PAGE, ...position } });
      const resolved = await withMessages(
        chat,
        page.threads.flatMap(({ messages }) => messages.map((message) => ({ message }))),
      );
      const items = page.threads.map(({ thread_id: thread, unread_count: count, has_more: more }) => {
        return { thread, count, more, messages: resolved.map(([, message]) => message).filter((message) => message.thread === thread) };
      });
      return { items, cursor: page.next_cursor, partial: page.partial };
    },
    keyOf: ({ thread }) => thread,
    messagesOf: ({ messages }) => messages,
    adds(message) {
      const { id, thread, rootId } = message;
      const known = chat.threads.peek().get(thread);
      // The server omits these threads, so their messages must not cause a request.
      if (known && (known.archived || isMuted(known))) return false;
      return rootId === undefined && !isWrittenBy(message, chat.me.peek()?.id) && id > (known?.read ?? "");
    },
    current: (items) =>
      items.flatMap((item) => {
        const { read = "", unread = 0, unreadPartial, markedUnread } = chat.threads.value.get(item.thread) ?? {};
        const messages = item.messages.filter(({ id }) => id > read);
        return messages.length > 0 || unread > 0 || unreadPartial || markedUnread ? { ...item, messages } : [];
      }),
  });
}

/** Marks an item of {@link unreadStore} as read, including the messages that it does not list. */
export async function markItemRead(chat: Chat, { thread, root }: Pick<UnreadThread, "thread" | "root">): Promise<void> {
  if (root !== undefined) {
    try {
      const { last_reply_id: last } = await chat.api.get("/v1/messages/{message_id}/reply-thread", { path: { message_id: root } });
      if (last) await chat.call("replyThread", { root, readUpTo: last });
      return;
    } catch (error) {
      // A mention under a root that the user cannot see is read with its conversation.
      if (failureOf(error).code !== "not_found") throw error;
    }
  }
  await chat.call("markUnread", { thread, on: false });
}

/** Marks all conversations as read, including those that a store has not loaded. With `replies`, it also marks their reply threads. */
export async function markAllRead(chat: Chat, { replies = false }: { replies?: boolean } = {}): Promise<void> {
  for (const thread of chat.conversations.peek().filter(({ state, left }) => state === "accepted" && !left)) {
    const { id, unread, unreadPartial, markedUnread, mentioned, followed = {} } = thread;
    if (unread > 0 || unreadPartial || markedUnread || mentioned) await markItemRead(chat, { thread: id });
    for (const [root, state] of replies ? Object.entries(followed) : []) {
      if (state.unread > 0 || state.unreadPartial) await markItemRead(chat, { thread: id, root });
    }
  }
}
