// Deleted messages that the server has restored from a backup. Loaded on demand.
//
// The cache never lets a response undo a deletion, so the stored deletions are discarded, and a hole makes the device fetch them again.

import { isGone } from "../../messages/cleartext.js";
import { successorOf } from "../../messages/ids.js";
import type { Engine } from "../engine.js";
import { holeUpTo } from "../threads/threads.js";

/** The number of restores that each engine has handled. A page that was requested before the latest one may have outdated deletions. */
export const restores = new WeakMap<Engine, number>();

/** Discards the stored deletions of a readable thread between two ids. */
export async function discardDeletions({ cache }: Engine, id: string, after: string, before: string): Promise<void> {
  for (let end = before; end > after;) {
    const page = await cache.history(id, 100, end);
    const gone = page.filter((message) => message.id > after && isGone(message));
    await cache.tables.write(
      gone.map((message) => ["messages", [id, message.id]]),
      true,
    );
    end = page[0]?.id ?? "";
  }
}

/** Handles the restore of messages after `after`, up to `last`. A device also receives it for a deleted thread that is about to return. */
export async function takeRestore(engine: Engine, id: string, after: string, last: string): Promise<void> {
  const thread = engine.threads.get(id);
  if (!thread?.readable) return;
  restores.set(engine, (restores.get(engine) ?? 0) + 1);
  engine.cache.reset();
  await engine.commit({ ...thread, holes: [...thread.holes, holeUpTo(last)] });
  await discardDeletions(engine, id, after, successorOf(last));
}
