// The bar of a direct conversation with a Slack app, its prompts, and its Home tab.

import type { InstalledApp } from "messenger-sdk";
import { useEffect, type ReactElement } from "react";
import { useUi } from "../shared/context.js";
import type { ThreadProps } from "../shared/parts.js";
import cards from "../strings/generated/cards.js";
import { stringsOf } from "../strings/index.js";
import { AppPrompts, NewAssistantThread } from "./assistant.js";
import { Home } from "./home.js";

interface AppTabsProps extends ThreadProps {
  app: InstalledApp;
  isHome: boolean;
  onHome(isHome: boolean): void;
  /** Opens a reply thread. */
  onRoot(root: string): void;
}

export function AppTabs({ thread, app, isHome, onHome, onRoot }: AppTabsProps): ReactElement {
  const { chat, t } = useUi();
  const words = stringsOf(t, cards);
  useEffect(() => {
    if (!isHome) chat.call("reportAppEvent", { thread: thread.id, event: { type: "messages_opened" } }).catch(() => undefined);
  }, [isHome]);
  if (!app.has_home && !app.is_assistant) return <AppPrompts thread={thread} app={app} />;
  return (
    <>
      <div className="app-tabs">
        {app.has_home &&
          [true, false].map((home) => (
            <button key={String(home)} type="button" className="chip" aria-pressed={home === isHome} onClick={() => onHome(home)}>
              {home ? words.home : words.messages}
            </button>
          ))}
        {app.is_assistant && !isHome && <NewAssistantThread thread={thread} app={app} onRoot={onRoot} />}
      </div>
      {isHome ? <Home thread={thread} app={app} /> : <AppPrompts thread={thread} app={app} />}
    </>
  );
}
