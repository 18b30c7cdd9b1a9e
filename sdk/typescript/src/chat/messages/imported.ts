// History that an import adds to a thread while this device follows it.

import { loadBackground } from "../chunks.js";
import type { Engine } from "../engine.js";
import { withImport } from "../threads/threads.js";

/** Records the missing history up to the message `last`, and fetches the preview and the pins. */
export async function takeImport(engine: Engine, id: string, last: string): Promise<void> {
  const before = engine.threads.get(id);
  if (before === undefined || before.left || !before.readable) return;
  await engine.commit(withImport(before, last));
  if ((before.last?.id ?? "") < last) {
    const preview = await loadBackground().catch(() => null);
    await preview?.fetchImported(engine, id, last);
  }
  engine.push({ t: "imported", thread: id });
}
