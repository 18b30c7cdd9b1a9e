// The messages of a conversation: paging, jumps and the read marker.

import { isPending, isWrittenBy, joinedLate, place, replyCounts, rowsOf, unreadSince, withPrivate } from "messenger-sdk/chat";
import { useEffect, useMemo, useRef, useState } from "react";
import { membershipChunk } from "../chunks.js";
import { useStore } from "../hooks/store.js";
import { handlersIn, type MessageActions, type MessageHandlers } from "../message/actions.js";
import { PrivateRow, usePrivateMessages } from "../message/bots.js";
import { estimate, MessageRow, ReplyCount } from "../message/message.js";
import { DateSeparator, NoteRow } from "../message/notes.js";
import { ThreadAvatar } from "../shared/avatar.js";
import { useUi } from "../shared/context.js";
import { badgeOf } from "../shared/counts.js";
import { Icon } from "../shared/icons.js";
import { useLazy } from "../shared/lazy.js";
import { replaceable } from "../shared/parts.js";
import { useHandlers } from "../shared/stable.js";
import { conversationWords } from "../strings/conversation.js";
import { useHistory } from "./history.js";
import { useJump, useTarget } from "./jump.js";
import { beginEdit, paneOf } from "./pane.js";
import { useReading } from "./reading.js";
import { useAnnouncement, useListPane } from "./timeline.js";
import { VirtualList } from "./virtual.js";

/** Messages of before this device from which on older ones are loaded by hand. */
const MANY = 50;

export interface MessageListOptions extends MessageHandlers {
  /** The root of the open reply thread, or `null` for none. Without this prop, the component keeps that state itself. */
  root?: string | null | undefined;
  onRootChange?: ((root: string | null) => void) | undefined;
  /** The id of a message to load, scroll to and highlight. `onJump` is called when that starts. */
  jumpTo?: string | undefined;
  onJump?: (() => void) | undefined;
  /** The ids of the selected messages. While it is set, each message has a checkbox that calls `onSelectMessage`. */
  selection?: ReadonlySet<string> | null | undefined;
}

export const Beginning = /* @__PURE__ */ replaceable("Beginning", function Beginning({ thread }) {
  const { chat, t, me, titleOf } = useUi();
  const membership = useLazy(membershipChunk, thread.group && !thread.readable);
  const first = thread.readable ? chat.timeline(thread.id).peek().messages[0] : undefined;
  return (
    <>
      <ThreadAvatar thread={thread} size="l" />
      <strong>
        <bdi>{titleOf(thread)}</bdi>
      </strong>
      {thread.channel && thread.about && <p dir="auto">{thread.about}</p>}
      <span className="quiet small">
        {joinedLate(thread, me, first?.at)
          ? conversationWords(t).joinedLate
          : thread.channel
            ? conversationWords(t).channelBeginning
            : conversationWords(t).beginning}
      </span>
      <span className="seal small">
        <Icon name={thread.readable ? "eye" : "lock"} size={15} />
        {thread.readable ? t.readableHere : t.encryptedHere}
      </span>
      {membership && <membership.MembershipNote thread={thread} />}
    </>
  );
});

export const Messages = /* @__PURE__ */ replaceable(
  "MessageList",
  function Messages({ thread, root, onRootChange, jumpTo, onJump, selection, ...handlers }) {
    const { chat, t, me, explain } = useUi();
    const { id } = thread;
    const pane = paneOf(chat, id);
    const { timeline, lineage, notes } = useHistory(thread);
    const isReady = useStore(chat.ready);
    const stored = useMemo(() => rowsOf(timeline, notes), [timeline, notes]);
    const privateMessages = usePrivateMessages(id);
    const rows = useMemo(() => withPrivate(stored, timeline.ready ? privateMessages : []), [stored, privateMessages]);
    const counts = useMemo(() => replyCounts(timeline.messages), [timeline]);
    const [atEnd, setAtEnd] = useState(true);
    const [opened] = useState(thread);
    const seen = useRef("");
    const news = useAnnouncement(timeline, privateMessages);
    const failed = timeline.error?.code === "closed" ? undefined : timeline.error;
    const load = (): void => void timeline.loadOlder();

    const jump = useJump(id, onRootChange);
    const { list, view, isViewed, attributes } = useListPane(pane, jump);
    const lit = useTarget(pane, stored, list);
    const wasOpened = useRef(false);
    useEffect(() => {
      if (!isReady || !view.isOnScreen || wasOpened.current) return;
      wasOpened.current = true;
      if (thread.markedUnread) void chat.call("markUnread", { thread: id, on: false, onlyMarker: true }).catch(() => undefined);
    }, [isReady, view]);
    useEffect(() => {
      if (jumpTo === undefined || !timeline.ready) return;
      // This comes first, because it may reset the address in which the jump opens a reply thread.
      onJump?.();
      jump(jumpTo);
    }, [jumpTo, timeline.ready]);

    // Opening the conversation clears the marker, but its line stays until the user leaves.
    const markedFrom = useRef(thread.unreadFrom);
    const marked = (markedFrom.current = thread.unreadFrom ?? markedFrom.current);
    const resumeAt = useRef(jumpTo === undefined && !root ? marked : undefined);
    useEffect(() => {
      if (resumeAt.current === undefined || !timeline.ready) return;
      jump(resumeAt.current);
      resumeAt.current = undefined;
    }, [timeline.ready]);

    const actions = useHandlers<MessageActions>({
      ...handlersIn(handlers),
      onSelectMessage: handlers.onSelectMessage,
      reply: (message) => (pane.mode.value = { kind: "reply", message }),
      edit: (message) => beginEdit(pane, message),
      openReplies: onRootChange,
      jump,
    });

    // The messages of an earlier group cannot be quoted, edited or selected in this one.
    const earlierActions = useHandlers<MessageActions>({
      ...handlersIn(handlers),
      edit: () => undefined,
      openReplies: onRootChange,
      jump: (target) => void timeline.loadOlder(target).then(() => (pane.target.value = target)),
    });

    const markThreadRead = (id: string): void => {
      const now = chat.threads.peek().get(id);
      if (now?.state !== "accepted" || !isViewed()) return;
      // Replies after the marker can keep the count partial, so the marker passes them once the last row is read.
      if (now.unread === 0 && now.unreadPartial && seen.current >= (stored.at(-1)?.upTo ?? "~"))
        return void chat.call("read", { thread: id, upTo: now.newest }).catch(() => undefined);
      // A reply has no row, so the marker passes one that mentions the user once all rows are read.
      if (now.unread === 0 && (now.orphanMention ?? "") > now.read)
        return void chat.call("read", { thread: id, upTo: now.orphanMention ?? "" }).catch(() => undefined);
      const upTo = timeline.messages.findLast((message) => message.thread === id && message.id <= seen.current)?.id ?? "";
      if (upTo > now.read && (now.unread > 0 || now.unreadPartial || (now.seen ?? "") > now.read))
        void chat.call("read", { thread: id, upTo }).catch(() => undefined);
    };
    const markRead = (): void => lineage.forEach(({ id }) => markThreadRead(id));
    useEffect(markRead, [
      lineage.map(({ unread }) => unread).join(),
      timeline.ready,
      thread.newest,
      thread.orphanMention,
      thread.unreadPartial,
      thread.state,
      root,
      view,
    ]);

    const since = unreadSince(thread, me);
    const firstUnread =
      opened.unread === 0 || marked !== undefined
        ? undefined
        : timeline.messages.find(
            (message) =>
              message.thread === id &&
              message.id > opened.read &&
              !isWrittenBy(message, me) &&
              message.content !== "absent" &&
              !isPending(message.id) &&
              message.rootId === undefined &&
              !message.hidden &&
              message.at >= since,
          );
    const reading = useReading({
      thread,
      timeline,
      rows,
      read: opened.unread > 0 ? opened.read : null,
      // After a reload, the first page can have messages that the cached thread has not counted.
      firstUnread: firstUnread ?? (opened.newest ? rows.find(({ upTo }) => upTo > opened.newest) : undefined),
      isJumping: (jumpTo ?? resumeAt.current) !== undefined,
    });
    // What this device can't read is no reason to load more of it, and there may be years of it.
    const [oldest] = rows;
    const isBefore = timeline.more && oldest?.kind === "before" && oldest.count >= MANY;
    return (
      <>
        <div {...attributes}>
          {(timeline.ready || rows.length > 0) && (
            <VirtualList
              {...reading.props}
              estimate={estimate}
              label={t.messages}
              handle={list}
              onStart={() => timeline.more && !failed && !isBefore && !reading.isLoading && load()}
              onEnd={setAtEnd}
              onSeen={({ upTo }) => {
                if (upTo <= seen.current) return;
                seen.current = upTo;
                markRead();
              }}
              header={
                <div className="beginning">
                  {failed?.code === "keys_damaged" ? (
                    <p>{explain(failed)}</p>
                  ) : timeline.more ? (
                    failed || isBefore ? (
                      <button type="button" className="button" onClick={load}>
                        {failed ? t.retry : t.older}
                      </button>
                    ) : (
                      <span className="quiet small">{t.loading}</span>
                    )
                  ) : (
                    <Beginning thread={thread} />
                  )}
                </div>
              }
              render={(row, index) => {
                const { newDay, first, last: isLast } = place(rows, index);
                // A user who joined later may also lack the messages that were sent while they were unverified.
                if (row.kind === "before")
                  return (
                    <p className="note">{joinedLate(thread, me) ? conversationWords(t).notShared : conversationWords(t).beforeDevice}</p>
                  );
                if (row.kind === "note" || row.kind === "private")
                  return (
                    <>
                      {newDay && <DateSeparator at={row.at} />}
                      {row.kind === "note" ? (
                        <NoteRow note={row.note} isChannel={thread.channel !== undefined} />
                      ) : (
                        <PrivateRow thread={thread} message={row.message} />
                      )}
                    </>
                  );
                if (row.kind === "replies")
                  return (
                    <p className="note">
                      {t.unavailable} <ReplyCount thread={thread} root={row.root} count={counts.get(row.root) ?? 0} actions={actions} />
                    </p>
                  );
                const { message } = row;
                const earlier = lineage.slice(1).find((other) => other.id === message.thread);
                return (
                  <MessageRow
                    thread={earlier ?? thread}
                    message={message}
                    newDay={newDay}
                    first={first}
                    last={isLast}
                    isFirstUnread={message === firstUnread || message.id === marked}
                    highlighted={lit === message.id}
                    replies={counts.get(message.id)}
                    selected={earlier ? undefined : selection?.has(message.id)}
                    actions={earlier ? earlierActions : actions}
                  />
                );
              }}
            />
          )}
          {!timeline.ready && rows.length === 0 && failed && failed.code !== "not_started" && (
            <div className="beginning">
              <p role="alert">{explain(failed)}</p>
              {failed.code !== "encryption_unavailable" && failed.code !== "keys_damaged" && (
                <button type="button" className="button" onClick={load}>
                  {t.retry}
                </button>
              )}
            </div>
          )}
          {(!atEnd || (reading.isLoading && timeline.ready)) && (
            <button type="button" className="newest" title={t.toNewest} onClick={() => list.current?.toEnd()}>
              <Icon name="down" />
              <span className="sr">{t.toNewest}</span>
              {thread.unread > 0 && <span className="count">{badgeOf(thread)}</span>}
            </button>
          )}
        </div>
        <div className="sr" role="log" aria-live="polite">
          {news}
        </div>
      </>
    );
  },
);
