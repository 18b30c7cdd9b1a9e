// History that an import adds to a thread while this device follows it.

import type { Engine } from "../engine.js";
import { withImport } from "../threads/threads.js";

/** Records the missing history up to the message `last`, and fetches the preview and the pins. */
export async function takeImport(engine: Engine, id: string, last: string): Promise<void> {
  const before = engine.threads.get(id);
  if (before === undefined || before.left || !before.readable) return;
  await engine.commit(withImport(before, last));
  if ((before.last?.id ?? "") < last) {
    // If a request fails, its result appears when the thread is opened.
    const [message, answer] = await Promise.all([
      engine.api.get("/v1/messages/{message_id}", { path: { message_id: last } }).catch(() => null),
      engine.api.get("/v1/threads/{thread_id}/pins", { path: { thread_id: id } }).catch(() => null),
    ]);
    if (answer !== null) engine.set({ ...engine.thread(id), pins: answer.pins.map((pin) => pin.message_id) });
    await engine.previews({ threads: [{ id, last_message: message }] });
    await engine.save();
  }
  engine.push({ t: "imported", thread: id });
}
