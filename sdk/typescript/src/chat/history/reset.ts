// Resets the threads after the cluster's history has changed. Loaded on demand.
//
// Owns: which parts of a thread assume that the server remembers something.
// Must not know: how the change was detected.
// Invariant: it sends no request and deletes no message, and it can be repeated.

import { successorOf } from "../../messages/ids.js";
import type { Reload } from "../../realtime/position.js";
import type { Engine } from "../engine.js";
import { UNKNOWN } from "../messages/holes.js";
import type { Millis } from "../model.js";
import type { StoredThread } from "../storage/database.js";
import { NO_UNREAD, withDoubt } from "../threads/counts.js";
import { GENERATION } from "./lost.js";

/** Extends the range that must be compared. An earlier change may have left part of it unfinished. */
function uncheckedOf({ newest, last, lastReply = "", left, unchecked }: StoredThread, since: Millis): StoredThread["unchecked"] {
  const top = [newest, last?.id ?? "", lastReply].reduce((a, b) => (a > b ? a : b));
  const before = [top && successorOf(top), unchecked?.before ?? ""].reduce((a, b) => (a > b ? a : b));
  return before ? { before, since: Math.min(since, unchecked?.since ?? since), hadLeft: unchecked?.hadLeft ?? left } : undefined;
}

function withReset(thread: StoredThread, since: Millis): StoredThread {
  return {
    ...withDoubt(thread),
    unchecked: uncheckedOf(thread, since),
    notes: thread.notes.map((note) => ({ ...note, beforeReload: true })),
    // These only advance, so a response or a frame of the new history could not lower them.
    seq: 0,
    newest: "",
    read: "",
    seen: "",
    marks: {},
    followed: {},
    deletedForMe: 0,
    erased: 0,
    cleared: 0,
    erasedSeq: 0,
    // The thread list and the replay provide these again.
    isReadUntold: false,
    tally: NO_UNREAD,
    held: 0,
    ended: [],
    pins: [],
    holes: [...UNKNOWN],
  };
}

export async function resetThreads(engine: Engine, { branchedAt }: Reload): Promise<void> {
  const since = Date.parse(branchedAt ?? "") || 0;
  engine.lost.generation++;
  for (const thread of engine.threads.values()) engine.set(withReset(thread, since));
  await engine.lists.doubtAll();
  // The previous write is not durable, and a concurrent one may have taken the threads and failed.
  const rows = [...engine.threads.values()].map((thread) => ["threads", thread.id, { ...thread, last: null }] as const);
  await engine.database.tables.write([...rows, ["values", GENERATION, engine.lost.generation]], true);
}
