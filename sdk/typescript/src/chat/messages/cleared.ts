// Erases the messages that hiding a direct conversation has deleted. Loaded on demand.
//
// Invariant: `erasedSeq` advances only after the copies and their files are erased, so a crash repeats the work.

import type { LiveFrame } from "../../index.js";
import { isGone } from "../../messages/cleartext.js";
import type { Engine } from "../engine.js";

const PAGE = 500;

export async function eraseCleared(engine: Engine, thread: string, cleared: number): Promise<void> {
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
