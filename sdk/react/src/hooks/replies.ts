// The hook that returns a reply thread. It is separate, so that its store is loaded with the reply panel.

import { repliesStore } from "messenger-sdk/chat";
import { useMemo } from "react";
import { useChat } from "./provider.js";
import { useMe } from "./stores.js";
import { usePaged, type PagedTimeline } from "./timelines.js";

export function useReplies(id: string, root: string): PagedTimeline {
  const chat = useChat();
  const user = useMe()?.id;
  return usePaged(useMemo(() => repliesStore(chat, id, root), [chat, user, id, root]));
}
