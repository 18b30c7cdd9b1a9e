/**
 * Owns: choosing between the WebSocket and REST for each attempt to send a message.
 * Must not know: the outbox, and how a body is built or encrypted.
 * Invariants: both transports carry the same idempotency key and body. A response frame is used only if REST would return the same
 * result; otherwise the request is repeated over REST.
 */
import type { Call, RawAnswer } from "../api.js";
import type { MessengerError } from "../errors.js";
import type { ErrorFrame, SendFrame, SentFrame, ServerFrame } from "../generated/schema.js";
import { problemOf } from "../problem.js";
import type { Link } from "./connection.js";
import { PositionedApi } from "./positioned-api.js";

const SEND_PATH = /^\/v1\/threads\/([\w-]+)\/messages(\?allow_mismatch=true)?$/;
const ID_PREFIX = "send-";
/** In UTF-16 code units. Each needs up to 3 bytes, so a frame stays below the server's limit of 1 MiB. */
const BODY_MAX = 256 * 1024;
const TIMEOUT_MS = 5_000;
/** The server closes a connection after more than 20 malformed frames, and every frame in flight could be one. */
const IN_FLIGHT_MAX = 16;
/** How long sends avoid the socket after a timeout or an invalid send. The server forgets one malformed frame per second. */
const SUSPENSION_MS = 20_000;
/** The statuses of a malformed frame. */
const INVALID = [400, 413];

type SendResponse = SentFrame | ErrorFrame;

/** Whether a frame is the response to a send of {@link SendingApi}, even one that has timed out. */
export function isSendResponse(frame: ServerFrame): boolean {
  return (frame.t === "sent" || frame.t === "error") && String(frame.request_id).startsWith(ID_PREFIX);
}

/** A REST client that sends messages over a WebSocket that has caught up, if there is one. */
export class SendingApi extends PositionedApi {
  #link: Link | undefined;
  /** The frames without a response, by `request_id`. A timeout or an abort keeps the entry, because the server may still read the frame. */
  readonly #inFlight = new Map<unknown, (response?: SendResponse) => void>();
  #lastId = 0;
  #limitedUntil = 0;
  #suspendedUntil = 0;

  /** Must be called as soon as a frame arrives, because the handler of an earlier frame may be awaiting a send. */
  receive(frame: ServerFrame, link: Link): void {
    if (frame.t === "caught_up" && link !== this.#link) {
      this.#use(link);
      void link.over.then(() => {
        if (link === this.#link) this.#use(undefined);
      });
    } else if (frame.t === "sent" || frame.t === "error") {
      if (frame.t === "error" && INVALID.includes(frame.status)) this.#suspend();
      this.#inFlight.get(frame.request_id)?.(frame);
      this.#inFlight.delete(frame.request_id);
    }
  }

  override answer(call: Call): Promise<RawAnswer> {
    return this.#send(call, () => super.answer(call));
  }

  /** Sends a request of the encryption. It rejects during a change of history instead of waiting, because the change waits for it. */
  relay(call: Call): Promise<RawAnswer> {
    return this.#send(call, () => this.answerOnce(call)).catch((error: unknown) => {
      // The token could not be renewed. The encryption would treat an exception as an outage, and send the message after the suspension.
      const { code, detail } = error as MessengerError;
      if (code !== "suspended") throw error;
      return { status: 401, body: JSON.stringify({ code, status: 401, detail }), headers: new Headers(), retryAfter: null };
    });
  }

  async #send(call: Call, overRest: () => Promise<RawAnswer>): Promise<RawAnswer> {
    const response = await this.#trySocket(call);
    if (!response || needsRest(response)) return this.#noteLimit(await overRest());
    const body = JSON.stringify({ ...response, t: undefined, frame_seq: undefined, request_id: undefined });
    return { status: response.t === "sent" ? 202 : response.status, body, headers: new Headers(), retryAfter: null };
  }

  /** The remaining seconds of the latest rate limit on sends. The errors of the encryption module do not include `Retry-After`. */
  get limitedFor(): number {
    return Math.max(0, this.#limitedUntil - performance.now()) / 1000;
  }

  #noteLimit(response: RawAnswer): RawAnswer {
    // Slow mode applies to one thread, and must not delay the others.
    if (response.status === 429 && problemOf(429, response.body).code !== "slow_mode")
      this.#limitedUntil = performance.now() + (Number(response.retryAfter) || 0) * 1000;
    return response;
  }

  #use(link: Link | undefined): void {
    for (const settle of this.#inFlight.values()) settle();
    this.#inFlight.clear();
    this.#suspendedUntil = 0;
    this.#link = link;
  }

  #suspend(): void {
    this.#suspendedUntil = performance.now() + SUSPENSION_MS;
  }

  /** Returns `undefined` if the request cannot use the socket, is aborted, or gets no response. */
  async #trySocket(call: Call): Promise<SendResponse | undefined> {
    const link = this.#link;
    if (!link || this.#inFlight.size >= IN_FLIGHT_MAX || performance.now() < this.#suspendedUntil) return undefined;
    // A frame has no position, so the server could not reject a ciphertext from an earlier history.
    if (this.position?.isChanging) return undefined;
    const frame = frameOf(call);
    if (!frame || call.signal?.aborted) return undefined;
    const id = ID_PREFIX + String(++this.#lastId);
    return new Promise((resolve) => {
      const settle = (response?: SendResponse): void => {
        clearTimeout(timer);
        call.signal?.removeEventListener("abort", abort);
        resolve(response);
      };
      const abort = (): void => {
        settle();
      };
      const timer = setTimeout(() => {
        this.#suspend();
        link.probe();
        settle();
      }, TIMEOUT_MS);
      call.signal?.addEventListener("abort", abort);
      this.#inFlight.set(id, settle);
      link.send({ ...frame, request_id: id });
    });
  }
}

function frameOf({ method, path, key, body }: Call): SendFrame | undefined {
  const [, threadId, allowsMismatch] = SEND_PATH.exec(path) ?? [];
  if (method !== "POST" || !threadId || !key || typeof body !== "string" || body.length > BODY_MAX) return undefined;
  const message = JSON.parse(body) as Omit<SendFrame, "t" | "thread_id">;
  return { ...message, t: "send", thread_id: threadId, idempotency_key: key, ...(allowsMismatch ? { allow_mismatch: true } : {}) };
}

function needsRest(response: SendResponse): boolean {
  // A frame reports both a replayed key and `duplicate_client_seq` as `replayed`.
  if (response.t === "sent") return response.replayed === true;
  // A frame has no Retry-After, and its validation errors name frame fields. `Api` renews tokens and fails over to other nodes.
  return [...INVALID, 401, 429].includes(response.status) || response.status >= 500;
}
