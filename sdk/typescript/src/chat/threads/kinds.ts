// Decides whether a thread is end-to-end encrypted or readable by the server.
//
// Owns: the rule for conflicting reports of a thread's kind.
// Must not know: how messages are stored.
// Invariant: a thread that this device has seen as encrypted never becomes readable. Every conflict is recorded in `disputed`.

import type { StoredThread } from "../storage/database.js";
import { UNKNOWN } from "../messages/holes.js";
import { isSignedGroup, type KindRules } from "../../messages/kinds.js";
import type { Engine } from "../engine.js";
import type { Kind } from "../model.js";

/** Applies the invariant to a thread that is about to replace `before`. `hasEncrypted` is set if the device holds an encrypted message of it. */
export function withKind(before: StoredThread | undefined, thread: StoredThread, hasEncrypted: boolean): StoredThread {
  const isEncrypted = hasEncrypted || isSignedGroup(thread.id) || !thread.readable || (before !== undefined && !before.readable);
  if (!isEncrypted) return thread;
  // The encrypted store has none of the messages that were displayed until now.
  if (before?.readable) return { ...thread, readable: false, disputed: true, last: null, holes: [...UNKNOWN] };
  return thread.readable || (before?.disputed && !thread.disputed) ? { ...thread, readable: false, disputed: true } : thread;
}

/** The kinds of the engine's threads. A thread that is not listed counts as encrypted. */
export class ListedKinds implements KindRules {
  readonly allowsReadable = true;
  readonly #confirmed = new Set<string>();

  constructor(private readonly engine: Engine) {}

  /** Checks a readable thread against the encrypted store, which may hold restored messages of it. Call it before sending anything. */
  async confirm(thread: string): Promise<void> {
    const { engine } = this;
    if (!engine.isReadable(thread)) return;
    if (engine.encryption && (await engine.encryption.pinEncryption(thread, "server")) !== "server") engine.sawEncrypted(thread);
    else this.#confirmed.add(thread);
  }

  /** A readable thread is confirmed before its first use, because it may have been listed after a restore. */
  readonly of = async (thread: string): Promise<Kind> => {
    if (!this.#confirmed.has(thread)) await this.confirm(thread);
    return this.engine.isReadable(thread) ? "server" : "e2e";
  };

  readonly known = this.of;
  readonly forSend = this.of;

  async admitsPlain(thread: string): Promise<boolean> {
    return (await this.of(thread)) === "server";
  }

  async record(thread: string, reported: Kind): Promise<Kind> {
    if (reported !== (await this.of(thread))) this.engine.dispute(thread);
    return this.of(thread);
  }
}
