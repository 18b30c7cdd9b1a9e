/**
 * Owns: reading `GET /v1/events`, reconnecting, and acknowledging frames.
 * Must not know: what a frame means.
 * Invariants: a frame is acknowledged only after the consumer has requested the next one; nothing is read ahead of the consumer
 * beyond one chunk.
 */
import type { Api } from "../api.js";
import { Backoff, requiredPause, sleep, USUAL_PAUSE } from "../backoff.js";
import { MessengerError } from "../errors.js";
import type { HelloFrame, ServerFrame } from "../generated/schema.js";
import type { LiveFrame } from "../realtime/live.js";
import { problemOf } from "../problem.js";
import { SseParser, type ServerSentEvent } from "./sse.js";

/** The server sends a comment every 15 seconds. */
const SILENCE_MS = 45_000;
const ACK_DELAY_MS = 1_000;
/** How long the end of the iteration waits for its last acknowledgement. */
const ACK_TIMEOUT_MS = 3_000;
const REPLACED = 4409;

/** A realtime frame. `hello` marks the start of each connection. Later server releases may add frame types. */
export type StreamFrame = LiveFrame | HelloFrame;

export interface EventsOptions {
  /** Ends the iteration without an error. */
  readonly signal?: AbortSignal;
  /** Called with each error after which the stream reconnects. */
  readonly onRetry?: (error: MessengerError) => void;
}

/** The id of the last frame that the consumer has processed, and its acknowledgement. */
class Position {
  readonly #api: Api;
  #id: string | undefined;
  #acknowledged: string | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(api: Api) {
    this.#api = api;
  }

  get headers(): Record<string, string> {
    return this.#id === undefined ? {} : { "Last-Event-ID": this.#id };
  }

  advance(id: string): void {
    this.#id = id;
    this.#timer ??= setTimeout(() => void this.acknowledge(), ACK_DELAY_MS);
  }

  /** Forgets the id, and returns whether there was one. */
  reset(): boolean {
    const had = this.#id !== undefined;
    this.#id = undefined;
    return had;
  }

  /** A failure is ignored: a later id covers this one, and unacknowledged frames are redelivered. */
  async acknowledge(): Promise<void> {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    const id = this.#id;
    if (id === undefined || id === this.#acknowledged) return;
    const call = { method: "POST", path: "/v1/events/ack", headers: this.headers, signal: AbortSignal.timeout(ACK_TIMEOUT_MS) };
    const answer = await this.#api.answer(call).catch(() => undefined);
    if (answer && answer.status < 300) this.#acknowledged = id;
  }
}

export async function* streamEvents(api: Api, { signal, onRetry }: EventsOptions): AsyncGenerator<StreamFrame, void, undefined> {
  const position = new Position(api);
  const backoff = new Backoff(USUAL_PAUSE, api.servers.count);
  const isAborted = (): boolean => signal?.aborted === true;
  try {
    while (!isAborted()) {
      let retryAfter = 0;
      try {
        for await (const { name, data, id } of connect(api, position.headers, signal)) {
          if (name === "close") {
            const { code, reason = "" } = parsed(data) as { code?: number; reason?: string };
            if (code === REPLACED) throw new MessengerError("The device connected from elsewhere", { code: "conflict", status: 409, detail: reason });
            break;
          }
          const frame = name === "" ? (parsed(data) as ServerFrame) : undefined;
          if (frame && frame.t !== "ping" && frame.t !== "authenticated") yield frame;
          if (id !== undefined) position.advance(id);
          // A node that fails directly after its greeting must not cause a tight loop.
          if (frame?.t !== "hello") backoff.reset();
          if (isAborted()) return;
        }
      } catch (error) {
        if (isAborted()) return;
        // After a restore, the cluster rejects earlier ids. It then resumes at the device's last acknowledgement.
        if (!(error instanceof MessengerError && (error.retryable || (error.code === "invalid_cursor" && position.reset())))) throw error;
        onRetry?.(error);
        retryAfter = error.retryAfter ?? 0;
      }
      await sleep(Math.max(backoff.next(), requiredPause(retryAfter)), signal).catch(() => undefined);
    }
  } finally {
    await position.acknowledge();
  }
}

/** Yields the events of one connection, and throws `unreachable` when it ends or is silent for too long. */
async function* connect(api: Api, headers: Record<string, string>, signal: AbortSignal | undefined): AsyncGenerator<ServerSentEvent, never, undefined> {
  const answer = await api.answer({ method: "GET", path: "/v1/events", headers: { ...headers, Accept: "text/event-stream" }, isStream: true, signal });
  if (!answer.stream) throw problemOf(answer.status, answer.body, answer.retryAfter);
  const server = api.servers.favourite;
  const reader = answer.stream.getReader();
  const cancel = (): void => void reader.cancel().catch(() => undefined);
  signal?.addEventListener("abort", cancel);
  try {
    if (!answer.headers.get("Content-Type")?.startsWith("text/event-stream")) {
      throw new MessengerError("Invalid response", { code: "protocol", detail: "the response is not an event stream" });
    }
    const parser = new SseParser();
    while (!signal?.aborted) {
      const timer = setTimeout(cancel, SILENCE_MS);
      const chunk = await reader.read().catch(() => undefined);
      clearTimeout(timer);
      if (!chunk?.value) {
        if (!signal?.aborted) api.servers.moveOn(server);
        break;
      }
      yield* parser.push(chunk.value);
    }
    throw new MessengerError("The event stream was interrupted", { code: "unreachable", retryable: true });
  } finally {
    signal?.removeEventListener("abort", cancel);
    cancel();
  }
}

function parsed(data: string): object {
  try {
    const value: unknown = JSON.parse(data);
    if (typeof value === "object" && value !== null) return value;
  } catch {
    // Reported below.
  }
  throw new MessengerError("Invalid response", { code: "protocol", detail: "an event is not a JSON object" });
}
