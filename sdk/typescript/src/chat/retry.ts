// Runs background work until it succeeds, with growing pauses.

import { Backoff } from "../backoff.js";

export class Retry {
  #timer: ReturnType<typeof setTimeout> | undefined;
  readonly #backoff = new Backoff({ first: 1000, ceiling: 5 * 60_000 });
  #isRunning = false;
  /** It was asked for while it ran, which may have been too early. */
  #isDue = false;
  #isClosed = false;

  /** `work` may run again after it did only a part. */
  constructor(private readonly work: () => Promise<void>) {}

  /** Runs it now, or once more as soon as the present run ends. */
  start(): void {
    this.#backoff.reset();
    this.#run();
  }

  #run(): void {
    clearTimeout(this.#timer);
    this.#isDue = this.#isRunning;
    if (this.#isRunning || this.#isClosed) return;
    this.#isRunning = true;
    const ended = (isDone: boolean): void => {
      this.#isRunning = false;
      if (this.#isDue) return this.#run();
      if (isDone || this.#isClosed) return;
      this.#timer = setTimeout(() => this.#run(), this.#backoff.next());
    };
    this.work().then(
      () => ended(true),
      () => ended(false),
    );
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }
}
