// Finds the message that a quote or a pin refers to: in the timeline, the device's store or the cluster.

import { failureOf, position, type Message } from "messenger-sdk/chat";
import { useEffect, useState } from "react";
import { useStore } from "../hooks/store.js";
import { useUi } from "../shared/context.js";

/** Returns `undefined` while loading, and `null` if the user cannot see the message, for example because it was sent before they joined. */
export function useReferenced(thread: string, id: string | undefined): Message | null | undefined {
  const { chat, isOnline } = useUi();
  const loaded = useStore(chat.timeline(thread), ({ messages }) => {
    const message = messages[position(messages, id ?? "")];
    return message?.id === id ? message : undefined;
  });
  const [found, setFound] = useState<{ id: string; message: Message | null } | null>(null);
  useEffect(() => {
    if (loaded !== undefined || id === undefined) return;
    chat.call("message", { thread, id }).then(
      (message) => setFound({ id, message }),
      (error: unknown) => ["not_found", "not_a_member", "forbidden"].includes(failureOf(error).code) && setFound({ id, message: null }),
    );
  }, [loaded === undefined, id, isOnline]);
  useEffect(() => {
    if (loaded !== undefined) return undefined;
    return chat.onMessages((changed) => {
      const message = changed.findLast((other) => other.id === id && other.thread === thread);
      if (message !== undefined) setFound({ id: message.id, message });
    });
  }, [loaded === undefined, id]);
  return loaded ?? (found?.id === id ? found?.message : undefined);
}
