// Sends each message once, even if its call is repeated because the tab that ran the engine was closed.
//
// Owns: the record of recent `send` calls.
// Must not know: how a message is delivered.
// Invariant: a call is recorded before its message is queued, and calls run one at a time.

import type { Contents } from "../../messages/contents.js";
import { loadOffline } from "../chunks.js";
import type { Engine } from "../engine.js";
import type { Millis } from "../model.js";
import type { Database } from "../storage/database.js";
import { Turns } from "../files/turns.js";

const SENDS = "sends";
/** Calls that are remembered, and messages that are searched for an interrupted one. A tab repeats a call within seconds. */
export const REMEMBERED = 100;

export interface Send {
  key: string;
  at: Millis;
  /** Set once the message is known to be queued. */
  clientSeq?: number;
}

const all = new WeakMap<Engine, Sends>();

export function sendsOf(engine: Engine): Sends {
  if (!all.has(engine)) all.set(engine, new Sends(engine.database, engine.contents, engine.device));
  return all.get(engine) as Sends;
}

export class Sends {
  readonly #turns = new Turns(1);

  constructor(
    private readonly database: Database,
    private readonly contents: Contents,
    private readonly device: string,
  ) {}

  /** Calls `queue`, which returns the message's `clientSeq`, unless a call with the same key has already queued the message. */
  once(message: { key: string; thread: string; text: string }, queue: () => Promise<number>): Promise<void> {
    return this.#turns.take(async () => {
      const { key } = message;
      const sends = (await this.database.value<Send[]>(SENDS)) ?? [];
      const earlier = sends.find((send) => send.key === key);
      if (earlier?.clientSeq !== undefined) return;
      const send = earlier ?? { key, at: Date.now() };
      const others = sends.filter((other) => other !== earlier).slice(-REMEMBERED);
      let clientSeq: number | undefined;
      if (earlier === undefined) await this.database.setValue(SENDS, [...others, send]);
      else clientSeq = await (await loadOffline()).findQueued(this.contents, this.device, message, send.at, others);
      clientSeq ??= await queue();
      // The message is queued, so the call must not fail. A repeat would find the message.
      await this.database.setValue(SENDS, [...others, { ...send, clientSeq }]).catch(() => undefined);
    });
  }
}
