/** Exponential backoff with jitter. */

/** The bounds of a {@link Backoff}, in milliseconds. */
export interface Pause {
  /** The first retry delay, before jitter. */
  readonly first: number;
  /** The maximum retry delay. */
  readonly ceiling: number;
}

export const USUAL_PAUSE: Pause = { first: 50, ceiling: 3_000 };

/** Without this limit, one response from a misconfigured proxy could stop a client until it is restarted. */
const RETRY_AFTER_MAX_SECONDS = 300;

/** Returns how many milliseconds background work waits for a `Retry-After` header. */
export function requiredPause(retryAfterSeconds = 0): number {
  return Math.min(retryAfterSeconds, RETRY_AFTER_MAX_SECONDS) * 1000;
}

/** Counts failures and names the pause after each. */
export class Backoff {
  readonly #pause: Pause;
  readonly #free: number;
  #failures = 0;

  /** `free` is how many failures get only the first pause: one for each server, so that a failover is quick. */
  constructor(pause: Pause, free = 1) {
    this.#pause = pause;
    this.#free = free;
  }

  /** Counts a failure and answers how long to wait; `unit` is uniform in 0..1. */
  next(unit = Math.random()): number {
    const doublings = Math.min(Math.max(this.#failures - (this.#free - 1), 0), 16);
    this.#failures += 1;
    const base = Math.min(this.#pause.first * 2 ** doublings, this.#pause.ceiling);
    // Half fixed, half random: clients that failed together do not come back together.
    return base * (0.5 + unit / 2);
  }

  reset(): void {
    this.#failures = 0;
  }
}

/** Waits; rejects with the signal's reason as soon as it is aborted. */
export async function sleep(milliseconds: number, signal?: AbortSignal): Promise<void> {
  if (!signal?.aborted) await new Pauses().wait(milliseconds, signal);
  if (signal?.aborted) throw signal.reason as Error;
}

/** Pauses that {@link wake} ends early. */
export class Pauses {
  readonly #ends = new Set<() => void>();

  /** Also ends when `signal` aborts. */
  wait(milliseconds: number, signal?: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        clearTimeout(timer);
        signal?.removeEventListener("abort", end);
        this.#ends.delete(end);
        resolve();
      };
      const timer = setTimeout(end, milliseconds);
      signal?.addEventListener("abort", end);
      this.#ends.add(end);
    });
  }

  wake(): void {
    for (const end of this.#ends) end();
  }
}
