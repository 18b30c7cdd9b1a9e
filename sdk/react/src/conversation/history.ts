// The messages and notes of a conversation, including those of the groups that it continues.

import { historyStore, lineageOf, type Note, type Thread } from "messenger-sdk/chat";
import { useMemo } from "react";
import { useChat } from "../hooks/provider.js";
import { useStore } from "../hooks/store.js";
import { usePaged, type PagedTimeline } from "../hooks/timelines.js";

interface History {
  timeline: PagedTimeline;
  /** The thread itself, and then the earlier groups. */
  lineage: readonly Thread[];
  notes: readonly Note[];
}

export function useHistory(thread: Thread): History {
  const chat = useChat();
  const timeline = usePaged(useMemo(() => historyStore(chat, thread.id), [chat, thread.id]));
  // Only a continued group renders again when other threads change.
  const all = useStore(chat.threads, (threads) => (thread.continues ? threads : undefined));
  const lineage = all ? lineageOf(all, thread.id).flatMap((id) => all.get(id) ?? []) : [thread];
  const notes = useMemo(() => {
    // A later change to an old group does not apply to its continuation.
    const notesOf = ({ notes }: Thread, index: number): Note[] => notes.filter(({ at }) => at < (lineage[index - 1]?.created ?? Infinity));
    return lineage.map(notesOf).reverse().flat();
  }, [thread.notes, all]);
  return { timeline, lineage, notes };
}
