// The unread messages of all conversations.

import { markAllRead, unreadStore } from "messenger-sdk/chat";
import { useMemo, type ReactElement } from "react";
import { useStore } from "../hooks/store.js";
import { useUi } from "../shared/context.js";
import { ask } from "../shared/dialog.js";
import type { ViewProps } from "./public.js";
import { ActionButton, Content, destinationOf, Excerpt, Frame, Items, useChatNames } from "./view.js";
import { report, wordsIn } from "./words.js";

export function UnreadView({ onOpen, onBack }: ViewProps): ReactElement {
  const ui = useUi();
  const { chat, t, attempt } = ui;
  const words = wordsIn(ui);
  const nameOfChat = useChatNames();
  const store = useMemo(() => unreadStore(chat), [chat]);
  const hasItems = useStore(store, ({ data }) => data !== undefined && data.items.length > 0);
  const markAll = (): void => ask(ui, words.markAllReadAsk, words.markAllReadHint, words.markAllRead, () => report(ui, markAllRead(chat)));
  return (
    <Frame title={words.unread} onBack={onBack} actions={hasItems && <ActionButton label={words.markAllRead} onClick={markAll} />}>
      <Items store={store} empty={["checks", words.unreadEmpty, words.unreadEmptyHint]}>
        {({ thread, count, messages, more }) => (
          <li key={thread}>
            <div className="row card-head">
              <h3 className="grow">
                <button type="button" onClick={() => onOpen({ thread })}>
                  <bdi>{nameOfChat(thread)}</bdi>
                </button>
              </h3>
              <ActionButton label={t.markRead} onClick={() => void attempt("markUnread", { thread, on: false })} />
            </div>
            {messages.map((message) => (
              <Excerpt key={message.id} by={message} at={message.at} onOpen={() => onOpen(destinationOf(message))}>
                <Content message={message} />
              </Excerpt>
            ))}
            {more && (
              <div className="card-actions">
                <button type="button" className="link" onClick={() => onOpen({ thread })}>
                  {words.moreUnread(Math.max(1, count - messages.length))}
                </button>
              </div>
            )}
          </li>
        )}
      </Items>
    </Frame>
  );
}
