// The panel of one reply thread: its root, the replies and a composer. On a narrow screen it covers the conversation.
//
// Owns: marking replies as read, and the follow button.
// Must not know: how unread replies are counted.

import { isPending, isSaid, isWrittenBy, place, withPrivate, type Row } from "messenger-sdk/chat";
import { printable } from "messenger-sdk/text";
import { useEffect, useMemo, useRef, useState } from "react";
import { cardsChunk } from "../chunks.js";
import { Footer } from "../composer/footer.js";
import { useReplies } from "../hooks/replies.js";
import { useStore } from "../hooks/store.js";
import { handlersIn, type MessageActions, type MessageHandlers } from "../message/actions.js";
import { PrivateRow, usePrivateMessages } from "../message/bots.js";
import { estimate, MessageRow } from "../message/message.js";
import { useReferenced } from "../message/referenced.js";
import { Warnings } from "../security/warnings.js";
import { isClosed, useUi } from "../shared/context.js";
import { focus, focused } from "../shared/dom.js";
import { Icon, IconButton } from "../shared/icons.js";
import { isComposing, nativeOf } from "../shared/keys.js";
import { useLazy } from "../shared/lazy.js";
import { moreIcons } from "../shared/more-icons.js";
import { ConnectionNotice } from "../shared/notice.js";
import { replaceable } from "../shared/parts.js";
import { useHandlers } from "../shared/stable.js";
import { conversationWords } from "../strings/conversation.js";
import { wordsOf } from "../strings/words.js";
import { useApp } from "./apps.js";
import { useTarget } from "./jump.js";
import { beginEdit, paneOf } from "./pane.js";
import { useReading } from "./reading.js";
import { useAnnouncement, useListPane } from "./timeline.js";
import { VirtualList } from "./virtual.js";

export interface ReplyThreadOptions extends Omit<MessageHandlers, "onSelectMessage"> {
  /** The id of the message that the replies belong to. */
  root: string;
  /** Adds a close button. Escape also calls it. */
  onClose?: (() => void) | undefined;
  autoFocus?: boolean | undefined;
}

export const ReplyPanel = /* @__PURE__ */ replaceable(
  "ReplyThread",
  function ReplyPanel({ thread, root, onClose, autoFocus, ...handlers }) {
    const { chat, t, fullPage, me, isOnline, titleOf, explain, attempt } = useUi();
    const words = wordsOf(t);
    const panel = useRef<HTMLElement>(null);
    const pane = paneOf(chat, thread.id, root);
    const jump = (id: string): void => paneOf(chat, thread.id).list?.jump(id);
    const { list, view, isViewed, attributes } = useListPane(pane, jump);
    const [seen, setSeen] = useState("");
    const timeline = useReplies(thread.id, root);
    const { messages: replies, more: hasMore, error } = timeline;
    const privateMessages = usePrivateMessages(thread.id, root);
    const news = useAnnouncement(timeline, privateMessages);
    const first = useReferenced(thread.id, root);
    const app = useApp(thread);
    const assistant = useStore(chat.assistants).findLast((other) => other.root === root);
    const cards = useLazy(cardsChunk, Boolean(assistant ?? app));
    const followed = thread.followed?.[root];
    const opened = useRef(followed?.unread ? followed.read : null);

    const rows = useMemo(
      () =>
        replies
          .filter(({ hidden }) => !hidden)
          .map((message): Row & { kind: "message" } => ({ kind: "message", key: message.key, at: message.at, upTo: message.id, message })),
      [replies],
    );
    const allRows = useMemo(() => withPrivate(rows, privateMessages), [rows, privateMessages]);
    const lit = useTarget(pane, rows, list);
    const target = useStore(pane.target);
    const [pages, setPages] = useState(0);
    const lacksTarget = target !== null && timeline.ready && hasMore && !error && !replies.some(({ id }) => id === target);
    useEffect(() => void (lacksTarget && timeline.loadOlder().then(() => setPages(pages + 1))), [lacksTarget, pages]);
    const actions = useHandlers<MessageActions>({
      ...handlersIn(handlers),
      edit: (message) => beginEdit(pane, message),
      jump,
    });

    useEffect(() => void (isOnline && chat.call("replyThread", { root }).catch(() => undefined)), [isOnline]);
    useEffect(() => {
      // On a touch screen the field is not focused, and the conversation behind the panel is hidden.
      if ((autoFocus ?? fullPage) && !panel.current?.contains(focused())) focus(panel.current);
    }, []);

    // At the end of the list, the marker also passes the replies that are not displayed.
    const upTo =
      seen === rows.at(-1)?.upTo || isPending(seen) || (rows.length === 0 && timeline.ready && !hasMore) ? (followed?.last ?? "") : seen;
    useEffect(() => {
      if ((followed?.unread || followed?.unreadPartial) && upTo > followed.read && isViewed())
        void chat.call("replyThread", { root, readUpTo: upTo }).catch(() => undefined);
    }, [upTo, followed?.unread, followed?.unreadPartial, isOnline, view]);

    // A mention of everyone is unread here even if the user does not follow the reply thread.
    const hasOrphan = followed === undefined && (thread.orphanMention ?? "") > thread.read;
    const mention = hasOrphan
      ? replies.findLast(({ id, mentionAll }) => mentionAll && id > thread.read && (id <= seen || isPending(seen)))?.id
      : undefined;
    useEffect(() => {
      if (mention !== undefined && !isPending(mention) && isViewed())
        void chat.call("replyThread", { root, readUpTo: mention }).catch(() => undefined);
    }, [mention, isOnline, view]);

    const firstUnread = rows.find(({ message }) => opened.current !== null && message.id > opened.current && !isWrittenBy(message, me));
    const reading = useReading({ thread, root, timeline, rows: allRows, read: opened.current === "" ? root : opened.current, firstUnread });
    const count = replies.filter(isSaid).length;
    return (
      <aside
        ref={panel}
        className="replies"
        aria-label={words.thread}
        tabIndex={-1}
        onKeyDown={(event) => event.key === "Escape" && !event.defaultPrevented && !isComposing(nativeOf(event)) && onClose?.()}
      >
        <header className="bar">
          <span className="lines">
            <h2 className="clip">{assistant?.title ? <bdi>{printable(assistant.title)}</bdi> : words.thread}</h2>
            <bdi className="clip quiet small">{titleOf(thread)}</bdi>
          </span>
          {!thread.left && (
            <button
              type="button"
              className="chip"
              title={words.followHint}
              aria-pressed={followed !== undefined}
              onClick={() => void attempt("replyThread", { root, following: followed === undefined })}
            >
              <Icon name={moreIcons.bell} size={16} filled={followed !== undefined} />
              {followed === undefined ? words.follow : words.following}
            </button>
          )}
          {onClose && <IconButton icon="close" label={words.closeThread} onClick={() => onClose()} />}
        </header>
        <div className="when-alone">
          <Warnings thread={thread} />
        </div>
        <div {...attributes}>
          <VirtualList
            {...reading.props}
            estimate={(row) => estimate(row)}
            label={conversationWords(t).replies(count)}
            handle={list}
            onSeen={(row) => setSeen(row.upTo)}
            header={
              <div className="root">
                {first && !first.hidden ? (
                  <MessageRow
                    thread={thread}
                    message={first}
                    newDay
                    first
                    last
                    isFirstUnread={false}
                    highlighted={false}
                    actions={actions}
                  />
                ) : (
                  <p className="note">{first === undefined ? t.loading : t.unavailable}</p>
                )}
                {error && !isClosed(error) && (
                  <p className="wrong" role="alert">
                    {explain(error)}
                  </p>
                )}
                <p className="or">
                  {!hasMore ? (
                    count === 0 ? (
                      words.noReplies
                    ) : (
                      conversationWords(t).replies(count)
                    )
                  ) : reading.isLoading || (!timeline.ready && !error) ? (
                    t.loading
                  ) : (
                    <button type="button" className="link" onClick={() => void timeline.loadOlder()}>
                      {words.olderReplies}
                    </button>
                  )}
                </p>
              </div>
            }
            render={(row, index) => {
              if (row.kind === "private") return <PrivateRow thread={thread} message={row.message} />;
              const { newDay, ...run } = place(allRows, index);
              const isNewDay = newDay && (index > 0 || new Date(first?.at ?? 0).toDateString() !== new Date(row.at).toDateString());
              return (
                <MessageRow
                  thread={thread}
                  message={row.message}
                  newDay={isNewDay}
                  {...run}
                  isFirstUnread={row === firstUnread}
                  highlighted={lit === row.message.id}
                  actions={actions}
                />
              );
            }}
          />
        </div>
        <div className="when-alone">
          <div className="sr" aria-live="polite">
            {news}
          </div>
          <ConnectionNotice />
        </div>
        {cards && first && (assistant ?? app?.is_assistant) && (
          <cards.AssistantControls thread={thread} app={app} state={assistant} root={first} replies={replies} />
        )}
        <Footer thread={thread} root={root} autoFocus={autoFocus} />
      </aside>
    );
  },
);
