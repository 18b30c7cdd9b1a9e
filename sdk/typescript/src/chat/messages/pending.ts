// The local echo of the messages in the outbox.
//
// Owns: how unsent messages are displayed, which of them have failed, and their lifetimes.
// Must not know: when a message is retried.
// Invariants: a failed message is sent again only at the user's request, also after a restart. A group and its continuation are one
// conversation, whose messages are sent in the order in which they were written.

import type { KeptMessage, MessageFile, QueuedMessage } from "../../encryption/types.js";
import { isRetryable, type MessengerError } from "../../errors.js";
import type { Engine } from "../engine.js";
import { failureOf, rejectionOf } from "../failure.js";
import { pendingId, type Extras, type Message } from "../model.js";
import { CallError } from "../tabs/calls.js";
import { keyOf, messageToSend, writtenAt, type Outgoing } from "./messages.js";

/** The error code of each failed message, by `clientSeq`. */
const FAILURES = "failures";
const lifetimeKey = (clientSeq: number): string => `lifetime.${clientSeq}`;

export const suspended = (): CallError => new CallError("suspended", "the user or the device is suspended");

export interface Uploaded {
  files: readonly MessageFile[];
  ttl: number | undefined;
  /** The id and key under which the message was displayed while it waited for an upload. It keeps the key. */
  as: string | undefined;
}

export class Pending {
  /** The keys of messages that were displayed before they had a number. */
  readonly keys = new Map<string, string>();
  /** The number of edits in progress, and of messages that are not in the outbox yet. */
  inProgress = 0;
  readonly #waiting = new Map<number, Outgoing>();
  /** The stored failures of messages that were not in the queue, which lacks the encrypted ones while the key store is unavailable. */
  #unlisted: [string, string][] = [];
  #isStarted = false;
  /** Whether a message waits for one of an earlier group. */
  #isHolding = false;

  constructor(private readonly engine: Engine) {}

  async load(): Promise<void> {
    const failures = await this.engine.database.value<Record<number, string>>(FAILURES);
    for (const queued of await this.engine.contents.waiting()) {
      this.#waiting.set(queued.clientSeq, {
        ...queued,
        at: Math.floor(writtenAt(queued.clientSeq) / 1000),
        error: failures?.[queued.clientSeq] ?? null,
      });
    }
    this.#unlisted = Object.entries(failures ?? {}).filter(([clientSeq]) => !this.#waiting.has(+clientSeq));
  }

  /** Passes the stored messages to the outbox, or retries them immediately. */
  run(): void {
    const { outbox } = this.engine.core;
    if (!this.#isStarted) for (const outgoing of this.#waiting.values()) if (outgoing.error === null) outbox.add(outgoing);
    this.#isStarted = true;
    outbox.wake();
  }

  /** Counts `work` in {@link inProgress} until it ends. */
  track<T>(work: Promise<T>): Promise<T> {
    this.inProgress++;
    return work.finally(() => this.inProgress--);
  }

  /** Returns the unsent messages of a thread, oldest first. */
  of(thread: string): Message[] {
    return [...this.#waiting.values()].filter(({ threadId }) => threadId === thread).map((outgoing) => this.#shown(outgoing));
  }

  find(thread: string, id: string): Outgoing | undefined {
    return [...this.#waiting.values()].find(
      (outgoing) => outgoing.threadId === thread && [outgoing.as, pendingId(outgoing.clientSeq)].includes(id),
    );
  }

  /**
   * Whether `thread` continues the group `other`, directly or not. An unconfirmed claim counts, because the user can write before it is
   * checked, and a false one delays only the claiming thread. The creation times rule out a cycle.
   */
  continues(thread: string, other: string): boolean {
    const { threads } = this.engine;
    const later = threads.get(thread);
    const earlier = threads.get(later?.continues ?? (later?.metadata?.["continues"] as string));
    return !!earlier && (earlier.created ?? 0) < (later?.created ?? 0) && (earlier.id === other || this.continues(earlier.id, other));
  }

  /** Stores a message, and returns its `clientSeq`. */
  async add(
    threadId: string,
    text: string,
    replyTo: string | null,
    { files = [], ttl, as }: Partial<Uploaded> = {},
    extras: Extras & Pick<QueuedMessage, "poll"> = {},
  ): Promise<number> {
    const { contents, device } = this.engine;
    const options = { ...extras, ...(replyTo !== null && { replyTo }), ...(files.length > 0 && { files }) };
    const clientSeq = await ((await contents.encryptionOf(threadId)) ?? contents.plain).queue(threadId, text, options);
    const outgoing = { ...options, clientSeq, threadId, text, at: Date.now(), error: null, as };
    // The message is queued, so the call must not fail. The first attempt stores a missing lifetime.
    await this.lifetime(outgoing, ttl).catch(() => undefined);
    if (as !== undefined) {
      this.keys.set(keyOf(device, clientSeq), as);
      // Its new id sorts before those of later messages in the outbox.
      this.engine.gone(threadId, as);
    }
    this.#waiting.set(clientSeq, outgoing);
    this.resend(outgoing);
    return clientSeq;
  }

  resend(outgoing: Outgoing): void {
    this.#setError(outgoing, null);
    this.run();
    this.engine.core.outbox.add(outgoing);
  }

  /** Fails the waiting messages. Uploads and reactions are attempted at once, so that the server rejects them too. */
  failAll(code: string): void {
    for (const outgoing of this.#waiting.values()) this.#setError(outgoing, outgoing.error ?? code, outgoing.reason);
    this.engine.core.wake();
  }

  /** Returns whether there was such a message. */
  async discard(thread: string, id: string): Promise<boolean> {
    const outgoing = this.find(thread, id);
    if (outgoing === undefined) return false;
    await this.engine.contents.giveUp(outgoing.clientSeq);
    this.#forget(outgoing);
    this.engine.gone(thread, pendingId(outgoing.clientSeq));
    this.run();
    return true;
  }

  /** Makes one attempt for the outbox. */
  async deliver({ clientSeq }: QueuedMessage): Promise<KeptMessage | null> {
    const { engine } = this;
    const outgoing = this.#waiting.get(clientSeq);
    if (outgoing?.error !== null) return null;
    // The outbox orders the messages of one thread, but those of a closed group are committed in its continuation.
    for (const other of this.#waiting.values()) {
      if (other.error !== null || other.clientSeq > clientSeq || !this.continues(outgoing.threadId, other.threadId)) continue;
      this.#isHolding = true;
      throw Object.assign(new Error("an earlier message is waiting"), { retryable: true });
    }
    try {
      if (engine.connection === "suspended") throw suspended();
      const ttlSeconds = await this.lifetime(outgoing);
      const kept = await engine.contents.deliver({ ...outgoing, ...(ttlSeconds > 0 && { ttlSeconds }) });
      this.#forget(outgoing);
      // A message for a closed group is committed in its continuation.
      if (kept?.threadId !== outgoing.threadId) engine.gone(outgoing.threadId, this.#shown(outgoing).id);
      if (kept !== null) {
        this.#slowDown(outgoing.threadId);
        await engine.sent(kept);
      }
      return kept;
    } catch (error) {
      const failure = failureOf(error);
      // The message stays queued for the next session.
      if (failure.code === "signed_out") throw Object.assign(failure, { retryable: true });
      // A message that needs a newer cluster version must not delay the following ones until the upgrade ends.
      if (!isRetryable(error) || failure.code === "not_activated") throw failure;
      const thread = engine.threads.get(outgoing.threadId);
      if (failure.code === "nobody" && thread?.group === false && thread.members.some(({ id }) => engine.people.known.get(id)?.deleted)) {
        throw new CallError("user_deleted", "the recipient has deleted their account");
      }
      if (failure.code === "slow_mode") this.#slowDown(outgoing.threadId, (error as MessengerError).retryAfter);
      // The `connection` store already reports a lost connection.
      const delay = failure.code === "offline" ? undefined : failure.code;
      if (delay !== outgoing.delay && this.#waiting.has(clientSeq)) engine.waits(this.#shown(Object.assign(outgoing, { delay })));
      throw error;
    }
  }

  failed({ clientSeq }: QueuedMessage, error: unknown): void {
    const outgoing = this.#waiting.get(clientSeq);
    if (outgoing !== undefined) this.#setError(outgoing, failureOf(error).code, rejectionOf(error));
    this.#release();
  }

  /** Retries the messages that wait for one of an earlier group. */
  #release(): void {
    if (this.#isHolding) this.run();
    this.#isHolding = false;
  }

  /** Records when slow mode allows the next message: after `retryAfter` seconds, or after its whole interval. */
  #slowDown(id: string, retryAfter?: number): void {
    const thread = this.engine.threads.get(id);
    const seconds = retryAfter ?? thread?.limits?.slowModeSeconds;
    if (thread && seconds) this.engine.set({ ...thread, slowUntil: Date.now() + seconds * 1000 });
  }

  #setError(outgoing: Outgoing, error: string | null, reason?: string): void {
    const isChanged = error !== outgoing.error;
    this.engine.waits(this.#shown(Object.assign(outgoing, { error, reason, delay: undefined })));
    if (!isChanged) return;
    const failures = [...this.#waiting.values()].flatMap(({ clientSeq, error }) => (error === null ? [] : [[clientSeq, error]]));
    if (this.engine.keyStoreError !== null) failures.push(...this.#unlisted);
    // If this fails, the messages are tried again at the next start.
    this.engine.database.setValue(FAILURES, Object.fromEntries(failures)).catch(() => undefined);
  }

  /** Returns a message's lifetime in seconds, or 0. The first result is stored, because all attempts must have the same body. */
  async lifetime(outgoing: Outgoing, ttl = this.engine.threads.get(outgoing.threadId)?.ttl ?? 0): Promise<number> {
    const stored = await this.engine.database.value<number>(lifetimeKey(outgoing.clientSeq));
    if (stored === undefined) await this.engine.database.setValue(lifetimeKey(outgoing.clientSeq), ttl);
    return stored ?? ttl;
  }

  #forget({ clientSeq }: Outgoing): void {
    this.#waiting.delete(clientSeq);
    this.#release();
    this.engine.database.setValue(lifetimeKey(clientSeq), undefined).catch(() => undefined);
  }

  #shown(outgoing: Outgoing): Message {
    return messageToSend(outgoing, this.engine.user, this.engine.device);
  }
}
