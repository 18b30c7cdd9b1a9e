// Pins the displayed members of a thread in the encryption's store.

import { EncryptionError, type FullEncryption } from "../../encryption/types.js";
import type { StoredThread } from "../storage/database.js";

/** Pins a thread's members before the encryption first handles the thread. Pinning all threads at once would cost a write for each. */
export class Pinning {
  private readonly pinned = new Set<string>();

  constructor(private readonly keep: FullEncryption) {}

  async ensure(thread: StoredThread | undefined): Promise<void> {
    if (thread === undefined || thread.readable || this.pinned.has(thread.id)) return;
    await this.keep.pinMembers(
      thread.id,
      thread.members.map(({ id }) => id),
      !thread.group,
    );
    this.pinned.add(thread.id);
  }

  /** Like {@link ensure}, but accepts that the store has pinned other users. */
  ensureIfUnpinned(thread: StoredThread | undefined): Promise<void> {
    return this.ensure(thread).catch((error: unknown) => {
      if (!(error instanceof EncryptionError && error.code === "unexpected_recipient")) throw error;
    });
  }
}
