// Changes to messages that this device applies ahead of their frames. Only on-demand modules use it.

import type { LiveFrame } from "../index.js";
import type { ChangeFrame } from "../messages/cleartext.js";
import type { Engine } from "./engine.js";
import { withDeletion } from "./threads/threads.js";

/** Applies a change that the server has accepted. */
export async function applyAccepted(engine: Engine, change: Partial<ChangeFrame>): Promise<void> {
  const { t, thread_id: thread = "", id = "" } = change;
  if (t === "del") engine.lists.update(thread, (known) => withDeletion(known, id));
  await engine.took(await engine.contents.take({ seq: 0, ...change } as LiveFrame));
}
