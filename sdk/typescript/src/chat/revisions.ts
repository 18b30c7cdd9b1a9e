// Decides from the revisions in `caught_up` which data that is not replayed must be requested again.
//
// Owns: the device's resume id, and the revision at which each kind of data was loaded.
// Must not know: how the data is requested.
// Invariants: a revision is recorded only for a request that started after its `caught_up`. Without revisions,
// nothing counts as current.

import type { Revisions } from "../generated/schema.js";
import type { Engine } from "./engine.js";
import { UNKNOWN } from "./messages/holes.js";
import type { Collection } from "./model.js";

const RESUME_ID = "resume_id";
/** No frame reports a change of the cluster's limits, or of the blocks before cluster version 12, so revisions are trusted only for this time. */
const RECENT_MS = 60_000;

export class RevisionTracker {
  resumeId: string | undefined;
  /** Those of the last `caught_up`. */
  #last: Revisions | undefined;
  /** When the current connection caught up. */
  #caughtUpAt: number | undefined;
  readonly #loaded = new Map<string, string>();

  constructor(private readonly engine: Engine) {}

  async load(): Promise<void> {
    this.resumeId = await this.engine.database.value<string>(RESUME_ID);
  }

  /** Whether the server reports it if a replay does not continue the last one. */
  get isSupported(): boolean {
    return this.#last !== undefined;
  }

  /** The revisions of the current connection, if it has just caught up. */
  get recent(): Revisions | undefined {
    return Math.abs(Date.now() - (this.#caughtUpAt ?? 0)) < RECENT_MS ? this.#last : undefined;
  }

  disconnected(): void {
    this.#caughtUpAt = undefined;
  }

  /** Takes the revisions of `caught_up`, and returns the collections that may have changed. */
  async take(revisions: Revisions | undefined): Promise<Collection[]> {
    const { engine, resumeId } = this;
    const before = revisions?.resume_id === resumeId ? this.#last : undefined;
    if (revisions?.resume_id !== resumeId) {
      this.resumeId = revisions?.resume_id;
      try {
        // The cluster was restored or replaced, or another client has acknowledged this device's frames.
        if (resumeId) await this.#invalidate();
        await engine.database.setValue(RESUME_ID, this.resumeId);
      } catch {
        // The next start presents the old id, and so reloads too.
      }
      // This follows the writes, so that open timelines do not reload while the engine is still offline.
      if (resumeId) engine.push({ t: "restored" });
    }
    [this.#last, this.#caughtUpAt] = [revisions, Date.now()];
    const changed: Collection[] = [];
    if (!before || before.collections !== revisions?.collections)
      changed.push("notification_preferences", "sidebar", "saved", "reminders", "scheduled_messages");
    if (!before || before.account !== revisions?.account) changed.push("account");
    if (before && changed.includes("account")) engine.people.want([engine.user], true);
    return changed;
  }

  /** A value that changes with this data, and with each refresh of the lists. It is `undefined` until the connection has caught up. */
  of(...kinds: ("account" | "private_data")[]): string | undefined {
    const last = this.#caughtUpAt === undefined ? undefined : this.#last;
    return last && [last.resume_id, this.engine.lists.refreshedAt, ...kinds.map((kind) => last[kind])].join();
  }

  /** Calls `load`, unless its last call under this name succeeded at the same revision. */
  async ifChanged(name: string, revision: string | undefined, load: () => Promise<unknown>): Promise<void> {
    if (revision && this.#loaded.get(name) === revision) return;
    this.#loaded.delete(name);
    await load();
    if (revision) this.#loaded.set(name, revision);
  }

  /**
   * Marks the lists and every thread's history as stale. A page of history is requested again when it is next displayed, and is merged
   * into the stored messages. None is discarded, because a ciphertext can be decrypted only once.
   */
  #invalidate(): Promise<void> {
    const { engine } = this;
    engine.cache.reset();
    for (const thread of engine.threads.values()) engine.set({ ...thread, holes: [...UNKNOWN] });
    return engine.lists.doubtAll();
  }
}
