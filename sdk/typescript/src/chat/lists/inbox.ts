// The inbox: mentions of the user, replies in followed reply threads, and reactions to the user's messages.

import { isShownReaction } from "../../text/reactions.js";
import type { Chat } from "../chat.js";
import { isMentioned, isWrittenBy, type Message, type Millis, type Thread } from "../model.js";
import { listStore, withMessages, type ListStore } from "./list.js";

const PAGE = 50;

export type InboxKind = "mention" | "reply" | "reaction";

export interface InboxItem {
  id: string;
  kind: InboxKind;
  message: Message;
  /** The user who wrote the message or added the reaction. */
  by: string;
  emoji: string | undefined;
  at: Millis;
  unread: boolean;
}

export interface InboxFilter {
  kind?: InboxKind | undefined;
  /** Lists only unread items. */
  unread?: boolean | undefined;
}

/** This device's read markers can be ahead of the server's response. */
function isRead({ kind, message: { id, rootId } }: InboxItem, thread: Thread | undefined): boolean {
  const followed = thread?.followed?.[rootId ?? ""];
  // A mention under a root that the user does not follow is also read with its conversation.
  return kind !== "reaction" && id <= (followed?.read ?? (kind === "mention" ? thread?.read : undefined) ?? "");
}

/** Creates a store of the inbox, newest item first. */
export function inboxStore(chat: Chat, filter: InboxFilter = {}): ListStore<InboxItem> {
  return selectedInbox(chat, filter, () => true);
}

/** Like {@link inboxStore}, but with only the items that `selects` accepts. */
export function selectedInbox(chat: Chat, { kind, unread }: InboxFilter, selects: (item: InboxItem) => boolean): ListStore<InboxItem> {
  return listStore<InboxItem>(chat, {
    what: "inbox",
    async page(position) {
      const query = { page_size: PAGE, ...(kind && { kind }), ...(unread && { unread }), ...position };
      const page = await chat.api.get("/v1/inbox", { query });
      // The server accepts any short text as a reaction, even in an encrypted thread.
      const rows = page.items.filter(({ emoji }) => emoji === undefined || isShownReaction(emoji));
      const items = (await withMessages(chat, rows)).map(([{ id, kind, by, emoji, at, unread }, message]): InboxItem => ({
        id,
        kind,
        message,
        by,
        emoji,
        at: Date.parse(at),
        unread,
      }));
      if (items.length > 0) await chat.call("wantPeople", { users: items.map(({ by }) => by) });
      return { items: items.filter(selects), cursor: page.next_cursor, partial: page.partial };
    },
    keyOf: ({ id }) => id,
    messagesOf: ({ message }) => [message],
    adds(message) {
      const me = chat.me.peek()?.id;
      if (isWrittenBy(message, me)) return message.reactions.length > 0;
      return isMentioned(message, me) || chat.threads.peek().get(message.thread)?.followed?.[message.rootId ?? ""] !== undefined;
    },
    // Seeing a reaction or a reply on another device is not replayed, and reading items there makes the next page's move up.
    isReplayed: ({ items, cursor, partial }) =>
      !partial && cursor === null && !items.some((it) => it.unread && (it.kind === "reaction" || it.message.rootId)),
    current: (items) =>
      items
        .map((item) => (item.unread && isRead(item, chat.threads.value.get(item.message.thread)) ? { ...item, unread: false } : item))
        .filter((item) => item.unread || !unread),
  });
}

/** Marks all reactions as seen. Mentions and replies become read together with their conversation or reply thread. */
export async function markInboxSeen(chat: Chat): Promise<void> {
  await chat.api.post("/v1/inbox/seen");
}
