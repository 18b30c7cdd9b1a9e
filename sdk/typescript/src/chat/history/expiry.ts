// Erases lost messages when they expire, because the server sends no `del` frame for them. Loaded on demand.
//
// Owns: when a lost message expires.
// Must not know: how a store erases a message.
// Invariant: a message is recorded as erased only after its copy is erased, so a crash repeats the work.

import { applyAccepted } from "../accepted.js";
import type { Engine } from "../engine.js";
import type { Millis } from "../model.js";
import { ERASED } from "./lost.js";

/** Erases the lost messages that are past their expiry time or their thread's maximum age. Returns when the next one is due. */
export async function eraseExpired(engine: Engine): Promise<Millis> {
  const { lost } = engine;
  let next = Infinity;
  for (const [id, copy] of lost.copies) {
    if (copy === ERASED || engine.isClosed) continue;
    const thread = engine.threads.get(copy.thread);
    // The message is in a store that a later start may be able to open.
    if (!thread?.readable && !engine.encryption) continue;
    const due = Math.min(copy.expires ?? Infinity, copy.at + (thread?.maxAgeSeconds ?? Infinity) * 1000);
    if (due > Date.now()) next = Math.min(next, due);
    else {
      await erase(engine, copy.thread, id);
      // The server may have returned the message in the meantime.
      if (lost.has(id)) await lost.write([[id, ERASED]]);
    }
  }
  return next;
}

export function erase(engine: Engine, thread: string, id: string): Promise<void> {
  return applyAccepted(engine, { t: "del", thread_id: thread, id, reason: "expired" });
}
