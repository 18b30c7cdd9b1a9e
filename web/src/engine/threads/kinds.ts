// Decides whether a thread is end-to-end encrypted or readable by the server.
//
// Owns: the rule for conflicting reports of a thread's kind.
// Must not know: where a report came from, or how messages are stored.
// Invariant: a thread that this device has seen as encrypted never becomes readable. Every conflict is recorded in `disputed`.

import type { StoredThread } from "../storage/database";
import { UNKNOWN } from "../messages/holes";

/** Applies the invariant to a thread that is about to replace `before`. `hasEncrypted` is set if the device holds an encrypted message of it. */
export function withKind(before: StoredThread | undefined, thread: StoredThread, hasEncrypted: boolean): StoredThread {
  const isEncrypted = hasEncrypted || !thread.readable || (before !== undefined && !before.readable);
  if (!isEncrypted) return thread;
  // The encrypted store has none of the messages that were displayed until now.
  if (before?.readable) return { ...thread, readable: false, disputed: true, last: null, holes: [...UNKNOWN] };
  return thread.readable || (before?.disputed && !thread.disputed) ? { ...thread, readable: false, disputed: true } : thread;
}
