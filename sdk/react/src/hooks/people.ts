// The hooks that request information about a user.

import type { Person, Presence } from "messenger-sdk/chat";
import { useEffect } from "react";
import { useChat } from "./provider.js";
import { useStore } from "./store.js";
import { useConnection } from "./stores.js";

/** Requests a user's presence. Returns `undefined` while it is unknown, or if the user hides it. */
export function usePresence(user: string | null | undefined): Presence | undefined {
  const chat = useChat();
  const isOnline = useConnection() === "online";
  useEffect(() => void (user && isOnline && chat.call("presence", { user }).catch(() => undefined)), [chat, user, isOnline]);
  return useStore(chat.presence, (presence) => presence.get(user ?? ""));
}

/** Returns a user's profile, and requests it if it is unknown. */
export function usePerson(user: string | null | undefined): Person | undefined {
  const chat = useChat();
  const person = useStore(chat.people, (people) => people.get(user ?? ""));
  const isWanted = useConnection() === "online" && !person;
  useEffect(() => void (user && isWanted && chat.call("wantPeople", { users: [user] }).catch(() => undefined)), [chat, user, isWanted]);
  return person;
}
