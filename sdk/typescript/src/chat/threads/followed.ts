// The reply threads that this user follows, and their unread counts.
//
// Owns: `Thread.followed`. `ListSync` decides when the server's counts are loaded, and replies are counted as they arrive.
// Must not know: the text of a reply.
// Invariant: counting a reply causes a request only on the devices of users who start following because of it.

import { isInaccessible } from "../../errors.js";
import type { MsgFrame, ReplyThread, ReplyThreadChange } from "../../generated/schema.js";
import type { Engine } from "../engine.js";
import type { Followed } from "../model.js";
import type { StoredThread } from "../storage/database.js";

const ROUTE = "/v1/messages/{message_id}/reply-thread";
/** Reply threads that one conversation remembers. */
const KEPT_MAX = 500;

export function setFollowed(engine: Engine, id: string, root: string, state: Followed | undefined): void {
  const thread = engine.threads.get(id);
  if (thread === undefined || JSON.stringify(thread.followed?.[root]) === JSON.stringify(state)) return;
  const entries = Object.entries(thread.followed ?? {}).filter(([other]) => other !== root);
  if (state !== undefined) entries.push([root, state]);
  engine.set({ ...thread, followed: Object.fromEntries(entries.sort(([, a], [, b]) => (a.last < b.last ? 1 : -1)).slice(0, KEPT_MAX)) });
}

/** Records a mention in the reply `id`, whose root the user does not follow. */
function withOrphan(thread: StoredThread, root: string, id: string): StoredThread {
  const { orphanMention = "", orphanSource, read } = thread;
  if (id <= orphanMention) return thread;
  return { ...thread, orphanMention: id, orphanSource: orphanMention <= read || orphanSource === root ? root : null };
}

/** Attributes `count` mentions to a root that is now known to be followed, and clears `orphanMention` if no others remain. */
function withAttributed(thread: StoredThread, root: string, count: number): StoredThread {
  const source = typeof thread.orphanSource === "number" ? Math.max(0, thread.orphanSource - count) : (thread.orphanSource ?? null);
  return { ...thread, orphanSource: source, ...((source === 0 || source === root) && { orphanMention: "" }) };
}

/** Reading a reply thread also reads its mentions of everyone, even if the user does not follow it. */
function takeUnfollowed(engine: Engine, { thread_id: id, root_id: root, last_read_id: read }: ReplyThread): void {
  const wasFollowed = engine.threads.get(id)?.followed?.[root] !== undefined;
  setFollowed(engine, id, root, undefined);
  const thread = engine.threads.get(id);
  const { orphanMention = "", orphanSource } = thread ?? {};
  const mayHaveRead = thread !== undefined && Boolean(read) && orphanMention > thread.read;
  if (mayHaveRead && orphanSource === root && orphanMention <= (read ?? "")) engine.set({ ...thread, orphanMention: "" });
  // Only the server knows whether mentions under other roots remain.
  else if (mayHaveRead) engine.lists.doubt(id).then(() => engine.lists.start(), () => undefined);
  if (wasFollowed || mayHaveRead) engine.push({ t: "changed", what: "inbox" });
}

/** Applies a response or a `reply_thread` frame. */
export function takeReplyThread(engine: Engine, wire: ReplyThread): void {
  const { thread_id: thread, root_id: root } = wire;
  const before = engine.threads.get(thread)?.followed?.[root];
  const read = wire.last_read_id ?? "";
  const last = wire.last_reply_id === undefined ? (before?.last ?? read) : (wire.last_reply_id ?? "");
  if (!wire.following) return takeUnfollowed(engine, wire);
  // A reply or a read marker overtook the response.
  if (before !== undefined && (before.last > last || before.read > read)) return;
  const added = wire.unread_mentions - (before?.mentions ?? 0);
  if (added > 0 && engine.threads.get(thread)?.orphanMention) engine.set(withAttributed(engine.thread(thread), root, added));
  setFollowed(engine, thread, root, { unread: wire.unread_count, mentions: wire.unread_mentions, read, last, ...(wire.unread_partial && { unreadPartial: true }) });
}

/** Requests a reply thread's state, after applying `change` if it is given. */
export async function syncReplyThread(engine: Engine, root: string, change?: ReplyThreadChange): Promise<void> {
  const wasFollowed = [...engine.threads.values()].some(({ followed }) => followed?.[root] !== undefined);
  const path = { message_id: root };
  const wire = await (change ? engine.api.patch(ROUTE, { path, body: change }) : engine.api.get(ROUTE, { path }));
  // The user may have started to follow since the server responded.
  if (!wire.following && !wasFollowed && change === undefined) return;
  takeReplyThread(engine, wire);
  await engine.save();
}

/** Counts the reply of a `msg` frame, by the server's rules for following. */
export async function countReply(engine: Engine, { id, thread_id: thread, root_id: root, sender_id: sender, ...frame }: MsgFrame): Promise<void> {
  if (!root || frame.deleted) return;
  const { user } = engine;
  const isNamed = frame.mentions?.includes(user) === true || frame.group_mentions?.some((group) => engine.groups.has(group)) === true;
  const isOwnRoot = async (): Promise<boolean> => {
    const kept = await engine.contents.message(thread, root);
    return kept?.senderId === user && !kept.system && !kept.webhook;
  };
  const isOwn = sender === user && frame.content_type !== "system";
  const starts = isOwn || isNamed || (frame.reply_number === 1 && (!engine.thread(thread).group || (await isOwnRoot())));
  const before = engine.thread(thread).followed?.[root];
  if (!before && !starts && frame.mention_all) engine.set(withOrphan(engine.thread(thread), root, id));
  if (before === undefined ? !starts : id <= before.last) return;
  const { unread = 0, mentions = 0, read = "" } = before ?? {};
  const isRead = isOwn || id <= read;
  setFollowed(engine, thread, root, isRead ? { unread: 0, mentions: 0, read: id > read ? id : read, last: id } : { ...before, unread: unread + 1, mentions: mentions + (isNamed || frame.mention_all ? 1 : 0), read, last: id });
  // The frame may be a replay from before the user unfollowed. If this fails, the next connection corrects it.
  if (before !== undefined) return;
  syncReplyThread(engine, root).catch((error: unknown) => {
    const known = engine.threads.get(thread);
    if (known === undefined || !isInaccessible(error)) return;
    // The user cannot see the root, as after joining a group, and so cannot follow it.
    if (isNamed) engine.set(withOrphan(known, root, id));
    setFollowed(engine, thread, root, undefined);
  });
}
