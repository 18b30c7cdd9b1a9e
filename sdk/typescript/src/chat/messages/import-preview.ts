// Fetches what the conversation list displays of an import. Loaded on demand.

import type { Engine } from "../engine.js";
import { takePreviews } from "../threads/fetching.js";

/** Fetches the pins, and the message `last` as the preview. If a request fails, its result appears when the thread is opened. */
export async function fetchImported(engine: Engine, id: string, last: string): Promise<void> {
  const [message, answer] = await Promise.all([
    engine.api.get("/v1/messages/{message_id}", { path: { message_id: last } }).catch(() => null),
    engine.api.get("/v1/threads/{thread_id}/pins", { path: { thread_id: id } }).catch(() => null),
  ]);
  if (answer !== null) engine.set({ ...engine.thread(id), pins: answer.pins.map((pin) => pin.message_id) });
  await takePreviews(engine, { threads: [{ id, last_message: message }] });
  await engine.save();
}
