// Saved messages, reminders and scheduled messages.
//
// Owns: their stores and requests.
// Must not know: when a reminder is due. The server decides that, and sets `firedAt`.
// Invariant: the text of a scheduled message is sent only for a thread that this device knows as readable.

import { mentionsOf, type ThreadPage } from "../../index.js";
import type { Chat } from "../chat.js";
import type { Message, Millis } from "../model.js";
import { listStore, withMessages, type ListStore } from "./list.js";

const SAVED_PAGE = 50;
/** All of the up to 200 reminders are loaded, because any of them may be due. */
const REMINDER_PAGES = 2;
const PAGE = 100;
/** The metadata key that marks the channel for notes. */
const NOTES = "messenger.reminders";

export interface SavedMessage {
  message: Message;
  savedAt: Millis;
}

export interface Reminder {
  id: string;
  message: Message;
  at: Millis;
  /** When it became due, or `null` until then. A due reminder stays until it is snoozed or ended. */
  firedAt: Millis | null;
}

export interface ScheduledMessage {
  id: string;
  thread: string;
  rootId: string | undefined;
  text: string;
  at: Millis;
  /** The error code if the server could not send it, otherwise `null`. */
  error: string | null;
}

/** Each action resolves after its store has been reloaded. */
export interface Later {
  /** Most recently saved first. */
  readonly saved: ListStore<SavedMessage>;
  /** Earliest first. */
  readonly reminders: ListStore<Reminder>;
  /** Earliest first. */
  readonly scheduled: ListStore<ScheduledMessage>;
  save(message: string, on: boolean): Promise<void>;
  remind(message: string, at: Millis): Promise<void>;
  /** Posts a note, unencrypted, in a private channel that has no other member, and sets a reminder for it. A new channel is named `title`. */
  remindOf(note: string, at: Millis, title: string): Promise<void>;
  snooze(reminder: string, at: Millis): Promise<void>;
  endReminder(reminder: string): Promise<void>;
  /** Schedules a message in a readable thread. */
  schedule(thread: string, text: string, at: Millis, rootId?: string): Promise<void>;
  /** Changes the text and the time. A message that failed is scheduled again. */
  reschedule(scheduled: Pick<ScheduledMessage, "id" | "thread"> & { text?: string }, text: string, at: Millis): Promise<void>;
  cancelScheduled(id: string): Promise<void>;
}

const iso = (at: Millis): string => new Date(at).toISOString();
const byTime = <T extends { at: Millis }>(items: readonly T[]): T[] => [...items].sort((a, b) => a.at - b.at);

function savedStore(chat: Chat): ListStore<SavedMessage> {
  let isEmpty = false;
  return listStore<SavedMessage>(chat, {
    what: "saved",
    // A listed message can change without a frame, for example in a channel that the user has not joined.
    isReplayed: () => isEmpty,
    async page(position) {
      const page = await chat.api.get("/v1/users/me/saved", {
        query: { page_size: SAVED_PAGE, ...position },
      });
      isEmpty = !position.cursor && page.saved.length === 0;
      const items = (await withMessages(chat, page.saved)).map(([{ saved_at }, message]) => ({ message, savedAt: Date.parse(saved_at) }));
      return { items, cursor: page.next_cursor, partial: false };
    },
    keyOf: ({ message }) => message.id,
    messagesOf: ({ message }) => [message],
  });
}

function remindersStore(chat: Chat): ListStore<Reminder> {
  let isEmpty = false;
  return listStore<Reminder>(chat, {
    what: "reminders",
    isReplayed: () => isEmpty,
    pages: REMINDER_PAGES,
    async page(position) {
      const page = await chat.api.get("/v1/users/me/reminders", { query: { page_size: PAGE, ...position } });
      isEmpty = !position.cursor && page.reminders.length === 0;
      const items = (await withMessages(chat, page.reminders)).map(([{ id, at, fired_at }, message]) => {
        return { id, message, at: Date.parse(at), firedAt: fired_at ? Date.parse(fired_at) : null };
      });
      return { items, cursor: page.next_cursor, partial: false };
    },
    keyOf: ({ id }) => id,
    messagesOf: ({ message }) => [message],
    current: byTime,
  });
}

function scheduledStore(chat: Chat): ListStore<ScheduledMessage> {
  // The server must not be able to present a text as the user's message in an encrypted thread.
  const isEncrypted = (id: string): boolean => chat.threads.value.has(id) && chat.threads.value.get(id)?.readable !== true;
  return listStore<ScheduledMessage>(chat, {
    what: "scheduled_messages",
    isReplayed: () => true,
    async page(position) {
      const page = await chat.api.get("/v1/users/me/scheduled-messages", { query: { page_size: PAGE, ...position } });
      const items = page.scheduled_messages.map(({ id, thread_id, root_id, content, send_at, state, error }) => {
        return {
          id,
          thread: thread_id,
          rootId: root_id ?? undefined,
          text: content,
          at: Date.parse(send_at),
          error: state === "failed" ? (error ?? "internal") : null,
        };
      });
      return { items, cursor: page.next_cursor, partial: false };
    },
    keyOf: ({ id }) => id,
    messagesOf: () => [],
    current: (items) => byTime(items.filter(({ thread }) => !isEncrypted(thread))),
  });
}

/** Returns the channel for the user's notes. Anyone can set metadata, so the creator and the audience are checked too. */
async function notesChannel(chat: Chat, title: string): Promise<string> {
  const query = { type: "CHANNEL", metadata_key: NOTES, metadata_value: "true", page_size: PAGE } as const;
  let cursor: string | null = null;
  do {
    const page: ThreadPage = await chat.api.get("/v1/threads", { query: { ...query, ...(cursor !== null && { cursor }) } });
    const own = page.threads.find(
      ({ created_by, member_count, channel }) =>
        created_by === chat.me.peek()?.id && member_count === 1 && channel?.visibility === "private" && !channel.archived,
    );
    if (own) return own.id;
    cursor = page.next_cursor;
  } while (cursor !== null);
  return (await chat.api.post("/v1/threads", { body: { type: "CHANNEL", visibility: "private", title, metadata: { [NOTES]: true } } })).id;
}

function create(chat: Chat): Later {
  const [saved, reminders, scheduled] = [savedStore(chat), remindersStore(chat), scheduledStore(chat)];
  // A failure may mean that the list is outdated, for example because the message has just been sent.
  const write = async (store: ListStore<unknown>, request: Promise<unknown>): Promise<void> =>
    void (await request.finally(() => store.reload()));
  const bodyOf = async (thread: string, text: string, at: Millis, before = "") => {
    const content = await chat.call("readableText", { thread, text });
    const { mentions = [], groupMentions, mentionAll = false } = mentionsOf(content);
    // A server without user groups does not know the field.
    const groups = (groupMentions ?? mentionsOf(before).groupMentions) && { group_mentions: groupMentions?.map(({ id }) => id) ?? [] };
    return { send_at: iso(at), content, mentions: [...mentions], mention_all: mentionAll, ...groups };
  };
  const remind: Later["remind"] = (message_id, at) =>
    write(reminders, chat.api.post("/v1/users/me/reminders", { body: { message_id, at: iso(at) } }));
  return {
    saved,
    reminders,
    scheduled,
    save(message_id, on) {
      const [route, options] = ["/v1/users/me/saved/{message_id}", { path: { message_id } }] as const;
      return write(saved, on ? chat.api.put(route, options) : chat.api.delete(route, options));
    },
    remind,
    async remindOf(note, at, title) {
      const thread = await notesChannel(chat, title);
      const body = { content: await chat.call("readableText", { thread, text: note }), client_seq: Date.now() * 1000 };
      const { id } = await chat.api.post("/v1/threads/{thread_id}/messages", { path: { thread_id: thread }, body });
      await remind(id, at);
    },
    snooze: (reminder_id, at) =>
      write(reminders, chat.api.patch("/v1/users/me/reminders/{reminder_id}", { path: { reminder_id }, body: { at: iso(at) } })),
    endReminder: (reminder_id) => write(reminders, chat.api.delete("/v1/users/me/reminders/{reminder_id}", { path: { reminder_id } })),
    async schedule(thread_id, text, at, root_id) {
      const body = { ...(await bodyOf(thread_id, text, at)), ...(root_id !== undefined && { root_id }) };
      await write(scheduled, chat.api.post("/v1/threads/{thread_id}/scheduled-messages", { path: { thread_id }, body }));
    },
    async reschedule({ id: scheduled_id, thread, text: before }, text, at) {
      const body = await bodyOf(thread, text, at, before);
      await write(scheduled, chat.api.patch("/v1/users/me/scheduled-messages/{scheduled_id}", { path: { scheduled_id }, body }));
    },
    cancelScheduled: (scheduled_id) =>
      write(scheduled, chat.api.delete("/v1/users/me/scheduled-messages/{scheduled_id}", { path: { scheduled_id } })),
  };
}

const created = new WeakMap<Chat, Later>();

/** Returns the stores and actions of a chat. All callers share them. */
export function laterOf(chat: Chat): Later {
  const later = created.get(chat) ?? create(chat);
  created.set(chat, later);
  return later;
}
