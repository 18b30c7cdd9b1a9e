/** Caches the members of threads, and pins them in the device's encryption. */
import type { Api } from "./api.js";
import { EncryptionError, type Encryption } from "./encryption/types.js";
import type { Thread, ThreadFrame } from "./generated/schema.js";
import { mismatch, reportedKind, type Kinds } from "./messages/kinds.js";

/** Threads remembered at most. */
const THREADS_MAX = 1024;

export class Members {
  readonly #api: Api;
  readonly #userId: string;
  readonly #encryption: Encryption | undefined;
  readonly #kinds: Kinds;
  readonly #known = new Map<string, Promise<readonly string[]>>();

  constructor(api: Api, userId: string, encryption: Encryption | undefined, kinds: Kinds) {
    this.#kinds = kinds;
    this.#api = api;
    this.#userId = userId;
    this.#encryption = encryption;
  }

  /** The ids of an encrypted thread's members. Rejects if the server reports the thread as readable. */
  of(threadId: string): Promise<readonly string[]> {
    const known = this.#known.get(threadId);
    if (known) return known;
    if (this.#known.size >= THREADS_MAX) this.#known.clear();
    const asked = this.#ask(threadId);
    this.#known.set(threadId, asked);
    asked.catch(() => {
      this.forget(threadId);
    });
    return asked;
  }

  /** Pins this user and `userIds` as the members of a thread. */
  async pin(threadId: string, userIds: readonly string[], direct: boolean): Promise<void> {
    if (!this.#encryption) return;
    const members = [...new Set([this.#userId, ...userIds])];
    if (direct && members.length > 2) {
      throw new EncryptionError({ code: "unexpected_recipient", message: "the server lists a third user in a direct thread", retryable: false });
    }
    await this.#encryption.pinMembers?.(threadId, members, direct);
  }

  /** Applies a `thread` frame. */
  async changed({ thread_id: threadId, op, thread }: ThreadFrame): Promise<void> {
    this.forget(threadId);
    if (op !== "created" || thread?.type !== "1_TO_1" || thread.encryption === "server") return;
    try {
      await this.pin(threadId, idsOf(thread), true);
    } catch (error) {
      // A frame whose handler throws is redelivered forever. The next send to the thread reports the error instead.
      if (!(error instanceof EncryptionError && error.code === "unexpected_recipient")) throw error;
    }
  }

  forget(threadId: string): void {
    this.#known.delete(threadId);
  }

  /** Forgets all: changes may have been missed. */
  clear(): void {
    this.#known.clear();
  }

  async #ask(threadId: string): Promise<readonly string[]> {
    const thread = await this.#api.get("/v1/threads/{thread_id}", { path: { thread_id: threadId } });
    if (reportedKind(thread) === "server") throw mismatch("the server reports the thread as readable, but the message is to be encrypted (see allowReadable)");
    await this.#kinds.record(threadId, "e2e");
    if (thread.type === "1_TO_1") await this.pin(threadId, idsOf(thread), true);
    return idsOf(thread);
  }
}

function idsOf(thread: Thread): string[] {
  return thread.participants.map(({ user_id }) => user_id);
}
