// Fetches what the conversation list displays of an import. Loaded on demand.

import type { Engine } from "../engine.js";
import { loadPins } from "../threads/details.js";
import { takePreviews } from "../threads/fetching.js";

/** Fetches the pins, and the message `last` as the preview. If a request fails, its result appears when the thread is opened. */
export async function fetchImported(engine: Engine, id: string, last: string): Promise<void> {
  const [message] = await Promise.all([
    engine.api.get("/v1/messages/{message_id}", { path: { message_id: last } }).catch(() => null),
    loadPins(engine, id).catch(() => undefined),
  ]);
  await takePreviews(engine, { threads: [{ id, last_message: message }] });
  await engine.save();
}
