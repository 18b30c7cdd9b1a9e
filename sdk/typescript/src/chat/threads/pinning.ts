// Pins the displayed members of a thread in the encryption's store.

import type { FullEncryption } from "../../index.js";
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
}
