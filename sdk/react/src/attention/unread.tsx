// The unread messages of all conversations.

import { markAllRead, markItemRead, unreadStore, type UnreadThread } from "messenger-sdk/chat";
import { useMemo, type ReactElement } from "react";
import { useStore } from "../hooks/store.js";
import { useUi } from "../shared/context.js";
import { ask } from "../shared/dialog.js";
import { wordsOf } from "../strings/words.js";
import type { ViewProps } from "./public.js";
import { ActionButton, Content, destinationOf, Excerpt, Frame, Items, useChatNames } from "./view.js";
import { report, wordsIn } from "./words.js";

export function UnreadView({ onOpen, onBack }: ViewProps): ReactElement {
  const ui = useUi();
  const { chat, t } = ui;
  const words = wordsIn(ui);
  const nameOfChat = useChatNames();
  const store = useMemo(() => unreadStore(chat, { replies: true }), [chat]);
  const hasItems = useStore(store, ({ data }) => data !== undefined && data.items.length > 0);
  const markAll = (): void =>
    ask(ui, words.markAllReadAsk, words.markAllReadHint, words.markAllRead, () => report(ui, markAllRead(chat, { replies: true })));
  const open = ({ thread, root, messages: [first] }: UnreadThread): void => onOpen(root && first ? destinationOf(first) : { thread });
  return (
    <Frame title={words.unread} onBack={onBack} actions={hasItems && <ActionButton label={words.markAllRead} onClick={markAll} />}>
      <Items store={store} empty={["checks", words.unreadEmpty, words.unreadEmptyHint]}>
        {(item) => (
          <li key={item.root ?? item.thread}>
            <div className="row card-head">
              <h3 className="grow">
                <button type="button" onClick={() => open(item)}>
                  <bdi>{item.root ? words.threadIn(nameOfChat(item.thread)) : nameOfChat(item.thread)}</bdi>
                </button>
              </h3>
              <ActionButton label={wordsOf(t).markRead} onClick={() => report(ui, markItemRead(chat, item))} />
            </div>
            {item.messages.map((message) => (
              <Excerpt key={message.id} by={message} at={message.at} onOpen={() => onOpen(destinationOf(message))}>
                <Content message={message} />
              </Excerpt>
            ))}
            {item.more && (
              <div className="card-actions">
                <button type="button" className="link" onClick={() => open(item)}>
                  {words.moreUnread(Math.max(1, item.count - item.messages.length))}
                </button>
              </div>
            )}
          </li>
        )}
      </Items>
    </Frame>
  );
}
