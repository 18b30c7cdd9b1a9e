/** Publishes a device's keys, recovers unreadable messages, and keeps signed groups up to date. */
import { Backoff, Pauses, type Pause } from "./backoff.js";
import type { Encryption, Taken } from "./encryption/types.js";
import { isHeld, isRetryable } from "./errors.js";
import { isSignedGroup } from "./messages/kinds.js";

const PAUSE: Pause = { first: 500, ceiling: 30_000 };
const RECOVER_MAX_MS = 10 * 60_000;
/** Combines a burst of member changes, and gives their author time to sign them first. */
const GROUP_DELAY_MS = 500;

export interface UpkeepHandlers {
  /** Receives the messages that became readable when their group keys were fetched. */
  readonly onReadable: (taken: Taken) => Promise<void>;
  readonly onError: (error: unknown) => void;
  /** Whether an earlier run published the keys of this store. Default: `false`. */
  readonly wasPublished?: () => Promise<boolean>;
  /** Called after each connection or synchronization, once the cluster has the keys. */
  readonly onPublished?: () => Promise<void>;
  /** Called after each recovery, which also fetches the changed devices of users who have a warning. */
  readonly onRecovered?: () => void;
}

/** A hold can last for days, so it uses the single timer of `recover` instead of starting retries with each call. */
function pauseIfHeld(error: unknown): number {
  if (isHeld(error)) return PAUSE.ceiling;
  throw error;
}

/** The background work of encryption; one thing at a time. */
export class Upkeep {
  /** No resend is requested or served before this time. */
  pausedUntil = 0;
  readonly #encryption: Encryption;
  readonly #handlers: UpkeepHandlers;
  readonly #retries = new Pauses();
  #working: Promise<void> = Promise.resolve();
  #isPublished = false;
  #isSynchronizationDue = false;
  #recovery: ReturnType<typeof setTimeout> | undefined;
  /** Whether `#recovery` fires at once. A recovery that ends meanwhile must not postpone it. */
  #isRecoveryDue = false;
  /** The groups whose check has not started. */
  readonly #dueGroups = new Set<string>();
  readonly #closing = new AbortController();

  constructor(encryption: Encryption, handlers: UpkeepHandlers) {
    this.#encryption = encryption;
    this.#handlers = handlers;
  }

  /** The connection stands, for the first time or again. */
  connected(): void {
    this.#do(() => this.#checkKeys());
  }

  /** Adopts the account key, verifications and warnings that another of the user's devices may have put into the backup. */
  synchronize(): void {
    if (this.#isSynchronizationDue) return;
    this.#isSynchronizationDue = true;
    this.#do(async () => {
      this.#isSynchronizationDue = false;
      if (this.#isPublished && (await this.#encryption.recoveryKey())) await this.#checkKeys();
    });
  }

  /** Resolves after the first attempt to publish the keys, and starts one if necessary. */
  async published(): Promise<void> {
    if (this.#isPublished) return;
    this.connected();
    await this.#working;
  }

  /** One-time keys run out. */
  publish(): void {
    this.#do(() => this.#encryption.publish());
  }

  /** Fetches missing group keys, and then requests and serves resends. */
  recover(after = 0): void {
    if (this.#isClosed()) return;
    clearTimeout(this.#recovery);
    this.#isRecoveryDue = after === 0;
    this.#recovery = setTimeout(() => {
      this.#isRecoveryDue = false;
      this.#do(async () => {
        await this.#fetchKeys();
        const pause = this.pausedUntil - Date.now();
        const next = pause > 0 ? pause : await this.#encryption.recover().catch(pauseIfHeld);
        this.#handlers.onRecovered?.();
        if (next !== null && !this.#isRecoveryDue) this.recover(Math.min(next, RECOVER_MAX_MS));
      });
    }, after);
  }

  /**
   * Reads a signed group's log soon. A device must see a join before its link expires, and an admin's device signs the removals and
   * confirmations that are due.
   */
  checkGroup(threadId: string, backoff = new Backoff(PAUSE), after = GROUP_DELAY_MS): void {
    if (!isSignedGroup(threadId) || this.#dueGroups.has(threadId) || this.#isClosed()) return;
    this.#dueGroups.add(threadId);
    void this.#retries.wait(after).then(() => {
      this.#do(async () => {
        this.#dueGroups.delete(threadId);
        await this.#encryption.signedMembers?.(threadId, false).catch((error: unknown) => {
          // Otherwise the user has left the group, or its log is invalid, which the next send reports.
          if (isRetryable(error)) this.checkGroup(threadId, backoff, backoff.next());
        });
      });
    });
  }

  /** Does nothing more; what is under way ends with the encryption. */
  close(): void {
    this.#closing.abort();
    clearTimeout(this.#recovery);
    this.#retries.wake();
  }

  async #checkKeys(): Promise<void> {
    if (this.#isPublished || (await this.#handlers.wasPublished?.())) await this.#encryption.publishIfGone();
    else await this.#encryption.publish();
    this.#isPublished = true;
    await this.#handlers.onPublished?.();
  }

  async #fetchKeys(): Promise<void> {
    if (!this.#encryption.fetchKeys) return;
    try {
      // `recover` runs next in any case.
      await this.#handlers.onReadable({ ...(await this.#encryption.fetchKeys()), recover: false });
    } catch (error) {
      if (isRetryable(error) || this.#isClosed()) throw error;
      // A resend can still recover the messages.
      this.#handlers.onError(error);
    }
  }

  #isClosed(): boolean {
    return this.#closing.signal.aborted;
  }

  #do(work: () => Promise<unknown>, backoff = new Backoff(PAUSE)): void {
    this.#working = this.#working.then(async () => {
      if (this.#isClosed()) return;
      try {
        await work();
      } catch (error) {
        if (this.#isClosed()) return;
        if (!isRetryable(error)) {
          this.#handlers.onError(error);
          return;
        }
        void this.#retries.wait(backoff.next()).then(() => {
          this.#do(work, backoff);
        });
      }
    });
  }
}
