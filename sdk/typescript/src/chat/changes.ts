// Batches the changes that the engine publishes to the pages.

import type { Change } from "./model.js";

/** The changes of this many milliseconds are published together. */
const BURST_MS = 40;

export class ChangeQueue {
  #changes: Change[] = [];
  #lastFlush = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isClosed = false;

  constructor(private readonly publish: (changes: Change[]) => void) {}

  readonly push = (change: Change): void => {
    if (this.#isClosed) return;
    this.#changes.push(change);
    this.#timer ??= setTimeout(this.flush, Math.max(0, this.#lastFlush + BURST_MS - Date.now()));
  };

  /** Publishes the waiting changes now. */
  readonly flush = (): void => {
    if (this.#changes.length === 0) return;
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#lastFlush = Date.now();
    const changes = this.#changes.splice(0);
    // Only the latest state of a thread is published, because one with 250 members is large.
    const latest = new Map<string, Change>();
    for (const change of changes) if (change.t === "thread") latest.set(change.thread.id, change);
    this.publish(changes.filter((change) => change.t !== "thread" || latest.get(change.thread.id) === change));
  };

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }
}
