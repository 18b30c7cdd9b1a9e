/** What a device displays, in a form that two devices of one user must agree on. */
import { isSaid, joinedLate, type Message, type Thread } from "../../src/chat/index.js";
import { isSignedGroup } from "../../src/messages/kinds.js";
import type { Device } from "./device.js";

const byKey = <T>(entries: Iterable<readonly [string, T]>): Record<string, T> => Object.fromEntries(entries);

/** A device keeps the threads that its user has left, with their messages. They must not draw attention. */
export const listed = ({ chat }: Device): Thread[] =>
  [...chat.threads.peek().values()].filter(({ left, hidden, state }) => !left && !hidden && state !== "declined");

function rowOf(thread: Thread, user: string): object {
  const { title, about, unread, mentioned = false, markedUnread = false, archived, favourite, mutedUntil, level, state, rules } = thread;
  // A channel lists only this user and some admins.
  const members = thread.members.filter(({ id, admin }) => !thread.channel || admin || id === user);
  const replies = Object.entries(thread.followed ?? {}).filter(([, { unread }]) => unread > 0);
  return {
    ...{ title, about, unread, mentioned, markedUnread, archived, favourite, mutedUntil, level, state, rules, channel: thread.channel },
    members: byKey(members.map(({ id, admin }) => [id, admin])),
    replies: byKey(replies.map(([root, { unread, mentions }]) => [root, { unread, mentions }])),
  };
}

/**
 * The conversation list. A new device cannot know the position of an encrypted thread, or of one that has an unsent message on one of the
 * user's `devices`.
 */
export function listOf(device: Device, devices: readonly Device[]): object {
  const { unreadTotal, blocks, conversations } = device.chat;
  const hasUnsent = (id: string): boolean => devices.some(({ chat }) => chat.threads.peek().get(id)?.last?.outgoing);
  const order = conversations
    .peek()
    .filter(({ id, readable, left }) => readable && !left && !hasUnsent(id))
    .map(({ id }) => id);
  const threads = byKey(listed(device).map((thread) => [thread.id, rowOf(thread, device.user)]));
  return { threads, order, unreadTotal: unreadTotal.peek(), blocks: [...blocks.peek()].sort() };
}

const reactionsOf = (reactions: readonly { emoji: string; by: readonly string[] }[]): string[] =>
  reactions.flatMap(({ emoji, by }) => by.map((user) => `${emoji} ${user}`)).sort();

/** A user who is added to a signed group receives keys only once the other members have verified the addition. */
const mayLackKeys = (thread: Thread, user: string): boolean => isSignedGroup(thread.id) && joinedLate(thread, user);

/** A device without the keys of an encrypted message knows everything about it except its text. */
function entryOf(message: Message, isReadable: boolean, mayLackKey = false): object | string {
  const { content, sender, rootId, text, edited, reactions, poll } = message;
  if (content === "deleted" || content === "expired") return "deleted";
  const common = { sender, rootId, isEdited: edited !== null, reactions: reactionsOf(reactions) };
  if (mayLackKey) return { ...common, rootId: undefined };
  if (!isReadable) return { ...common, isReadable: isSaid(message) };
  return { ...common, text, files: message.files.length, votes: poll?.options.map(({ votes }) => votes), isClosed: poll?.closed };
}

function conversationOf(device: Device, thread: Thread): object {
  const { id, readable = false, pins, last } = thread;
  const { messages, ready } = device.open(id);
  const shown = messages.filter(({ hidden, outgoing }) => !hidden && outgoing === null);
  const newest = shown.findLast(({ rootId }) => rootId === undefined);
  // A reply or an unsent message can take the place of the preview.
  const isReplaced = last !== null && (last.rootId !== undefined || last.outgoing !== null);
  const previewOf = (message: Message | null | undefined): string => JSON.stringify(message ? [message.id, entryOf(message, true)] : null);
  return {
    ready,
    messages: byKey(shown.map((message) => [message.id, entryOf(message, readable, mayLackKeys(thread, device.user))])),
    pins: [...pins].sort(),
    preview: isReplaced || previewOf(last) === previewOf(newest) ? "the newest message" : previewOf(last),
  };
}

/** Opens every conversation, and returns what it displays. */
export function conversationsOf(device: Device): object {
  return byKey(listed(device).map((thread) => [thread.id, conversationOf(device, thread)]));
}

/** The same for a new device. It has no keys, so it requests the encrypted conversations from the API. */
export async function expectedConversations(fresh: Device): Promise<object> {
  const encrypted = async (thread: Thread): Promise<object> => {
    const path = { thread_id: thread.id };
    const { messages } = await fresh.chat.api.get("/v1/threads/{thread_id}/messages", { path, query: { page_size: 100 } });
    const { pins } = await fresh.chat.api.get("/v1/threads/{thread_id}/pins", { path });
    const entries = messages
      .filter(({ envelope_type }) => envelope_type !== "control")
      .map(({ id, deleted, sender_id: sender, root_id: rootId, edited_at, reactions }) => {
        const withKey = !mayLackKeys(thread, fresh.user) && { rootId, isReadable: true };
        const entry = { sender, isEdited: edited_at !== null, reactions: reactionsOf(reactions), ...withKey };
        return [id, deleted ? "deleted" : entry] as const;
      });
    return { ready: true, messages: byKey(entries), pins: pins.map(({ message_id }) => message_id).sort(), preview: "the newest message" };
  };
  const opened = listed(fresh).map(async (thread) => {
    const { id, readable } = thread;
    if (!readable) return [id, await encrypted(thread)] as const;
    fresh.open(id);
    await Promise.all([fresh.chat.timeline(id).loadOlder(), fresh.chat.call("members", { thread: id })]);
    // The stores receive the pins only with the next batch of changes.
    const { pins } = (await fresh.chat.call("snapshot", {})).threads.find((other) => other.id === id) ?? thread;
    return [id, conversationOf(fresh, { ...(fresh.chat.threads.peek().get(id) ?? thread), pins })] as const;
  });
  return byKey(await Promise.all(opened));
}

/** The warnings about keys and devices. They depend on what the device has seen, so only a reload of the same device can be compared. */
export function warningsOf({ chat }: Device): object {
  return {
    keys: chat.keyNews
      .peek()
      .map(({ kind, user, device }) => `${kind} ${user} ${device}`)
      .sort(),
    unverified: chat.unverified
      .peek()
      .map(({ device }) => device)
      .sort(),
  };
}
