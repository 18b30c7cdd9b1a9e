// State that outlives components, such as chosen files and decoded pictures.
//
// Invariant: it belongs to one user of one chat, and is discarded when that chat closes or changes its user.

import type { Chat } from "messenger-sdk/chat";

/** Returns an accessor that creates the state on first use. `dispose` releases its resources. */
export function perUser<T>(create: (chat: Chat) => T, dispose?: (state: T) => void): (chat: Chat) => T {
  const states = new WeakMap<Chat, T>();
  return (chat) => {
    if (!states.has(chat)) {
      const state = create(chat);
      const user = chat.me.peek()?.id;
      states.set(chat, state);
      const stop = chat.me.subscribe((me) => {
        if (me?.id === user) return;
        stop();
        states.delete(chat);
        dispose?.(state);
      });
    }
    return states.get(chat) as T;
  };
}
