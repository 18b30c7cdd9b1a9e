// Whether the composer offers polls. They exist only in a readable thread, on a server that has polls.

import { signal } from "@preact/signals-core";
import type { Thread } from "messenger-sdk/chat";
import { useEffect } from "react";
import { useStore } from "../hooks/store.js";
import { useUi } from "../shared/context.js";
import { perUser } from "../shared/local.js";

const supportOf = /* @__PURE__ */ perUser(() => signal(false));

export function useHasPolls(thread: Thread): boolean {
  const { chat, isOnline } = useUi();
  const support = supportOf(chat);
  const isSupported = useStore(support);
  useEffect(() => {
    if (!thread.readable || isSupported || !isOnline) return;
    chat.call("hasPolls", {}).then(
      (hasPolls) => (support.value = hasPolls),
      () => undefined,
    );
  }, [thread.readable, isOnline]);
  return Boolean(thread.readable) && isSupported;
}
