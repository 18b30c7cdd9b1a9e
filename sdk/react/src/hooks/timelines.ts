// The hooks that return messages.

import type { Attachment, Message, Timeline, TimelineStore } from "messenger-sdk/chat";
import { useMemo } from "react";
import { useChat } from "./provider.js";
import { initialValues, useStore } from "./store.js";

export type PagedTimeline = Timeline & Pick<TimelineStore, "loadOlder">;

/** A file of an unsent message. */
export interface Upload extends Attachment {
  message: Message;
}

const UNLOADED: Timeline = { messages: [], more: true, ready: false };

export function usePaged(store: TimelineStore): PagedTimeline {
  initialValues.set(store, UNLOADED);
  const timeline = useStore(store);
  // The function may be used as an event handler.
  const loadOlder = useMemo(() => (downTo?: unknown) => store.loadOlder(typeof downTo === "string" ? downTo : undefined), [store]);
  return useMemo(() => ({ ...timeline, loadOlder }), [timeline, loadOlder]);
}

/** Loads the latest page of a conversation, including replies and unsent messages. */
export function useTimeline(id: string): PagedTimeline {
  return usePaged(useChat().timeline(id));
}

/** Returns the files of a conversation's unsent messages, each with its `progress` and `error`. */
export function useUploads(id: string): readonly Upload[] {
  const { messages } = useTimeline(id);
  return useMemo(
    () => messages.flatMap((message) => (message.outgoing ? message.files.map((file) => ({ ...file, message })) : [])),
    [messages],
  );
}
