/** Throttle for typing notices: one may be told on every key. */

/** The cluster passes on one start in so many milliseconds. */
const EVERY = 3_000;
/** Others take a notice back by themselves after so many. */
const SHOWN_FOR = 5_000;
/** Threads remembered. */
const THREADS_MAX = 64;

/** Tells that somebody types, no more often than is passed on. */
export class Typing {
  readonly #tell: (threadId: string, stop: boolean) => void;
  readonly #toldAt = new Map<string, number>();

  constructor(tell: (threadId: string, stop: boolean) => void) {
    this.#tell = tell;
  }

  /** A key was pressed. */
  typed(threadId: string, now = Date.now()): void {
    if (now - (this.#toldAt.get(threadId) ?? -EVERY) < EVERY) return;
    if (this.#toldAt.size >= THREADS_MAX) this.#toldAt.clear();
    this.#toldAt.set(threadId, now);
    this.#tell(threadId, false);
  }

  /** The text was emptied or left. */
  stopped(threadId: string, now = Date.now()): void {
    const toldAt = this.#toldAt.get(threadId);
    this.#toldAt.delete(threadId);
    if (toldAt !== undefined && now - toldAt < SHOWN_FOR) this.#tell(threadId, true);
  }

  /** The text was sent, which others take as a stop. */
  sent(threadId: string): void {
    this.#toldAt.delete(threadId);
  }
}
