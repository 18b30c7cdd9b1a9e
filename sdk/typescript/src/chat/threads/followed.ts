// The reply threads that this user follows, and their unread counts.
//
// Owns: `Thread.followed`. `ListSync` decides when the server's counts are loaded, and replies are counted as they arrive.
// Must not know: the text of a reply.
// Invariant: counting a reply causes a request only if it is the first, or the user may have started to follow because of it.

import { isInaccessible } from "../../errors.js";
import type { MsgFrame, ReplyThread, ReplyThreadChange } from "../../generated/schema.js";
import type { Engine } from "../engine.js";
import type { Followed } from "../model.js";
import { later, withArrival, withDoubt, withoutArrivals } from "./counts.js";

const ROUTE = "/v1/messages/{message_id}/reply-thread";
/** Reply threads that one conversation remembers. */
const KEPT_MAX = 500;
/** In a larger channel, a request by every device after each first reply would cost too much. The periodic refresh corrects its counts. */
const CHECKED_MEMBERS_MAX = 250;

export function setFollowed(engine: Engine, id: string, root: string, state: Followed | undefined): void {
  const thread = engine.threads.get(id);
  if (thread === undefined || JSON.stringify(thread.followed?.[root]) === JSON.stringify(state)) return;
  const entries = Object.entries(thread.followed ?? {}).filter(([other]) => other !== root);
  if (state !== undefined) entries.push([root, state]);
  const followed = Object.fromEntries(entries.sort(([, a], [, b]) => (a.last < b.last ? 1 : -1)).slice(0, KEPT_MAX));
  // The server's figures include the mentions of a reply thread before the device knows that the user follows it.
  const added = state && state.last <= thread.tally.upTo ? state.mentions - (thread.followed?.[root]?.mentions ?? 0) : 0;
  const tally = { ...thread.tally, mentions: Math.max(0, thread.tally.mentions - Math.max(0, added)) };
  // Following moves a reply thread's mentions of everyone out of the conversation's count.
  const changed = withoutArrivals({ ...thread, followed, tally }, (it) => it.root === root && state !== undefined);
  engine.lists.update(id, () => (thread.tally.mentions > 0 && !thread.followed?.[root] ? withDoubt(changed) : changed));
}

/** Applies a response or a `reply_thread` frame. `isCurrent` is set if nothing can have overtaken it. */
export function takeReplyThread(engine: Engine, wire: ReplyThread, isCurrent = false): void {
  const { thread_id: thread, root_id: root } = wire;
  const before = engine.threads.get(thread)?.followed?.[root];
  const read = wire.last_read_id ?? "";
  const last = wire.last_reply_id === undefined ? (before?.last ?? read) : (wire.last_reply_id ?? "");
  if (!isCurrent && wire.following && before && (before.last > last || before.read > read)) return engine.lists.outdateFollowed();
  const counts = { unread: wire.unread_count, mentions: wire.unread_mentions, read, last, ...(wire.unread_partial && { unreadPartial: true }) };
  const known = engine.threads.get(thread);
  setFollowed(engine, thread, root, wire.following ? counts : undefined);
  if (known === undefined || (wire.following && engine.thread(thread) === known)) return;
  // Following, unfollowing and reading move mentions between the reply thread and the conversation, or end them.
  const moved = withoutArrivals(engine.thread(thread), (it) => it.root === root && it.id <= read);
  engine.set(known.mentioned || moved.mentioned ? withDoubt(moved) : moved);
  if (!wire.following && (before || known.mentioned)) engine.push({ t: "changed", what: "inbox" });
}

/** Requests a reply thread's state, after applying `change` if it is given. */
export async function syncReplyThread(engine: Engine, root: string, change?: ReplyThreadChange): Promise<void> {
  const wasFollowed = [...engine.threads.values()].some(({ followed }) => followed?.[root] !== undefined);
  const path = { message_id: root };
  await engine.lists.racing(change ? engine.api.patch(ROUTE, { path, body: change }) : engine.api.get(ROUTE, { path }), (wire, changed) => {
    // The user may have started to follow since the server responded.
    if (!wire.following && !wasFollowed && change === undefined) return;
    takeReplyThread(engine, wire);
    if (changed.has(wire.thread_id)) engine.lists.outdateFollowed();
  });
  await engine.save();
}

/** Counts the reply of a `msg` frame, by the server's rules for following. */
export async function countReply(engine: Engine, frame: MsgFrame, root: string, isOwn: boolean, isNamed: boolean): Promise<void> {
  const { id, seq, thread_id: thread, mention_all: isForAll, deleted } = frame;
  engine.lists.replied();
  const known = engine.thread(thread);
  const isFirst = frame.reply_number === 1;
  const kept = isFirst && known.group ? await engine.contents.message(thread, root) : undefined;
  const ownsRoot = kept?.senderId === engine.user && !kept.system && !kept.webhook;
  const starts = isOwn || isNamed || (isFirst && !known.group) || ownsRoot;
  const before = engine.thread(thread).followed?.[root];
  const mentions = !isOwn && !deleted && (isNamed || isForAll === true);
  if (!before && !starts) {
    if (mentions) engine.set(withArrival(engine.thread(thread), { id, seq, mentions, root }));
    // A deleted reply no longer shows whom it mentioned, and a root that is not on this device may be the user's.
    if (deleted) engine.lists.outdateFollowed();
    // The server does not list a followed root before its first reply, so the device may not know of it.
    else if (isFirst && (!kept || (known.channel?.count ?? 0) <= CHECKED_MEMBERS_MAX)) await engine.lists.doubt(thread);
    return;
  }
  if (before && id <= before.last) return;
  const { unread = 0, read = "" } = before ?? {};
  const counts = { unread: unread + (deleted ? 0 : 1), mentions: (before?.mentions ?? 0) + (mentions ? 1 : 0) };
  const state = isOwn || id <= read ? { unread: 0, mentions: 0 } : { ...before, ...counts };
  setFollowed(engine, thread, root, { ...state, read: isOwn ? later(id, read) : read, last: id });
  if (before?.last) return;
  // The frame may be a replay from before the user unfollowed.
  syncReplyThread(engine, root).catch((error: unknown) => {
    if (!isInaccessible(error)) return engine.lists.outdateFollowed();
    // The user cannot see the root, as after joining a group, and so cannot follow it.
    setFollowed(engine, thread, root, undefined);
    engine.lists.update(thread, (it) => withDoubt(mentions ? withArrival(it, { id, seq, mentions, root }) : it));
  });
}
