/** Sends what waits: in order, one at a time for each thread, again until it is committed or refused for good. */
import { Backoff, Pauses, requiredPause, type Pause } from "../backoff.js";
import type { KeptMessage, QueuedMessage } from "../encryption/types.js";
import { isHeld, isRetryable } from "../errors.js";

/** Between tries of a message, in milliseconds; one is also made whenever the connection comes back. */
const PAUSE: Pause = { first: 200, ceiling: 15_000 };

export interface OutboxOptions<M = QueuedMessage> {
  /** Sends a message; `null` if it does not wait any more. After an error it goes on waiting. */
  readonly deliver: (message: M) => Promise<KeptMessage | null>;
  /** Returns the seconds to wait after a `rate_limited` error that does not state them. */
  readonly limitedFor?: () => number;
  readonly onSent?: (clientSeq: number, message: KeptMessage) => void;
  /** Called once if a message waits for a verified contact's changed keys. */
  readonly onHeld?: ((message: M) => void) | undefined;
  /** It was refused for good; the ones after it are sent. */
  readonly onFailed: (message: M, error: unknown) => void;
}

interface Waiter {
  readonly resolve: (message: KeptMessage | null) => void;
  readonly reject: (error: unknown) => void;
}

/** The messages on their way. Where they are kept is for others to say: this forgets them with the page. */
export class Outbox<M extends Pick<QueuedMessage, "threadId" | "clientSeq"> = QueuedMessage> {
  readonly #options: OutboxOptions<M>;
  readonly #lanes = new Map<string, M[]>();
  readonly #waiters = new Map<number, Waiter>();
  readonly #retries = new Pauses();
  /** A new connection does not lift a rate limit, so only {@link close} ends these early. */
  readonly #limits = new Pauses();
  /** Counts the calls of {@link release}. */
  #releases = 0;
  /** Why nothing is sent now. */
  #closed: Error | undefined;

  constructor(options: OutboxOptions<M>) {
    this.#options = options;
  }

  /** Takes a message, after those of its thread that it has. */
  add(message: M): void {
    if (this.#closed) return;
    const lane = this.#lanes.get(message.threadId);
    if (lane?.some(({ clientSeq }) => clientSeq === message.clientSeq)) return;
    if (lane) {
      lane.push(message);
      return;
    }
    const fresh = [message];
    this.#lanes.set(message.threadId, fresh);
    void this.#run(message.threadId, fresh);
  }

  /** Comes back when a message is committed; `null` if it was given up. To be asked for before the message is added. */
  committed(clientSeq: number): Promise<KeptMessage | null> {
    return new Promise((resolve, reject) => {
      if (this.#closed) reject(this.#closed);
      else this.#waiters.set(clientSeq, { resolve, reject });
    });
  }

  /** Sends again after {@link close}: add what waits. */
  open(): void {
    this.#closed = undefined;
  }

  /** Tries at once what waits for its next try. */
  wake(): void {
    this.#retries.wake();
  }

  /** Like {@link wake}, after keys were accepted. It also repeats an attempt that is in progress and turns out to be held. */
  release(): void {
    this.#releases++;
    this.wake();
  }

  /** Sends no more, for this reason. */
  close(error: Error): void {
    this.#closed = error;
    this.#lanes.clear();
    for (const { reject } of this.#waiters.values()) reject(error);
    this.#waiters.clear();
    this.#limits.wake();
    this.wake();
  }

  async #run(threadId: string, lane: M[]): Promise<void> {
    for (let message = lane[0]; message !== undefined; message = lane[0]) {
      await this.#send(lane, message);
      // After it was closed, and perhaps opened again, another one is in charge.
      if (this.#lanes.get(threadId) !== lane) return;
      lane.shift();
    }
    this.#lanes.delete(threadId);
  }

  async #send(lane: M[], message: M): Promise<void> {
    const backoff = new Backoff(PAUSE);
    let wasHeld = false;
    while (this.#lanes.get(message.threadId) === lane) {
      const releases = this.#releases;
      try {
        const sent = await this.#options.deliver(message);
        if (sent) this.#options.onSent?.(message.clientSeq, sent);
        this.#takeWaiter(message)?.resolve(sent);
        return;
      } catch (error) {
        // It was closed meanwhile: the message goes on waiting where it is kept.
        if (this.#lanes.get(message.threadId) !== lane) return;
        if (!isRetryable(error)) {
          this.#options.onFailed(message, error);
          this.#takeWaiter(message)?.reject(error);
          return;
        }
        if (isHeld(error)) {
          if (releases !== this.#releases) continue;
          if (!wasHeld) this.#options.onHeld?.(message);
          wasHeld = true;
        }
        const { code, retryAfter } = error as { code?: string; retryAfter?: number };
        const isLimited = code === "rate_limited";
        const required = requiredPause(retryAfter ?? (isLimited ? this.#options.limitedFor?.() : 0));
        await (isLimited ? this.#limits : this.#retries).wait(Math.max(backoff.next(), required));
      }
    }
  }

  #takeWaiter({ clientSeq }: M): Waiter | undefined {
    const waiter = this.#waiters.get(clientSeq);
    this.#waiters.delete(clientSeq);
    return waiter;
  }
}
