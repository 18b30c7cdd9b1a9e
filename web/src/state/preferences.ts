// What this browser remembers of how its user likes the client.

import { effect, signal, type Signal } from "@preact/signals";

function stored<T>(name: string, initial: T): Signal<T> {
  const key = `messenger.${name}`;
  let value = initial;
  try {
    const text = localStorage.getItem(key);
    if (text !== null) value = JSON.parse(text) as T;
  } catch {
    // No storage, or somebody else's value: the preference begins anew.
  }
  const result = signal(value);
  effect(() => {
    const text = JSON.stringify(result.value);
    try {
      if (localStorage.getItem(key) !== text) localStorage.setItem(key, text);
    } catch {
      // Full or forbidden: it lasts as long as the page.
    }
  });
  addEventListener("storage", (event) => {
    if (event.key === key && event.newValue !== null) result.value = JSON.parse(event.newValue) as T;
  });
  return result;
}

export interface Account {
  /** The name of its local store. */
  id: string;
  name: string;
  /** Whether its data lasts only as long as the page, because the browser has no working IndexedDB. */
  isInMemory?: boolean;
}

export const preference = {
  theme: stored<"system" | "light" | "dark">("theme", "system"),
  /** Empty: the browser's. */
  language: stored("language", ""),
  messageLayout: stored<"auto" | "compact" | "bubbles">("messageLayout", "auto"),
  /** The keys of the collapsed sidebar sections. */
  collapsed: stored<string[]>("collapsed", []),
  notify: stored("notify", false),
  emoji: stored<string[]>("emoji", []),
  /** The warnings and reminders that the user has closed. */
  dismissed: stored<string[]>("dismissed", []),
  /** The device token of the last sign-in with a password. It does not name the user, so it can outlive a sign-out. */
  deviceToken: stored("deviceToken", ""),
  /** Whether content from other apps may be waiting for a chat. */
  hasShares: stored("hasShares", false),
  accounts: stored<Account[]>("accounts", []),
  current: stored<string>("current", ""),
};
