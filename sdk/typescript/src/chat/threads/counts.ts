// A thread's unread count and its mention flag. Pure.
//
// For example, the server lists a thread with 2 unread messages up to m5, and the frames of m6 and m7 arrive, before or after that
// response. The count is 4. Deleting m7 makes it 3. Deleting m4 puts the thread in doubt, because only the server knows whether it
// counted m4.
//
// Owns: `StoredThread.tally`, and the displayed values that follow from it.
// Must not know: how a doubt is resolved.
// Invariants: only `withCounts` writes the displayed values. A message is counted by the server's figures or by its frame, never by both.

import type { ThreadSummary } from "../../index.js";
import type { StoredThread } from "../storage/database.js";

/** The server's limit on a count. */
const UNREAD_MAX = 999;
/** Older arrivals are added to the figures, because a thread is stored and sent to every tab with each change. */
const ARRIVALS_MAX = 50;

/** An unread message. With `root`, it is a mention in a reply thread that the user does not follow, and counts only as a mention. */
export interface Arrival {
  id: string;
  seq: number;
  mentions?: boolean;
  root?: string;
}

export interface Tally {
  /** The figures cover the messages after the read marker and up to this id. */
  upTo: string;
  /** The event at which the server counted. Messages that the user cannot see may lie between `upTo` and it. */
  seq?: number | undefined;
  unread: number;
  /** The mentions outside followed reply threads. */
  mentions: number;
  /** Whether the figures are lower bounds. */
  isPartial?: boolean | undefined;
  /** The unread messages after `upTo`, oldest first. */
  arrivals: readonly Arrival[];
}

export const NO_UNREAD: Tally = { upTo: "", unread: 0, mentions: 0, arrivals: [] };

export const later = (a: string, b: string): string => (a > b ? a : b);

/** Marks a thread as stale, because its frames do not determine its counts or its settings. */
export function withDoubt(thread: StoredThread): StoredThread {
  return { ...thread, doubts: (thread.doubts ?? 0) + 1 };
}

export function inReplies({ followed = {} }: StoredThread, count: "unread" | "mentions"): number {
  return Object.values(followed).reduce((sum, state) => sum + state[count], 0);
}

/** Derives the displayed values. A message that was displayed is not unread, even if the read marker is held back before it. */
export function withCounts(thread: StoredThread): StoredThread {
  const { tally, read, seen = "", left } = thread;
  const shownTo = left ? "~" : later(read, seen);
  const held = seen > read ? (thread.held ?? 0) : 0;
  const { upTo, unread, mentions, isPartial } = tally.upTo > shownTo ? tally : NO_UNREAD;
  const arrivals = tally.arrivals.filter(({ id }) => id > shownTo);
  const counted = { ...thread, ...(left && { followed: {}, markedUnread: false }) };
  return Object.assign(counted, {
    unread: Math.min(Math.max(0, unread - held) + arrivals.filter(({ root }) => !root).length, UNREAD_MAX),
    unreadPartial: isPartial,
    mentioned: mentions > 0 || arrivals.some((it) => it.mentions) || inReplies(counted, "mentions") > 0,
    orphanMention: arrivals.findLast(({ root }) => root)?.id ?? (mentions > 0 ? upTo : ""),
  });
}

/** Replaces the figures with the server's. The arrivals that have overtaken its response remain. */
export function withFigures(thread: StoredThread, wire: ThreadSummary): StoredThread {
  const upTo = wire.last_msg_id ?? "";
  const mentions = Math.max(0, (wire.unread_mentions ?? 0) - inReplies(thread, "mentions"));
  const arrivals = thread.tally.arrivals.filter(({ seq }) => seq > wire.last_seq);
  return { ...thread, tally: { upTo, seq: wire.last_seq, unread: wire.unread_count, mentions, isPartial: wire.unread_partial, arrivals } };
}

/** Counts a message by its frame, unless it is read or counted already. */
export function withArrival(thread: StoredThread, arrival: Arrival): StoredThread {
  const { tally, read } = thread;
  if (arrival.id <= later(read, tally.arrivals.at(-1)?.id ?? tally.upTo) || arrival.seq <= (tally.seq ?? 0)) return thread;
  const arrivals = [...tally.arrivals.filter(({ id }) => id > read), arrival];
  const oldest = arrivals.length > ARRIVALS_MAX && arrivals.shift();
  if (!oldest) return { ...thread, tally: { ...tally, arrivals } };
  const { unread, mentions, isPartial } = tally.upTo > read ? tally : NO_UNREAD;
  const figures = { unread: unread + (oldest.root ? 0 : 1), mentions: mentions + (oldest.mentions ? 1 : 0) };
  return { ...thread, tally: { upTo: oldest.id, seq: oldest.seq, ...figures, isPartial, arrivals } };
}

/** Stops counting the arrivals that `isOver` selects. */
export function withoutArrivals(thread: StoredThread, isOver: (arrival: Arrival) => boolean): StoredThread {
  const { tally } = thread;
  return tally.arrivals.some(isOver) ? { ...thread, tally: { ...tally, arrivals: tally.arrivals.filter((it) => !isOver(it)) } } : thread;
}

/** A message was deleted or has expired. The thread is in doubt if the figures or a reply thread may have counted it. */
export function withRemoval(thread: StoredThread, id: string): StoredThread {
  const { tally, read, followed = {} } = thread;
  const counted = withoutArrivals(thread, (arrival) => arrival.id === id);
  if (counted !== thread) return counted;
  const isInFigures = id > read && id <= tally.upTo && tally.unread + tally.mentions > 0;
  return isInFigures || Object.values(followed).some((it) => it.unread > 0 && id > it.read && id <= it.last) ? withDoubt(thread) : thread;
}
