/**
 * Streams a message from an iterator of text.
 *
 * Owns: collecting the text, coalescing it into appends, and finishing the message.
 * Must not know: how the message was started, or how requests are sent.
 * Invariants: one request is in flight. Each append names its offset and the finish carries the whole text, so every request can be
 * repeated on any node.
 */
import { Pauses, requiredPause, sleep } from "../backoff.js";
import { MessengerError } from "../errors.js";
import type { Card, Stream } from "../generated/schema.js";

const TEXT_BYTES_MAX = 65_536;
/** Text that arrives within this time is sent in one append. */
const APPEND_INTERVAL_MS = 50;
/** While the iterator is silent, an empty append keeps the stream open and reveals that a reader has stopped it. */
const KEEPALIVE_MS = 1_000;
const RETRY_PAUSE_MS = 1_000;
/** The server closes a stream after this long without an append, so longer retries are useless. */
const OUTAGE_MS = 60_000;

/** The text of a streamed message, in pieces of any size. A function receives a signal that aborts when no more text is needed. */
export type Chunks = AsyncIterable<string> | ((signal: AbortSignal) => AsyncIterable<string>);

export interface WriteOptions {
  /** Displayed below the text if the iterator ends normally. */
  readonly card?: Card | undefined;
  /** The longest wait for the next piece of text, in milliseconds. Default: 300,000. */
  readonly idleTimeout?: number | undefined;
  /** Finishes the message with the text so far, and rejects the call with `aborted`. */
  readonly signal?: AbortSignal | undefined;
}

/** The requests for one stream. */
export interface StreamCalls<M> {
  append(body: { offset: number; text: string }): Promise<Stream>;
  /** Returns the message unchanged if the stream is already closed. */
  finish(body: { content: string; card?: Card }): Promise<M>;
}

function isTemporary(error: unknown): error is MessengerError {
  return error instanceof MessengerError && error.retryable;
}

function pauseAfter({ retryAfter }: MessengerError): number {
  return Math.max(RETRY_PAUSE_MS, requiredPause(retryAfter));
}

export class StreamWriter<M> {
  readonly #calls: StreamCalls<M>;
  readonly #options: WriteOptions;
  readonly #bytes = new Uint8Array(TEXT_BYTES_MAX);
  readonly #pauses = new Pauses();
  readonly #ended = new AbortController();
  #length = 0;
  /** The first half of a surrogate pair whose second half is still to come. */
  #held = "";
  #chunkAt = performance.now();
  #outcome: { failed: boolean; error?: unknown } | undefined;

  constructor(calls: StreamCalls<M>, options: WriteOptions) {
    this.#calls = calls;
    this.#options = options;
  }

  /** Resolves when the stream is closed. If anything fails, it first tries to finish the stream with the text so far. */
  async write(chunks: Chunks): Promise<M> {
    let isOpen: boolean;
    void this.#collect(chunks);
    try {
      isOpen = await this.#append();
    } catch (error) {
      this.#ended.abort();
      await this.#finish().catch(() => undefined);
      throw error;
    }
    this.#ended.abort();
    const card = isOpen ? this.#options.card : undefined;
    try {
      return await this.#finish(card);
    } catch (error) {
      if (card && error instanceof MessengerError && [400, 413].includes(error.status)) await this.#finish();
      throw error;
    }
  }

  async #collect(chunks: Chunks): Promise<void> {
    const { signal } = this.#ended;
    try {
      const iterator = (typeof chunks === "function" ? chunks(signal) : chunks)[Symbol.asyncIterator]();
      // A generator returns only after its current step, which can take any time, so nothing waits for it.
      const close = async (): Promise<unknown> => iterator.return?.();
      signal.addEventListener("abort", () => void close().catch(() => undefined));
      for (let next = await iterator.next(); !next.done && !signal.aborted; next = await iterator.next()) this.#add(next.value);
      this.#outcome = { failed: false };
    } catch (error) {
      this.#outcome = { failed: true, error };
    }
    this.#pauses.wake();
  }

  #add(chunk: unknown): void {
    if (typeof chunk !== "string") throw new TypeError(`the iterator must yield strings, not ${typeof chunk}`);
    this.#chunkAt = performance.now();
    const text = this.#held + chunk;
    this.#held = /[\ud800-\udbff]$/.test(text) ? text.slice(-1) : "";
    const encoded = new TextEncoder().encode(text.slice(0, text.length - this.#held.length));
    let fitting = Math.min(encoded.length, TEXT_BYTES_MAX - this.#length);
    // The text must not end inside a character.
    while (((encoded[fitting] ?? 0) & 0xc0) === 0x80) fitting -= 1;
    this.#bytes.set(encoded.subarray(0, fitting), this.#length);
    this.#length += fitting;
    if (fitting < encoded.length) {
      throw new MessengerError("The text is too long", {
        code: "too_long",
        detail: `it was truncated to the limit of ${String(TEXT_BYTES_MAX)} bytes`,
      });
    }
  }

  #textFrom(offset: number): string {
    return new TextDecoder("utf-8", { ignoreBOM: true }).decode(this.#bytes.subarray(offset, this.#length));
  }

  /** Appends until the iterator ends, and returns whether the stream is still open. */
  async #append(): Promise<boolean> {
    const { idleTimeout = 300_000, signal } = this.#options;
    let [offset, sentAt, pause] = [0, performance.now(), APPEND_INTERVAL_MS];
    for (;;) {
      if (!this.#outcome && !signal?.aborted) await this.#pauses.wait(pause, signal);
      if (signal?.aborted) throw new MessengerError("The stream was aborted", { code: "aborted", cause: signal.reason });
      if (this.#outcome?.failed) throw this.#outcome.error;
      if (this.#outcome) return true;
      const now = performance.now();
      pause = APPEND_INTERVAL_MS;
      if (now - this.#chunkAt > idleTimeout) {
        throw new MessengerError("The stream timed out", {
          code: "timed_out",
          detail: `the iterator yielded nothing for ${String(idleTimeout)} ms`,
        });
      }
      if (offset === this.#length && now - sentAt < KEEPALIVE_MS) continue;
      try {
        const appended = await this.#calls.append({ offset, text: this.#textFrom(offset) });
        if (appended.state !== "open") return false;
        // The offset moves back if a leader died with text that was not stored.
        [offset, sentAt] = [Math.min(appended.offset, this.#length), now];
      } catch (error) {
        if (!isTemporary(error)) throw error;
        pause = pauseAfter(error);
      }
    }
  }

  async #finish(card?: Card): Promise<M> {
    const body = { content: this.#textFrom(0), ...(card && { card }) };
    const deadline = performance.now() + OUTAGE_MS;
    for (;;) {
      try {
        return await this.#calls.finish(body);
      } catch (error) {
        if (!isTemporary(error) || this.#options.signal?.aborted || performance.now() + pauseAfter(error) > deadline) throw error;
        await sleep(pauseAfter(error));
      }
    }
  }
}
