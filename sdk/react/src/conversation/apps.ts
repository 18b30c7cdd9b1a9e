// The Slack apps of the server, and their shortcuts. The code that displays and invokes an app is loaded on demand.

import { signal } from "@preact/signals-core";
import type { InstalledApp } from "messenger-sdk";
import type { Thread } from "messenger-sdk/chat";
import { printable } from "messenger-sdk/text";
import { useEffect } from "react";
import { cardsChunk } from "../chunks.js";
import { useStore } from "../hooks/store.js";
import { useUi, type Ui } from "../shared/context.js";
import { withLazy } from "../shared/lazy.js";
import { perUser } from "../shared/local.js";
import type { MenuItem } from "../shared/overlays.js";

const FRESH_MS = 60_000;

const listOf = /* @__PURE__ */ perUser(() => ({ apps: signal<readonly InstalledApp[]>([]), readAt: 0 }));

const allowsApps = ({ readable, left, state, channel }: Thread): boolean =>
  Boolean(readable) && !left && state === "accepted" && !channel?.archived;

/** Loads the apps, and returns the one that a direct conversation is with. */
export function useApp(thread: Thread): InstalledApp | undefined {
  const { chat, isOnline, partner, isBlocked } = useUi();
  const list = listOf(chat);
  const app = useStore(list.apps).find(({ bot_id }) => bot_id === partner(thread));
  // The app of an unknown bot may have just been installed.
  const isUnknown = !app && chat.people.peek().get(partner(thread) ?? "")?.bot;
  useEffect(() => {
    if (!thread.readable || !isOnline || Date.now() - list.readAt < (isUnknown ? 1000 : FRESH_MS)) return;
    list.readAt = Date.now();
    // An earlier server does not have the route.
    chat.api
      .get("/v1/slack-apps")
      .then(({ apps }) => (list.apps.value = [...apps]))
      .catch(() => undefined);
  }, [thread.readable, isOnline, isUnknown]);
  return allowsApps(thread) && !isBlocked(thread) ? app : undefined;
}

/** The shortcuts for a message, or else the global ones. Each label names the app that receives it. */
export function shortcutItems(ui: Ui, thread: Thread, message?: string): MenuItem[] {
  const apps = allowsApps(thread) ? listOf(ui.chat).apps.peek() : [];
  return apps.flatMap(({ bot_id: bot, name: app, shortcuts }) =>
    shortcuts
      .filter(({ type }) => type === (message ? "message" : "global") && !ui.chat.blocks.peek().includes(bot))
      .map(({ name, callback_id: callback }): MenuItem => ({
        icon: "apps",
        label: printable(`${name} · ${app}`),
        run: () => withLazy(cardsChunk, ({ runShortcut }) => runShortcut(ui, { thread: thread.id, bot, callback, message }), ui.fail),
      })),
  );
}
