// The panel of one reply thread: its root, the replies and a composer. On a narrow screen it covers the conversation.
//
// Owns: marking replies as read, and the follow button.
// Must not know: how unread replies are counted.
// Invariant: if the root is in the conversation's timeline, so are all its replies. Otherwise they are paged from the server.

import type { JSX } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { t } from "../../i18n";
import { tm } from "../../i18n/messaging";
import { isPending, isSaid, place, type Row, type Thread } from "messenger-sdk/chat";
import { back } from "../../state/route";
import { attempt, call, connection, me, timelineOf, titleOf } from "../../state/store";
import { Icon, IconButton } from "../shared/icons";
import { isComposing } from "../shared/keys";
import { Composer, type Mode } from "./composer";
import { focusLast, moveFocus } from "./field";
import { estimate, MessageRow, point, type Actions } from "./message";
import { merged, usePaged } from "./paged";
import { useReferenced } from "./referenced";
import { VirtualList, type VirtualHandle } from "./virtual";

interface Props {
  thread: Thread;
  root: string;
  /** Why the user cannot reply; null if they can. */
  closed: string | null;
  jump(id: string): void;
}

export function ReplyPanel({ thread, root, closed, jump }: Props): JSX.Element {
  const panel = useRef<HTMLElement>(null);
  const list = useRef<VirtualHandle>(null);
  const [mode, setMode] = useState<Mode | null>(null);
  const [seen, setSeen] = useState("");
  const timeline = timelineOf(thread.id).value;
  const first = useReferenced(thread.id, root);
  const paged = usePaged((cursor) => call("replies", { thread: thread.id, root, cursor }), ({ rootId }) => rootId === root);
  const isWhole = timeline.ready && (!timeline.more || (timeline.messages[0]?.id ?? "") <= root);
  const hasMore = !isWhole && paged.more;
  const followed = thread.followed?.[root];
  const opened = useRef(followed?.unread ? followed.read : null);

  const replies = useMemo(() => merged(paged.messages, timeline.messages.filter(({ rootId }) => rootId === root)).filter(({ rootId }) => rootId === root), [paged.messages, timeline]);
  const rows = useMemo(() => replies.filter(({ hidden }) => !hidden).map((message): Row & { kind: "message" } => ({ kind: "message", key: message.key, at: message.at, upTo: message.id, message })), [replies]);
  const actions = useMemo<Actions>(() => ({ edit: (message) => setMode({ kind: "edit", message }), jump }), [root]);

  const isOnline = connection.value === "online";
  useEffect(() => void (timeline.ready && hasMore && paged.messages.length === 0 && paged.load()), [timeline.ready, isOnline]);
  useEffect(() => void (isOnline && call("replyThread", { root }).catch(() => undefined)), [isOnline]);
  useEffect(() => {
    // On a touch screen the field is not focused, and the conversation behind the panel is hidden.
    if (!panel.current?.contains(document.activeElement)) panel.current?.focus();
  }, []);

  // At the end of the list, the marker also passes the replies that are not displayed.
  const upTo = seen === rows.at(-1)?.upTo || isPending(seen) || (rows.length === 0 && timeline.ready && !hasMore) ? (followed?.last ?? "") : seen;
  useEffect(() => {
    const markRead = (): void => {
      if (followed?.unread && upTo > followed.read && !document.hidden && document.hasFocus()) void call("replyThread", { root, readUpTo: upTo }).catch(() => undefined);
    };
    markRead();
    addEventListener("focus", markRead);
    return () => removeEventListener("focus", markRead);
  }, [upTo, followed?.unread, isOnline]);

  const firstUnread = rows.find(({ message }) => opened.current !== null && message.id > opened.current && message.sender !== me.value?.id);
  const count = replies.filter(isSaid).length;
  return (
    <aside ref={panel} class="replies" aria-label={tm().thread} tabIndex={-1} onKeyDown={(event) => event.key === "Escape" && !event.defaultPrevented && !isComposing(event) && back()}>
      <header class="bar">
        <span class="lines">
          <h2>{tm().thread}</h2>
          <bdi class="clip quiet small">{titleOf(thread)}</bdi>
        </span>
        {!thread.left && (
          <button type="button" class="chip" title={tm().followHint} aria-pressed={followed !== undefined} onClick={() => void attempt("replyThread", { root, following: followed === undefined })}>
            <Icon name="bell" size={16} filled={followed !== undefined} />
            {followed === undefined ? tm().follow : tm().following}
          </button>
        )}
        <IconButton icon="close" label={tm().closeThread} onClick={back} />
      </header>
      <div class="timeline" onMouseMove={point} onFocusIn={point} onKeyDown={moveFocus}>
        <VirtualList
          rows={rows}
          estimate={(row) => estimate(row)}
          label={t().replies(count)}
          handle={list}
          onSeen={(row) => setSeen(row.upTo)}
          header={
            <div class="root">
              {first && !first.hidden ? (
                <MessageRow thread={thread} message={first} newDay first last isFirstUnread={false} highlighted={false} actions={actions} />
              ) : (
                <p class="note">{first === undefined ? t().loading : t().unavailable}</p>
              )}
              {paged.wrong !== "" && <p class="wrong" role="alert">{paged.wrong}</p>}
              <p class="or">
                {!hasMore ? (count === 0 ? tm().noReplies : t().replies(count)) : paged.isLoading ? t().loading : <button type="button" class="link" onClick={paged.load}>{tm().olderReplies}</button>}
              </p>
            </div>
          }
          render={(row, index) => {
            const { newDay, ...run } = place(rows, index);
            const isNewDay = newDay && (index > 0 || new Date(first?.at ?? 0).toDateString() !== new Date(row.at).toDateString());
            return <MessageRow thread={thread} message={row.message} newDay={isNewDay} {...run} isFirstUnread={row === firstUnread} highlighted={false} actions={actions} />;
          }}
        />
      </div>
      {closed === null ? (
        <Composer thread={thread} root={root} mode={mode} onMode={setMode} onSent={() => list.current?.toEnd()} onUp={() => focusLast(panel.current)} />
      ) : (
        <p class="over quiet">{closed}</p>
      )}
    </aside>
  );
}
