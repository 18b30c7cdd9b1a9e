// The drafts of a thread and of its reply threads. Pure.

import type { StoredThread } from "../storage/database.js";

export function withDraft(thread: StoredThread, root: string | undefined, text: string): StoredThread {
  if (root === undefined) return { ...thread, draft: text };
  const drafts = Object.entries({ ...thread.replyDrafts, [root]: text });
  return { ...thread, replyDrafts: Object.fromEntries(drafts.filter(([, draft]) => draft !== "")) };
}
