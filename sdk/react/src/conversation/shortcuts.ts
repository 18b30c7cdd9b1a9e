// The menu entries for the shortcuts of Slack apps. Only code that is loaded on demand imports this module.

import type { Thread } from "messenger-sdk/chat";
import { printable } from "messenger-sdk/text";
import { cardsChunk } from "../chunks.js";
import type { Ui } from "../shared/context.js";
import { withLazy } from "../shared/lazy.js";
import type { MenuItem } from "../shared/overlays.js";
import { moreIcons } from "../shared/more-icons.js";
import { allowsApps, appListOf } from "./apps.js";

/** The shortcuts for a message, or else the global ones. Each label names the app that receives it. */
export function shortcutItems(ui: Ui, thread: Thread, message?: string): MenuItem[] {
  const apps = allowsApps(thread) ? appListOf(ui.chat).apps.peek() : [];
  return apps.flatMap(({ bot_id: bot, name: app, shortcuts }) =>
    shortcuts
      .filter(({ type }) => type === (message ? "message" : "global") && !ui.chat.blocks.peek().includes(bot))
      .map(({ name, callback_id: callback }): MenuItem => ({
        icon: moreIcons.apps,
        label: printable(`${name} · ${app}`),
        run: () => withLazy(cardsChunk, ({ runShortcut }) => runShortcut(ui, { thread: thread.id, bot, callback, message }), ui.fail),
      })),
  );
}
