// Delivers what was written, in order and one at a time for each thread: a message that can't go yet holds up no other conversation.
// What a server refused for good is shown as failed; what met no server waits.

import type { FullEncryption, KeptMessage, MessageFile } from "messenger-sdk";
import type { Extras, Message } from "../../model";
import { failureOf, rejectionOf, UNREACHED } from "../failure";
import { extrasOf, keyOf, messageToSend, type Outgoing } from "./messages";

const PAUSE_MS = 1000;
const PAUSE_MAX_MS = 30_000;

/** The error code of each failed message, by `clientSeq`. */
export type Failures = Record<number, string>;

export interface OutboxOwner {
  readonly user: string;
  readonly device: string;
  members(thread: string): Promise<string[]>;
  /** Whether the other user of a direct conversation has deleted their account. */
  isAbandoned(thread: string): boolean;
  /** A message waits, and is not tried before this is done; `ttl` is that of its thread, unless it was written some time ago. */
  queued(clientSeq: number, thread: string, ttl?: number): Promise<void>;
  /** Stores the failed messages, so that a restart does not send them without the user's consent. */
  saveFailures(failures: Failures): Promise<void>;
  changed(message: Message): void;
  gone(thread: string, id: string): void;
  sent(kept: KeptMessage): Promise<void>;
}

/** What a message has whose files were uploaded first. */
export interface Uploaded {
  files: readonly MessageFile[];
  ttl: number;
  as: { id: string; key: string };
}

export class Outbox {
  /** Keys of messages that pages knew before they had a number. */
  readonly keys = new Map<string, string>();
  private readonly waiting = new Map<number, Outgoing>();
  /** Threads that are being delivered. */
  private readonly running = new Set<string>();
  private readonly pauses = new Set<() => void>();
  private isClosed = false;

  constructor(
    private readonly keep: FullEncryption,
    private readonly owner: OutboxOwner,
  ) {}

  async load(failures: Failures = {}): Promise<void> {
    for (const queued of await this.keep.waiting()) {
      const { clientSeq, threadId, text, replyTo = null, files = [] } = queued;
      // A `clientSeq` is the time at which the message was written, in microseconds.
      this.waiting.set(clientSeq, { clientSeq, thread: threadId, text, replyTo, files, extras: extrasOf(queued), at: Math.floor(clientSeq / 1000), error: failures[clientSeq] ?? null });
    }
  }

  /** What waits in a thread, oldest first. */
  of(thread: string): Message[] {
    return [...this.waiting.values()].filter((outgoing) => outgoing.thread === thread).map((outgoing) => this.shown(outgoing));
  }

  private shown(outgoing: Outgoing): Message {
    return messageToSend(outgoing, this.owner.user, this.owner.device);
  }

  /** Returns the message's `clientSeq`. */
  async add(thread: string, text: string, replyTo: string | null, { files = [], ttl, as }: Partial<Uploaded> = {}, extras: Extras = {}): Promise<number> {
    const clientSeq = await this.keep.queue(thread, text, { ...extras, ...(replyTo === null ? {} : { replyTo }), ...(files.length === 0 ? {} : { files }) });
    await this.owner.queued(clientSeq, thread, ttl);
    if (as !== undefined) this.keys.set(keyOf(this.owner.device, clientSeq), as.key);
    const outgoing = { clientSeq, thread, text, replyTo, files, extras, at: Date.now(), error: null, as };
    this.waiting.set(clientSeq, outgoing);
    this.owner.changed(this.shown(outgoing));
    this.run();
    return clientSeq;
  }

  find(thread: string, id: string): Outgoing | undefined {
    return [...this.waiting.values()].find((outgoing) => outgoing.thread === thread && this.shown(outgoing).id === id);
  }

  resend(outgoing: Outgoing): void {
    outgoing.error = null;
    void this.saveFailures();
    this.owner.changed(this.shown(outgoing));
    this.run();
  }

  private async saveFailures(): Promise<void> {
    const failures: Failures = {};
    for (const { clientSeq, error } of this.waiting.values()) if (error !== null) failures[clientSeq] = error;
    // If this fails, the messages are tried again at the next start.
    await this.owner.saveFailures(failures).catch(() => undefined);
  }

  /** Whether there was such a message. */
  async discard(thread: string, id: string): Promise<boolean> {
    const outgoing = this.find(thread, id);
    if (outgoing === undefined) return false;
    this.waiting.delete(outgoing.clientSeq);
    await this.keep.giveUp(outgoing.clientSeq);
    this.owner.gone(thread, id);
    return true;
  }

  /** Tries now, as when a connection stands again. */
  run(): void {
    this.wake();
    for (const { thread } of this.waiting.values()) {
      if (!this.running.has(thread) && !this.isClosed) void this.deliver(thread);
    }
  }

  private wake(): void {
    for (const end of this.pauses) end();
  }

  private pause(milliseconds: number): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        clearTimeout(timer);
        this.pauses.delete(end);
        resolve();
      };
      const timer = setTimeout(end, milliseconds);
      this.pauses.add(end);
    });
  }

  private async deliver(thread: string): Promise<void> {
    this.running.add(thread);
    let pause = PAUSE_MS;
    for (;;) {
      const next = [...this.waiting.values()].find((outgoing) => outgoing.thread === thread && outgoing.error === null);
      if (next === undefined || this.isClosed) break;
      try {
        const kept = await this.keep.deliver(next.clientSeq, await this.owner.members(thread));
        this.waiting.delete(next.clientSeq);
        if (kept !== null) await this.owner.sent(kept);
        pause = PAUSE_MS;
      } catch (error) {
        const { code = "internal", retryable = true } = error as { code?: string; retryable?: boolean };
        if (!this.waiting.has(next.clientSeq)) continue;
        next.reason = rejectionOf(error);
        if (!retryable) next.error = code;
        // A message that needs a newer cluster version must not hold up the following ones until the upgrade ends.
        else if (failureOf(error).code === "not_activated") next.error = "not_activated";
        else if (code === "nobody" && this.owner.isAbandoned(thread)) next.error = "user_deleted";
        if (next.error !== null) void this.saveFailures();
        // The page already reports a lost connection.
        const delay = next.error !== null || UNREACHED.has(code) ? null : code;
        if (next.error !== null || delay !== (next.delay ?? null)) {
          next.delay = delay;
          this.owner.changed(this.shown(next));
        }
        if (next.error !== null) continue;
        await this.pause(pause);
        pause = Math.min(pause * 2, PAUSE_MAX_MS);
      }
    }
    this.running.delete(thread);
  }

  close(): void {
    this.isClosed = true;
    this.wake();
  }
}
