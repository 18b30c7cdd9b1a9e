// The inbox: mentions, replies in followed reply threads, and reactions.

import { inboxStore, markInboxSeen, type InboxKind } from "messenger-sdk/chat";
import { useEffect, useMemo, useState, type ReactElement } from "react";
import { Emoji } from "../emoji/emoji.js";
import { useStore } from "../hooks/store.js";
import { useUi } from "../shared/context.js";
import { moreIcons } from "../shared/more-icons.js";
import type { ViewProps } from "./public.js";
import { Content, destinationOf, Excerpt, Filters, Frame, Items, useChatNames } from "./view.js";
import { wordsIn } from "./words.js";

export function InboxView({ onOpen, onBack }: ViewProps): ReactElement {
  const ui = useUi();
  const { chat, t } = ui;
  const words = wordsIn(ui);
  const nameOfChat = useChatNames();
  const [filter, setFilter] = useState<InboxKind | "all">("all");
  const [unreadOnly, setUnreadOnly] = useState(false);
  const store = useMemo(
    () => inboxStore(chat, { kind: filter === "all" ? undefined : filter, unread: unreadOnly }),
    [chat, filter, unreadOnly],
  );

  // A reaction counts as seen once it is displayed, but keeps its marker while the view is open.
  const [marked] = useState(() => new Set<string>());
  const unseen = useStore(store).data?.items.filter(({ kind, unread }) => kind === "reaction" && unread) ?? [];
  useEffect(() => {
    if (unseen.length === 0) return undefined;
    for (const { id } of unseen) marked.add(id);
    const markSeen = (): void => void markInboxSeen(chat).catch(() => undefined);
    // In a list of unread items, they would disappear before the user has read them.
    return unreadOnly ? markSeen : markSeen();
  }, [store, unseen.length > 0]);

  const contexts = { mention: words.mentionedIn, reply: words.repliedIn, reaction: words.reactedIn };
  return (
    <Frame
      title={words.inbox}
      onBack={onBack}
      actions={
        <label className="box small">
          <input type="checkbox" checked={unreadOnly} onChange={(event) => setUnreadOnly(event.currentTarget.checked)} />
          {words.unreadOnly}
        </label>
      }
      filters={<Filters labels={words.filters} value={filter} onChange={setFilter} />}
    >
      <Items store={store} empty={[moreIcons.inbox, words.inboxEmpty, words.inboxEmptyHint]}>
        {({ id, kind, message, by, emoji, at, unread }) => (
          <li key={id} className={unread || marked.has(id) ? "fresh" : ""}>
            <Excerpt
              by={kind === "reaction" ? { sender: by } : message}
              at={at}
              onOpen={() => onOpen(destinationOf(message))}
              context={
                <>
                  {(unread || marked.has(id)) && <span className="sr">{t.unread} </span>}
                  {emoji !== undefined && <Emoji text={emoji} />} {contexts[kind](nameOfChat(message.thread))}
                </>
              }
            >
              <Content message={message} />
            </Excerpt>
          </li>
        )}
      </Items>
    </Frame>
  );
}
