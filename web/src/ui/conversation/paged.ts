// Lists of messages that are loaded apart from a conversation's timeline: the replies to an old root, and the gallery.

import { useEffect, useRef, useState } from "preact/hooks";
import { withChanges, type Message } from "messenger-sdk/chat";
import { changedMessages, explain } from "../../state/store";

/** Merges messages into a list that is ordered by id. */
export function merged(messages: readonly Message[], changed: readonly Message[]): readonly Message[] {
  return withChanges({ messages, more: false, ready: true }, changed).messages;
}

/** Calls `take` with every batch of new and changed messages. */
export function useChanges(take: (changed: readonly Message[]) => void): void {
  useEffect(() => {
    const earlier = changedMessages.peek();
    return changedMessages.subscribe((changed) => changed !== earlier && take(changed));
  }, []);
}

export interface Paged {
  /** Oldest first. */
  messages: readonly Message[];
  more: boolean;
  isLoading: boolean;
  /** Why the last page failed; empty if it did not. */
  wrong: string;
  load(): void;
}

/** Loads a page of older messages at each `load`, and keeps the list current. `belongs` selects the new messages to add. */
export function usePaged(page: (cursor: string | null) => Promise<{ messages: Message[]; cursor: string | null }>, belongs: (message: Message) => boolean): Paged {
  const [state, setState] = useState<Omit<Paged, "load">>({ messages: [], more: true, isLoading: false, wrong: "" });
  const next = useRef<{ cursor: string | null; isLoading: boolean }>({ cursor: null, isLoading: false });
  useChanges((changed) =>
    setState((before) => {
      const taken = changed.filter((message) => message.outgoing === null && (belongs(message) || before.messages.some(({ id }) => id === message.id)));
      return taken.length === 0 ? before : { ...before, messages: merged(before.messages, taken) };
    }),
  );
  const load = (): void => {
    if (next.current.isLoading) return;
    next.current.isLoading = true;
    setState((before) => ({ ...before, isLoading: true, wrong: "" }));
    page(next.current.cursor).then(
      ({ messages, cursor }) => {
        next.current = { cursor, isLoading: false };
        // A change that arrived during the request is newer than the page.
        setState((before) => ({ messages: merged(messages, before.messages), more: cursor !== null, isLoading: false, wrong: "" }));
      },
      (error: unknown) => {
        next.current.isLoading = false;
        setState((before) => ({ ...before, isLoading: false, wrong: explain(error) }));
      },
    );
  };
  return { ...state, load };
}
