/**
 * Owns: the faults that affect sends, and the record of every attempt to send a message.
 * Must not know: whether an attempt is an HTTP request or a WebSocket frame.
 * Invariant: each attempt meets at most one fault, the oldest one that is still armed.
 */
import { randomUUID } from "node:crypto";
import { ConnectionCut, problem, type NodeResponse } from "../../typescript/test/support/node-proxy.js";
import type { Journal } from "./journal.js";
import type { SendFault } from "./scenario.js";

const RETRY_AFTER_S = 2;
/** Timers may fire this much early, because they round to milliseconds and start from a cached time. */
const TIMER_SLACK_MS = 100;

export interface SendBody {
  readonly client_seq: number;
  readonly content?: string | null;
  readonly ciphertext?: string | null;
  readonly envelopes?: readonly { readonly type?: string; readonly ciphertext: string }[] | null;
}

export interface Attempt {
  readonly key: string | undefined;
  readonly body: SendBody;
  /** Whether the response can carry `Retry-After`. An `error` frame cannot. */
  readonly isHttp: boolean;
}

export interface RecordedAttempt extends Attempt {
  /** The error code of the response, if there was one. */
  code?: string | undefined;
}

/** Whether a send carries only data for devices, such as a request to resend a message. */
export function isControl({ envelopes }: SendBody): boolean {
  return (envelopes?.length ?? 0) > 0 && (envelopes ?? []).every(({ type }) => type === "control");
}

export function codeOf(body: unknown): string | undefined {
  return typeof body === "object" && body !== null && "code" in body ? String(body.code) : undefined;
}

/** Blocks callers until it is opened. */
export class Gate {
  open: () => void = () => undefined;
  readonly opened = new Promise<void>((resolve) => (this.open = resolve));
}

export class Sends {
  readonly attempts: RecordedAttempt[] = [];
  readonly #journal: Journal;
  #armed: { readonly fault: SendFault; times: number }[] = [];
  #gate = new Gate();
  #notBefore = 0;
  /** The `client_seq` of the messages that `reuse_key` has hit. It applies to all of their attempts, because the rejection is permanent. */
  readonly #rejected = new Set<number>();

  constructor(journal: Journal) {
    this.#journal = journal;
  }

  arm(fault: SendFault, times: number): void {
    this.#armed.push({ fault, times });
  }

  /** Disarms all faults, and releases what they hold. */
  clear(): void {
    this.#armed = [];
    this.#rejected.clear();
    this.#gate.open();
    this.#gate = new Gate();
  }

  /** Returns the response for the client, or throws {@link ConnectionCut}. `forward` sends the attempt with the given idempotency key. */
  async handle(attempt: Attempt, forward: (key: string | undefined) => Promise<NodeResponse>): Promise<NodeResponse> {
    const recorded: RecordedAttempt = { ...attempt };
    this.attempts.push(recorded);
    this.#journal.observe("send");
    const early = this.#notBefore - performance.now();
    if (early > TIMER_SLACK_MS) this.#journal.fail(`the client sent ${early.toFixed(0)} ms before Retry-After had passed`);

    const fault = this.#faultFor(attempt.body.client_seq);
    this.#journal.log(`send ${String(attempt.body.client_seq)}, key ${String(attempt.key)}${fault ? `: ${fault}` : ""}`);
    return this.#apply(fault, attempt, async (key) => {
      const response = await forward(key);
      recorded.code = codeOf(response.body);
      this.#observe(response);
      return response;
    });
  }

  #faultFor(number: number): SendFault | undefined {
    if (this.#rejected.has(number)) return "reuse_key";
    const armed = this.#armed.find(({ times }) => times > 0);
    if (armed) armed.times -= 1;
    if (armed?.fault === "reuse_key") this.#rejected.add(number);
    return armed?.fault;
  }

  async #apply(fault: SendFault | undefined, { key, isHttp }: Attempt, forward: (key: string | undefined) => Promise<NodeResponse>): Promise<NodeResponse> {
    const { opened } = this.#gate;
    switch (fault) {
      case undefined:
        return forward(key);
      case "lose_request":
        this.#journal.observe("request_lost");
        throw new ConnectionCut();
      case "hold_request":
        this.#journal.observe("request_held");
        await opened;
        return forward(key);
      case "rate_limit":
        this.#journal.observe("rate_limited");
        if (isHttp) this.#notBefore = performance.now() + RETRY_AFTER_S * 1000;
        return { ...problem(429, "rate_limited"), headers: { "retry-after": String(RETRY_AFTER_S) } };
      case "forget_key": {
        const response = await forward(randomUUID());
        // In response to a frame, the node reports an identical duplicate as replayed instead of rejecting it.
        if (!isHttp && response.headers?.["idempotent-replayed"] === "true") this.#journal.observe("duplicate_client_seq");
        return response;
      }
      case "reuse_key":
        return forward(this.attempts.find(({ code }) => code === undefined)?.key);
      case "lose_response":
      case "hold_response": {
        const response = await this.#untilDecided(() => forward(key));
        if (response.status >= 300) {
          // These faults apply to the response of a commit, so they stay armed for the next attempt.
          this.#armed.unshift({ fault, times: 1 });
          return response;
        }
        this.#journal.observe(fault === "lose_response" ? "response_lost" : "response_held");
        if (fault === "lose_response") throw new ConnectionCut();
        await opened;
        return response;
      }
    }
  }

  /** Repeats an attempt while the cluster is unavailable, so that an election on a busy machine does not use up a fault. */
  async #untilDecided(forward: () => Promise<NodeResponse>): Promise<NodeResponse> {
    let response = await forward();
    await this.#journal.until("the cluster to be available", async () => response.status !== 503 || (response = await forward()).status !== 503);
    return response;
  }

  #observe({ status, body, headers }: NodeResponse): void {
    const code = codeOf(body);
    this.#journal.log(`  response ${String(status)} ${code ?? ""}`);
    if (code === "device_mismatch" || code === "duplicate_client_seq" || code === "idempotency_key_reused") this.#journal.observe(code);
    if (headers?.["idempotent-replayed"] === "true") this.#journal.observe("replayed");
  }
}
