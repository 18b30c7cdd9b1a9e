/** Bounded memory of messages already given, against repeats. */

/** The latest messages, each with what it said when it was given. */
export class Seen {
  readonly #known = new Map<string, string>();
  readonly #capacity: number;

  constructor(capacity: number) {
    this.#capacity = capacity;
  }

  /** Whether a message was given as it is now. One that was changed since comes again in a replay, and is no repeat. */
  has(id: string, version: string): boolean {
    return this.#known.get(id) === version;
  }

  /** Whether a message was given, whatever it said. */
  knows(id: string): boolean {
    return this.#known.has(id);
  }

  clear(): void {
    this.#known.clear();
  }

  add(id: string, version: string): void {
    // A map keeps the order in which keys were added.
    this.#known.delete(id);
    this.#known.set(id, version);
    if (this.#known.size <= this.#capacity) return;
    const [oldest] = this.#known.keys();
    if (oldest !== undefined) this.#known.delete(oldest);
  }
}
