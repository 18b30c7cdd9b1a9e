// Opens the parts of a conversation that are loaded on demand, and listens for keyboard shortcuts.

import { dialogs, route } from "../../state/route";
import { account, explain, say } from "../../state/store";
import { hasCommand, isComposing } from "#react/shared/keys";

type Extras = typeof import("./on-demand");

export const loadExtras = (): Promise<Extras> => import("./on-demand");

export function withExtras(use: (extras: Extras) => void): void {
  loadExtras().then(use, (error: unknown) => say(explain(error)));
}

export type Shortcut = "switcher" | "help" | "search" | "unread" | "previous" | "next" | "previousUnread" | "nextUnread";

function shortcutOf(event: KeyboardEvent): Shortcut | undefined {
  const { key, shiftKey } = event;
  // Some layouts need Shift for the slash.
  if (hasCommand(event)) return key === "/" ? "help" : shiftKey ? (key.toLowerCase() === "f" ? "search" : undefined) : key.toLowerCase() === "k" ? "switcher" : undefined;
  if (!event.altKey || event.ctrlKey || event.metaKey) return undefined;
  if (key === "ArrowUp") return shiftKey ? "previousUnread" : "previous";
  if (key === "ArrowDown") return shiftKey ? "nextUnread" : "next";
  // Option changes the character on an Apple keyboard.
  return shiftKey && event.code === "KeyU" ? "unread" : undefined;
}

export function listenForShortcuts(): void {
  addEventListener("keydown", (event) => {
    const isInChats = account.peek() !== null && ["list", "thread", "view", "search"].includes(route.peek().page) && dialogs.peek().length === 0;
    const shortcut = isInChats && !event.defaultPrevented && !isComposing(event) ? shortcutOf(event) : undefined;
    if (shortcut === undefined) return;
    event.preventDefault();
    withExtras(({ runShortcut }) => runShortcut(shortcut));
  });
}
