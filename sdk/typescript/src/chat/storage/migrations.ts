// Upgrades the threads and unsent messages that earlier releases stored.
//
// Invariant: this module is imported statically, because an old store must open offline.

import type { ClearText, Queued } from "../../messages/cleartext.js";
import { rowsIn, type Tables } from "../../storage/tables.js";
import type { StoredThread } from "./database.js";

/** Earlier releases stored threads without notes, pictures and tallies. */
export function upgradeThread(thread: StoredThread): StoredThread {
  const tally = {
    upTo: thread.newest,
    unread: thread.unread + (thread.held ?? 0),
    mentions: thread.mentioned ? 1 : 0,
    isPartial: thread.unreadPartial,
    arrivals: [],
  };
  return Object.assign({ notes: [], picture: null, tally }, thread, !thread.tally && thread.mentioned && { doubts: 1, unannounced: 0 });
}

/** Moves the unsent messages of earlier releases to the outbox. They keep their numbers, so the server recognizes a repeated send. */
export async function migrateQueue(tables: Tables<"queue">, plain: ClearText): Promise<void> {
  for (const queued of await rowsIn<Queued>(tables, "queue")) {
    await plain.put(queued);
    await tables.write([["queue", queued.clientSeq]], true);
  }
}
