/**
 * A device's position in the cluster's history, and the steps that follow a change of that history.
 *
 * For example, an operator restores last night's backup, and the device sends an encrypted message. The server rejects the position with
 * `history_changed`. The owner resets its state, the encryption replaces its group keys, and only then does the device adopt the new
 * token. The message is then encrypted again and sent with the new position.
 *
 * Owns: the history token, the greatest message id, and the order of those steps.
 * Must not know: transports, and what the owner resets.
 * Invariants: a token of another history is adopted only after the reset and the key replacement are durable, so a crash repeats them. No
 * ciphertext that was created before a change is sent with a position from after it. A message id counts only if it arrived on a
 * connection or in a response for which the server accepted the position, because an id of the new history would hide a lost one.
 */
import type { Encryption } from "../encryption/types.js";
import { MessengerError } from "../errors.js";
import type { Storage } from "../storage/types.js";

const KEY = "history";
const MESSAGE_ID = /^[0-9A-Z]{26}$/;
/** The attempts of one operation, if the history changes during each of them. */
export const ATTEMPTS_MAX = 3;

/** The server no longer has everything that this device has seen, for example because it was restored from a backup. */
export interface Reload {
  /** RFC 3339. Nothing before this time was lost. It is `null` if the time is unknown. */
  readonly branchedAt: string | null;
}

export interface PositionOwner {
  /** Durably resets the state that assumes that the server remembers something. It must not send requests, which wait for it. */
  readonly reset: (reload: Reload) => Promise<void>;
  /** Called after the new token is adopted, and again after a restart if it did not finish. It may send requests. */
  readonly report: (reload: Reload) => Promise<unknown>;
  /** Drops the connection, because a response has shown that it belongs to an earlier history. */
  readonly reconnect: () => void;
}

interface Stored {
  token?: string | undefined;
  messageId?: string | undefined;
  /** The history changed while the client ran without encryption. */
  hasStaleKeys?: boolean | undefined;
  unreported?: Reload | undefined;
}

type Keys = Pick<Encryption, "historyChanged">;

/** A retryable error for an operation that cannot run until the device has adopted the new history. */
export function changingError(cause?: unknown): MessengerError {
  return new MessengerError("The cluster's history has changed", { code: "history_changed", retryable: true, cause });
}

export class HistoryPosition {
  owner: PositionOwner | undefined;
  /** Counts the detected changes. */
  changes = 0;
  readonly #storage: Storage;
  #state: Stored = {};
  #keys: Keys | undefined;
  /** The change that was detected and is not adopted yet. It remains after a failure. */
  #due: { readonly token: string | undefined; readonly reload: Reload } | undefined;
  #adopting: Promise<void> | undefined;
  #reporting: Promise<void> | undefined;
  /** The operations of {@link encrypting} that are running. */
  readonly #encrypting = new Set<Promise<unknown>>();
  #savedId = "";
  #lastWrite: Promise<unknown> = Promise.resolve();
  #isWriteQueued = false;

  constructor(storage: Storage) {
    this.#storage = storage;
  }

  /** Reads the stored position, and replaces the group keys if they have missed a change. */
  async load(keys: Keys | undefined): Promise<void> {
    this.#keys = keys;
    this.#state = JSON.parse((await this.#storage.get(KEY)) ?? "{}") as Stored;
    this.#savedId = this.#state.messageId ?? "";
    if (!keys || !this.#state.hasStaleKeys) return;
    await keys.historyChanged?.();
    this.#state.hasStaleKeys = undefined;
    this.#saveSoon();
  }

  get token(): string | undefined {
    return this.#state.token;
  }

  /** The value to present to the server. It is not valid while {@link isChanging}. */
  get value(): string | undefined {
    const { token, messageId } = this.#state;
    return token && messageId ? `${token}.${messageId}` : token;
  }

  get isChanging(): boolean {
    return this.#due !== undefined;
  }

  /** Adopts a token that the server returned for a position that it accepted. */
  accept(token: string | null | undefined): void {
    if (!token || token === this.#state.token || this.#due) return;
    this.#state.token = token;
    this.#saveSoon();
  }

  /** Records a message of the current history. */
  saw(id: unknown): void {
    if (typeof id !== "string" || !MESSAGE_ID.test(id) || id <= (this.#state.messageId ?? "") || !this.#state.token) return;
    this.#state.messageId = id;
    this.#saveSoon();
  }

  /** Waits for the write that covers a message id, or for all writes. */
  async saved(id?: string): Promise<void> {
    if (id === undefined || id > this.#savedId) await this.#lastWrite;
  }

  /** Records that the server has rejected the position. {@link settle} then adopts `token`. */
  reject(token: string | undefined, reload: Reload): void {
    this.changes++;
    this.#due = { token, reload };
    this.#state.messageId = undefined;
    this.#savedId = "";
  }

  /** Completes a detected change. After a failure, the next call starts it again. */
  async settle(): Promise<void> {
    while (this.#due) await (this.#adopting ??= this.#adopt(this.#due).finally(() => (this.#adopting = undefined)));
  }

  /** Reports a change to the owner, unless that has been done. */
  async report(): Promise<void> {
    const { unreported } = this.#state;
    if (!unreported) return;
    await (this.#reporting ??= this.#report(unreported).finally(() => (this.#reporting = undefined)));
  }

  /**
   * Runs an operation that encrypts and sends, and repeats it if a change made it fail. A change waits for `operation` to end, so any
   * request that waits for a change belongs in `prepare`.
   */
  async encrypting<P, T>(prepare: () => Promise<P>, operation: (prepared: P) => Promise<T>): Promise<T> {
    let cause: unknown;
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      while (this.#due) await this.settle();
      const { changes } = this;
      const prepared = await prepare();
      if (changes !== this.changes) continue;
      const running = operation(prepared);
      this.#encrypting.add(running);
      try {
        return await running;
      } catch (error) {
        if (changes === this.changes) throw error;
        cause = error;
      } finally {
        this.#encrypting.delete(running);
      }
    }
    throw changingError(cause);
  }

  async #adopt({ token, reload }: { token: string | undefined; reload: Reload }): Promise<void> {
    const { changes } = this;
    try {
      await Promise.allSettled(this.#encrypting);
      await this.owner?.reset(reload);
      await this.#keys?.historyChanged?.();
      await this.#lastWrite;
      const adopted = { token, hasStaleKeys: this.#keys ? undefined : true, unreported: reload };
      await this.#storage.set(KEY, JSON.stringify(adopted));
      // Another change was detected meanwhile, and the recorded message id belongs to that one.
      if (changes !== this.changes) return;
      this.#state = { ...adopted, messageId: this.#state.messageId };
    } catch (cause) {
      throw changingError(cause);
    }
    this.#due = undefined;
    if (this.#state.messageId) this.#saveSoon();
    this.report().catch(() => undefined);
  }

  async #report(reload: Reload): Promise<void> {
    await this.owner?.report(reload);
    if (this.#state.unreported !== reload) return;
    this.#state.unreported = undefined;
    this.#saveSoon();
  }

  /** Combines the changes that occur during a write into the next one. A failed write is repeated with the next change. */
  #saveSoon(): void {
    if (this.#isWriteQueued || this.#due) return;
    this.#isWriteQueued = true;
    this.#lastWrite = this.#lastWrite.then(() => this.#write()).catch(() => undefined);
  }

  async #write(): Promise<void> {
    this.#isWriteQueued = false;
    // The stored position must stay in the earlier history until the change is adopted.
    if (this.#due) return;
    const { messageId = "" } = this.#state;
    const { changes } = this;
    await this.#storage.set(KEY, JSON.stringify(this.#state));
    if (changes === this.changes) this.#savedId = messageId;
  }
}
