// One hook for each store, except those of messages, profiles and presence.

import { statusOf, type Connection, type Person, type Thread, type UserStatus } from "messenger-sdk/chat";
import { useEffect, useMemo, useState } from "react";
import { useChat } from "./provider.js";
import { useStore } from "./store.js";

/** Returns `null` until the user is identified. */
export function useMe(): Person | null {
  return useStore(useChat().me);
}

export function useConnection(): Connection {
  return useStore(useChat().connection);
}

/** Returns the threads to list, most recently active first. */
export function useConversations(): readonly Thread[] {
  return useStore(useChat().conversations);
}

/** Returns the number of unread conversations. */
export function useUnreadTotal(): number {
  return useStore(useChat().unreadTotal);
}

export function useThread(id: string): Thread | undefined {
  return useStore(useChat().threads, (threads) => threads.get(id));
}

/** Returns the ids of the other users who are typing. It also watches the thread, so that its members' presence is received. */
export function useTyping(id: string): readonly string[] {
  const chat = useChat();
  const isOnline = useConnection() === "online";
  useEffect(() => void (isOnline && chat.call("watch", { thread: id }).catch(() => undefined)), [chat, id, isOnline]);
  const users = useStore(chat.typing, (typing) => typing.get(id));
  return useMemo(() => [...(users?.keys() ?? [])].filter((user) => user !== chat.me.peek()?.id), [chat, users]);
}

/** Returns the status of a known user, and `null` once it expires. */
export function useStatus(user: string | null | undefined): UserStatus | null {
  const status = statusOf(useStore(useChat().people, (people) => people.get(user ?? "")));
  const [checks, setChecks] = useState(0);
  useEffect(() => {
    if (!status?.expires) return;
    // A timer does not count the time during which the device sleeps, so the expiry is checked at least once a minute.
    const timer = setTimeout(() => setChecks(checks + 1), Math.min(status.expires - Date.now(), 60_000));
    return () => clearTimeout(timer);
  }, [status?.expires, checks]);
  return status;
}
