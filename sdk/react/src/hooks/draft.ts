import { draftOf } from "messenger-sdk/chat";
import { useCallback, useState } from "react";
import { useChat } from "./provider.js";
import { useStore } from "./store.js";
import { useMe } from "./stores.js";

/** Returns the draft of a thread, or of a reply under `root`, and a function that stores it. Set it to "" before sending. */
export function useDraft(id: string, root?: string): [text: string, setText: (text: string) => void] {
  const chat = useChat();
  const user = useMe()?.id;
  const stored = useStore(chat.threads, (threads) => {
    const thread = threads.get(id);
    return thread ? draftOf(thread, root) : "";
  });
  // A controlled field needs the text at once, but the engine stores it asynchronously.
  const [unsaved, setUnsaved] = useState<{ owner: unknown; text: string } | null>(null);
  const setText = useCallback(
    function owner(text: string): void {
      const edit = { owner, text };
      setUnsaved(edit);
      // After a failure, the text stays in the field.
      chat.call("draft", { thread: id, root, text }).then(
        () => setUnsaved((latest) => (latest === edit ? null : latest)),
        () => undefined,
      );
    },
    [chat, user, id, root],
  );
  return [unsaved?.owner === setText ? unsaved.text : stored, setText];
}
