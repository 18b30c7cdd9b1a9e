// Stores messages that were fetched for display. The conversation list does not need this.

import type { KeptMessage, Message as WireMessage } from "../../index.js";
import type { Engine } from "../engine.js";
import { withExpiry, withPreview } from "../threads/threads.js";

/** Stores and returns messages that a page requested. A group key among them can make other stored messages readable. */
export async function takeFetched(engine: Engine, thread: string, given: readonly WireMessage[]): Promise<KeptMessage[]> {
  // A message of a readable thread must not be displayed as part of an encrypted one.
  const fetched = given.filter(({ thread_id }) => thread_id === thread);
  for (const { id, expires_at: at } of fetched)
    if (at && engine.threads.get(thread)?.readable) engine.set(withExpiry(engine.thread(thread), id, Date.parse(at)));
  await engine.pin(thread);
  await engine.lost.found(fetched);
  const { messages, removed, recover } = await engine.contents.takeMessages(fetched);
  await engine.groups.prepare(messages);
  const isFetched = (message: KeptMessage): boolean => fetched.some(({ id }) => id === message.id);
  for (const kept of messages) {
    const { last, lastReply = "" } = engine.threads.get(thread) ?? {};
    if (last && kept.id < last.id) continue;
    // A page can reveal a change of the last message, or a message between it and a later reply, whose frame this device has not received.
    if (kept.id === last?.id || (kept.id < lastReply && !engine.hidden.has(kept)))
      engine.set(withPreview(engine.thread(thread), engine.shown(kept)));
  }
  await engine.took({ messages: messages.filter((message) => !isFetched(message)), removed, recover });
  return messages.filter(isFetched);
}
