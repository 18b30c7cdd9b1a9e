// Messages that the user deleted for themselves.
//
// Owns: their ids, erasing their local copies, and applying the deletions made on other devices.
// Must not know: how a store keeps a message.
// Invariant: a thread's `erased` count advances only after the copies are erased, so a crash repeats the work.

import { MessengerError } from "messenger-sdk";
import type { Engine } from "../engine";
import { request } from "../untyped";

const HIDDEN = "hidden_messages";
/** Messages that are searched for one to display in the conversation list. */
const PREVIEW_DEPTH = 150;

export class HiddenMessages {
  private ids = new Set<string>();

  constructor(private readonly engine: Engine) {}

  async load(): Promise<void> {
    this.ids = new Set(await this.engine.database.value<string[]>(HIDDEN));
  }

  has(id: string): boolean {
    return this.ids.has(id);
  }

  /** Hides messages that the server has already recorded as deleted for this user. */
  async erase(thread: string, ids: readonly string[]): Promise<void> {
    const { engine } = this;
    for (const id of ids) this.ids.add(id);
    await engine.database.setValue(HIDDEN, [...this.ids]);
    for (const id of ids) await engine.took(await engine.keep.take({ t: "del", thread_id: thread, id, reason: "sender", seq: 0 }));
  }

  /** If a thread's last message is hidden, displays the one before it in the list. */
  async replacePreview(thread: string): Promise<void> {
    const { engine } = this;
    const last = engine.thread(thread).last?.id ?? "";
    if (!this.has(last)) return;
    const kept = (await engine.keep.history(thread, PREVIEW_DEPTH)).findLast(({ id }) => !this.has(id));
    if (engine.thread(thread).last?.id === last) engine.set({ ...engine.thread(thread), last: kept === undefined ? null : engine.shown(kept) });
  }

  /** Applies the deletions that the threads' settings report and this device has not applied. */
  async sync(): Promise<void> {
    const { engine } = this;
    for (const { id, left, erased = 0, deletedForMe = 0 } of [...engine.threads.values()]) {
      try {
        for (let after = erased; after < deletedForMe && !left; ) {
          const page = await request<{ message_ids: string[]; count: number }>(engine.api, "GET", "/v1/threads/{id}/deleted-for-me", { path: { id }, query: { after } });
          if (page.count <= after) break;
          await this.erase(id, page.message_ids);
          engine.set({ ...engine.thread(id), erased: (after = page.count) });
          await engine.save();
        }
      } catch (error) {
        // One thread that is no longer accessible must not block the others.
        if (!(error instanceof MessengerError) || error.retryable) throw error;
      }
    }
  }
}
