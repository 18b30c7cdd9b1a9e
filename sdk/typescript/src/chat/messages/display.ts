// Publishes the messages that a store has received, and updates the previews of their threads.

import type { Taken } from "../../index.js";
import { isGone } from "../../messages/cleartext.js";
import type { Engine } from "../engine.js";
import { withPreview, withStreamed } from "../threads/threads.js";

/** `isStreamed` is set if the messages arrived in their thread's order. */
export async function display(engine: Engine, { messages, removed, recover }: Taken, isStreamed = false): Promise<void> {
  const { notifies } = engine.frames;
  for (const kept of messages) {
    // It is reported again when it has been decrypted, after the replay.
    if (kept.waits) continue;
    engine.bots?.streams.stored(kept);
    const message = engine.shown(kept);
    const thread = engine.threads.get(message.thread);
    if (thread !== undefined) engine.set(withPreview(isStreamed ? withStreamed(thread, message.id) : thread, message));
    const notify = notifies.get(message.id);
    notifies.delete(message.id);
    engine.push({ t: "message", message: notify ? { ...message, notify } : message });
    engine.push({ t: "typing", thread: message.thread, user: message.sender, until: 0 });
    engine.people.want([message.sender]);
    if (message.hidden && thread !== undefined) await engine.hidden.replacePreview(thread.id);
  }
  if (messages.length > 0) engine.backup?.changed();
  for (const id of new Set(messages.map(({ threadId }) => threadId))) await engine.reading.noteRecovered(id);
  const gone = [...removed, ...messages.filter(isGone).map(({ id }) => id)];
  // After a crash, the next start deletes the remaining files.
  if (gone.length > 0) engine.openFiles?.forget(gone).catch(() => undefined);
  for (const id of removed) for (const thread of engine.threads.keys()) engine.push({ t: "message_gone", thread, id });
  if (recover) engine.core.upkeep?.recover();
  if (isStreamed) engine.saveSoon();
  else await engine.save();
}
