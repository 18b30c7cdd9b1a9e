// The messages that this device has stored and the server has lost.
//
// Owns: their ids, when threads are compared with the server, and when expired messages are erased.
// Must not know: how a thread is compared.
// Invariants: a lost message stays in its store until it expires. It stops being lost when the server returns it, as after a second
// restore.

import type { Reload } from "../../realtime/position.js";
import { loadBackground, loadOffline } from "../chunks.js";
import type { Engine } from "../engine.js";
import type { Millis } from "../model.js";
import { Retry } from "../retry.js";

const PREFIX = "history.";
const LOST = `${PREFIX}lost.`;
export const GENERATION = `${PREFIX}generation`;
/** The longest wait for an expiry. Timers overflow after 24 days, and pause while the device sleeps. */
const WAIT_MAX_MS = 3_600_000;

export const ERASED = 1;
/** The thread, creation time and expiry time of a lost message, until its copy is erased. */
export type LostCopy = { readonly thread: string; readonly at: Millis; readonly expires: Millis | undefined } | typeof ERASED;

export class LostMessages {
  /** The number of times that the history has changed. */
  generation = 0;
  /** By message id. */
  readonly copies = new Map<string, LostCopy>();
  readonly #reconciling = new Retry(async () => (await loadBackground()).reconcile(this.engine));
  readonly #expiring = new Retry(async () => {
    const next = await (await loadOffline()).eraseExpired(this.engine);
    clearTimeout(this.#timer);
    if (next < Infinity && !this.engine.isClosed) this.#timer = setTimeout(() => this.expire(), Math.min(next - Date.now(), WAIT_MAX_MS));
  });
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(private readonly engine: Engine) {}

  async load(): Promise<void> {
    for (const [key, value] of await this.engine.database.tables.entries("values", PREFIX)) {
      if (key === GENERATION) this.generation = value as number;
      else this.copies.set(key.slice(LOST.length), value as LostCopy);
    }
  }

  has(id: string): boolean {
    return this.copies.has(id);
  }

  without<M extends { readonly id: string }>(messages: readonly M[]): M[] {
    return messages.filter(({ id }) => !this.has(id));
  }

  /** Records that the server has returned these messages. */
  async found(messages: readonly { readonly id: string }[]): Promise<void> {
    await this.write(messages.filter(({ id }) => this.has(id)).map(({ id }) => [id]));
  }

  /** Durably changes {@link copies}. An id without a value is removed. */
  async write(changes: readonly (readonly [id: string, copy?: LostCopy])[]): Promise<void> {
    if (changes.length === 0) return;
    const rows = changes.map(([id, copy]) => ["values", LOST + id, copy] as const);
    await this.engine.database.tables.write(rows, true);
    for (const [id, copy] of changes) {
      if (copy) this.copies.set(id, copy);
      else this.copies.delete(id);
    }
  }

  /** Erases the lost messages that have expired, and schedules the next erasure. */
  expire(): void {
    if ([...this.copies.values()].some((copy) => copy !== ERASED)) this.#expiring.start();
  }

  /** Returns `id`, or if that message is lost, the newest one before it that is not. The result is empty if there is none. */
  async surviving(thread: string, id: string): Promise<string> {
    let found = id;
    while (this.has(found)) {
      const page = await this.engine.contents.history(thread, 100, found);
      found = (this.without(page).at(-1) ?? page[0])?.id ?? "";
    }
    return found;
  }

  /** Discards what the device assumed about the server, and records which threads must be compared with it. */
  async reset(reload: Reload): Promise<void> {
    await (await import("./reset.js")).resetThreads(this.engine, reload);
  }

  /** Starts or resumes the comparison, if any is due. */
  reconcile(): void {
    if ([...this.engine.threads.values()].some(({ unchecked }) => unchecked)) this.#reconciling.start();
  }

  close(): void {
    this.#reconciling.close();
    this.#expiring.close();
    clearTimeout(this.#timer);
  }
}
