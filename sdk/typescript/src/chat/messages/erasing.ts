// Erases the messages that the user has deleted for themselves, one by one or by hiding a direct conversation. Loaded on demand.
//
// Invariant: `erased` and `erasedSeq` advance only after the copies and their files are erased, so a crash repeats the work.

import type { LiveFrame } from "../../index.js";
import { isGone, NOTHING } from "../../messages/cleartext.js";
import { deletedSince } from "../../messages/deletions.js";
import { applyAccepted } from "../accepted.js";
import type { Engine } from "../engine.js";
import { setFollowed } from "../threads/followed.js";

const PAGE = 500;

async function eraseCleared(engine: Engine, thread: string, cleared: number): Promise<void> {
  const { contents } = engine;
  // The messages are in a store that a later start may be able to open.
  if (!engine.encryption && !engine.isReadable(thread)) return;
  for (let page = await contents.history(thread, PAGE); page[0]; page = await contents.history(thread, PAGE, page[0].id)) {
    const ids = page.filter((kept) => kept.seq <= cleared && !isGone(kept)).map(({ id }) => id);
    if (engine.hasFiles) await (await engine.files()).forget(ids);
    for (const id of ids) await contents.take({ t: "del", seq: 0, thread_id: thread, id, reason: "sender" } as LiveFrame);
  }
  engine.backup?.changed();
  await engine.commit({ ...engine.thread(thread), erasedSeq: cleared });
}

/** Hides messages that the server has already recorded as deleted for this user. */
export async function eraseMessages(engine: Engine, thread: string, ids: readonly string[]): Promise<void> {
  await engine.hidden.add(ids);
  for (const id of ids) {
    // The server omits the reply thread of a root that the user cannot see.
    setFollowed(engine, thread, id, undefined);
    await applyAccepted(engine, { t: "del", thread_id: thread, id, reason: "sender" });
    // The key store reports no change of a message that was deleted already.
    const kept = await engine.contents.message(thread, id);
    if (kept) await engine.took({ ...NOTHING, messages: [kept] });
  }
}

/** Applies the deletions that the threads' settings report and this device has not applied. */
export async function eraseDeleted(engine: Engine): Promise<void> {
  for (const { id, left, erased = 0, deletedForMe = 0, cleared = 0, erasedSeq = 0 } of [...engine.threads.values()]) {
    if (cleared > erasedSeq) await eraseCleared(engine, id, cleared);
    if (left || erased >= deletedForMe) continue;
    for await (const page of deletedSince(engine.api, id, erased, deletedForMe)) {
      await eraseMessages(engine, id, page.message_ids);
      await engine.commit({ ...engine.thread(id), erased: page.count });
    }
  }
}
