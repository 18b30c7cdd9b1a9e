/**
 * Owns: deleting messages for the user, and applying the deletions that the user's other devices made.
 * Must not know: how a device's copy of a message is erased.
 * Invariant: the stored count advances only after the messages that it covers are erased, so an interrupted sync is repeated.
 */
import type { Answer, Api } from "../api.js";
import type { Contents } from "./contents.js";
import { isInaccessible } from "../errors.js";
import type { Events } from "../events.js";
import { Seen } from "../realtime/seen.js";
import type { Storage } from "../storage/types.js";

/** The storage prefix of the number of a thread's deletions that this device has applied. */
const APPLIED = "deleted_for_me/";
const BATCH_MAX = 100;
const REPORTED_MAX = 10_000;
const PATH = "/v1/threads/{thread_id}/deleted-for-me";

export interface DeletionsParts {
  readonly api: Api;
  readonly contents: Contents;
  readonly events: Events;
  readonly storage: Storage;
}

/** Fetches a thread's deletions after the first `applied` of `count`. It returns none if the user has left the thread. */
export async function* deletedSince(api: Api, threadId: string, applied: number, count: number): AsyncGenerator<Answer<"get", typeof PATH>> {
  try {
    // The server's count is lower than the device's after a restore from a backup.
    for (let after = count < applied ? 0 : applied; after < count; ) {
      const page = await api.get(PATH, { path: { thread_id: threadId }, query: { after } });
      yield page;
      if (page.count <= after) return;
      after = page.count;
    }
  } catch (error) {
    if (!isInaccessible(error)) throw error;
  }
}

export class Deletions {
  readonly #parts: DeletionsParts;
  /** A deletion by this device arrives twice: in the response, and in a `me` frame. */
  readonly #reported = new Seen(REPORTED_MAX);

  constructor(parts: DeletionsParts) {
    this.#parts = parts;
  }

  async delete(threadId: string, messageIds: readonly string[]): Promise<void> {
    for (let at = 0; at < messageIds.length; at += BATCH_MAX) {
      const batch = messageIds.slice(at, at + BATCH_MAX);
      await this.#parts.api.post(PATH, { path: { thread_id: threadId }, body: { message_ids: batch } });
      await this.#erase(threadId, batch);
    }
  }

  /** Applies the deletions that this device lacks. `count` is the `deleted_for_me` of the thread's settings. */
  async sync(threadId: string, count: number | undefined): Promise<void> {
    if (count === undefined) return;
    const { api, storage } = this.#parts;
    const applied = Number((await storage.get(APPLIED + threadId)) ?? 0);
    for await (const page of deletedSince(api, threadId, applied, count)) {
      await this.#erase(threadId, page.message_ids);
      await storage.set(APPLIED + threadId, String(page.count));
    }
  }

  /** Forgets which deletions were applied, because the server may use their positions again. */
  async reset(): Promise<void> {
    const { storage } = this.#parts;
    await storage.write((await storage.entries(APPLIED)).map(([key]) => [key]));
  }

  async #erase(threadId: string, messageIds: readonly string[]): Promise<void> {
    await this.#parts.contents.erase(threadId, messageIds);
    for (const id of messageIds) {
      if (this.#reported.knows(id)) continue;
      this.#reported.add(id, "");
      await this.#parts.events.emit("removed", { id });
    }
  }
}
