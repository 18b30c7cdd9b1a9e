// The messages that this device has stored and the server has lost.
//
// Owns: their ids, and when threads are compared with the server.
// Must not know: how a thread is compared.
// Invariants: a lost message stays in its store. It stops being lost when the server returns it, as after a second restore.

import type { Reload } from "../../realtime/position.js";
import type { Engine } from "../engine.js";
import { Retry } from "../retry.js";

const PREFIX = "history.";
const LOST = `${PREFIX}lost.`;
export const GENERATION = `${PREFIX}generation`;

export class LostMessages {
  /** The number of times that the history has changed. */
  generation = 0;
  readonly #ids = new Set<string>();
  readonly #reconciling = new Retry(async () => (await import("./reconcile.js")).reconcile(this.engine));

  constructor(private readonly engine: Engine) {}

  async load(): Promise<void> {
    for (const [key, value] of await this.engine.database.tables.entries<number>("values", PREFIX)) {
      if (key === GENERATION) this.generation = value;
      else this.#ids.add(key.slice(LOST.length));
    }
  }

  has(id: string): boolean {
    return this.#ids.has(id);
  }

  without<M extends { readonly id: string }>(messages: readonly M[]): M[] {
    return messages.filter(({ id }) => !this.has(id));
  }

  /** Records whether the server lacks these messages. Returns those for which that is new. */
  async set<M extends { readonly id: string }>(messages: readonly M[], isLost: boolean): Promise<M[]> {
    const changed = messages.filter(({ id }) => this.has(id) !== isLost);
    if (changed.length === 0) return [];
    const rows = changed.map(({ id }) => ["values", LOST + id, isLost ? 1 : undefined] as const);
    await this.engine.database.tables.write(rows, true);
    for (const { id } of changed) this.#ids[isLost ? "add" : "delete"](id);
    return changed;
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
  }
}
