// Accepts the messages that the user writes, forwards or moves, in the order of the calls.
//
// For example, a text that follows a photo is stored with the uploads instead of in the outbox. It enters the outbox after the photo does.
// The outbox numbers its messages in order, so the order needs no other record, and survives a restart.
//
// Owns: whether a message goes to the outbox or to the uploads.
// Must not know: how a file is uploaded, or how a message is delivered.
// Invariant: a message has its position before the next one of its thread is examined. Copying and encrypting files happens after that.

import type { Engine } from "../engine.js";
import type { NewMessage } from "../files/uploads.js";
import { suspended } from "./pending.js";
import { sendsOf } from "./sends.js";

export class Intake {
  /** The latest turn in each thread. */
  readonly #turns = new Map<string, Promise<unknown>>();

  constructor(private readonly engine: Engine) {}

  /** Calls `run` with the result of `preparing`, after the thread's earlier calls of `run` have ended. */
  inTurn<T, R>(thread: string, preparing: Promise<T>, run: (prepared: T) => R | Promise<R>): Promise<R> {
    const turn = Promise.allSettled([preparing, this.#turns.get(thread)]).then(async () => run(await preparing));
    this.#turns.set(thread, turn);
    const forget = (): unknown => this.#turns.get(thread) === turn && this.#turns.delete(thread);
    turn.then(forget, forget);
    return this.engine.pending.track(turn);
  }

  /** Resolves when the message is stored. */
  async add(thread: string, preparing: Promise<Omit<NewMessage, "thread">>): Promise<void> {
    await (
      await this.inTurn(thread, preparing, (prepared) => this.place({ ...prepared, thread }))
    )?.stored;
  }

  /** Gives a message its position. Call it only during a turn of its thread. It is stored once the result's `stored` resolves, if any. */
  async place(message: NewMessage): Promise<{ stored: Promise<void> } | undefined> {
    const { engine } = this;
    if (engine.connection === "suspended") throw suspended();
    const { thread, text, replyTo, files, attached = [], ttl, extras } = message;
    const hasUploads = typeof files === "function" || files.length > 0;
    // If the uploads cannot be opened, none of them is displayed or running.
    const uploads = hasUploads ? await engine.files() : engine.hasFiles ? await engine.files().catch(() => undefined) : undefined;
    if (uploads && (hasUploads || uploads.holds(thread))) return { stored: uploads.send(message) };
    await sendsOf(engine).once(message, () => engine.pending.add(thread, text, replyTo, { files: attached, ttl }, extras));
    return undefined;
  }
}
