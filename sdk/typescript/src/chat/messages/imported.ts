// History that an import or a restore adds to a thread while this device follows it.

import type { ThreadFrame } from "../../index.js";
import { loadBackground } from "../chunks.js";
import type { Engine } from "../engine.js";
import { withImport } from "../threads/threads.js";

/** Records the missing history up to the message `last_id`, and fetches the preview and the pins. */
export async function takeImport(engine: Engine, id: string, range: NonNullable<ThreadFrame["imported"]>): Promise<void> {
  const last = range.last_id;
  if (range.restored) await (await loadBackground().catch(() => null))?.takeRestore(engine, id, range.after_id ?? "", last);
  const before = engine.threads.get(id);
  if (before === undefined || before.left || !before.readable) return;
  await engine.commit(withImport(before, last));
  if ((before.last?.id ?? "") < last || range.restored) {
    const preview = await loadBackground().catch(() => null);
    await preview?.fetchImported(engine, id, last);
  }
  engine.push({ t: "imported", thread: id });
}
