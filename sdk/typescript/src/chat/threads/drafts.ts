// The drafts of a thread and of its reply threads. Pure.

import type { StoredThread } from "../storage/database.js";
import type { Args } from "../tabs/calls.js";

function withEntry<T>(entries: Record<string, T> | undefined, key: string, value: T | null): Record<string, T> {
  const others = Object.entries(entries ?? {}).filter(([other]) => other !== key);
  return Object.fromEntries(value ? [...others, [key, value]] : others);
}

export function withDraft(before: StoredThread, { root, text, mode }: Omit<Args<"draft">, "thread">): StoredThread {
  const thread = mode === undefined ? before : { ...before, draftModes: withEntry(before.draftModes, root ?? "", mode) };
  if (text === undefined) return thread;
  return root === undefined ? { ...thread, draft: text } : { ...thread, replyDrafts: withEntry(thread.replyDrafts, root, text) };
}
