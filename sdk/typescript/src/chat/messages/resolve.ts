// Converts the messages that the inbox and similar lists contain. Loaded on demand.
//
// Owns: which of those messages may be displayed.
// Must not know: the list that they came from.
// Invariant: text that the server supplies is used only for readable threads.

import { isInaccessible } from "../../errors.js";
import { textOf, type KeptMessage, type Message as WireMessage } from "../../index.js";
import type { Engine } from "../engine.js";
import type { Message } from "../model.js";
import { takeFetched } from "./fetched.js";

async function keptOf(engine: Engine, wire: WireMessage): Promise<KeptMessage | undefined> {
  const { id, thread_id: thread } = wire;
  if (engine.isReadable(thread)) return textOf(wire);
  // Without encryption, the device cannot open the thread either.
  if (!engine.encryption || !engine.threads.has(thread)) return undefined;
  return (await engine.contents.message(thread, id)) ?? (await takeFetched(engine, thread, [wire]))[0];
}

export async function resolveMessages(engine: Engine, wires: readonly WireMessage[]): Promise<(Message | null)[]> {
  for (const thread of new Set(wires.map(({ thread_id }) => thread_id))) {
    try {
      if (!engine.threads.has(thread)) await engine.meet(thread);
      await engine.kinds.confirm(thread);
    } catch (error) {
      if (!isInaccessible(error)) throw error;
    }
  }
  const messages: (Message | null)[] = [];
  for (const wire of wires) {
    const kept = await keptOf(engine, wire);
    const message = kept && engine.shown(kept);
    messages.push(message && message.content !== "deleted" && message.content !== "expired" ? message : null);
  }
  engine.people.want(wires.map(({ sender_id }) => sender_id));
  return messages;
}
