// An open conversation.

import type { JSX } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { startFailure } from "#sdk/chat/tabs/link";
import { moment, t } from "../../i18n";
import { isPending, joinedLate, place, replyCounts, rowOf, rowsOf, unreadReplies, unreadSince, type Message, type Thread } from "messenger-sdk/chat";
import { back, go, route } from "../../state/route";
import { attempt, call, connection, explain, isBlocked, keyNews, leaveTimeline, loadOlder, me, nameOf, partner, people, presence, say, threads, timelineOf, titleOf, typing } from "../../state/store";
import { preview, spoken } from "../../state/preview";
import { ThreadAvatar } from "../shared/avatar";
import { Composer, type Mode } from "./composer";
import { whyClosed } from "./closed";
import { loadExtras, openGallery, withExtras } from "./extras";
import { focusField, focusLast, moveFocus } from "./field";
import { openMenu, type MenuItem } from "../shared/dialog";
import { Icon, IconButton } from "../shared/icons";
import { KindMark } from "../shared/kind";
import { useLoaded } from "../shared/loaded";
import { OnDemand } from "../shared/on-demand";
import { LoadedWarning } from "../shared/loaded-warning";
import { estimate, MessageRow, point, ReplyCount, type Actions } from "./message";
import { BeforeRow, NoteRow } from "./notes";
import { useReferenced } from "./referenced";
import { openPage } from "../open-page";
import { VirtualList, type VirtualHandle } from "./virtual";

/** How long a message that was jumped to is lit. */
const LIT_MS = 1600;
/** Messages of before this device from which on older ones are loaded by hand. */
const MANY = 50;
/** The number of messages that one request can delete. */
const SELECTED_MAX = 100;

function Status({ thread }: { thread: Thread }): JSX.Element | null {
  const writing = [...(typing.value.get(thread.id)?.keys() ?? [])].filter((user) => user !== me.value?.id);
  if (writing.length > 0) return <span class="clip typing">{thread.group ? t().typingWho(writing.map(nameOf)) : t().typing}</span>;
  if (connection.value === "connecting") return <span class="clip">{t().connecting}</span>;
  if (thread.group) return <span class="clip">{t().members(thread.channel?.count ?? thread.members.length)}</span>;
  const status = presence.value.get(partner(thread) ?? "");
  if (status === undefined) return null;
  if (status.status === "online") return <span class="clip">{t().online}</span>;
  if (status.status === "away") return <span class="clip">{t().away}</span>;
  return status.lastSeen === null ? null : <span class="clip">{t().lastSeen(moment(status.lastSeen))}</span>;
}

function Pins({ thread, jump }: { thread: Thread; jump(id: string): void }): JSX.Element | null {
  const [at, setAt] = useState(0);
  const pins = [...thread.pins].sort().reverse();
  const id = pins[at % Math.max(1, pins.length)];
  const message = useReferenced(thread.id, id);
  if (id === undefined) return null;
  return (
    <button
      type="button"
      class="pins"
      onClick={() => {
        jump(id);
        setAt((at + 1) % pins.length);
      }}
    >
      <Icon name="pin" size={18} />
      <span class="lines">
        <span class="small name">{t().pinnedCount((at % pins.length) + 1, pins.length)}</span>
        <span class="clip small" dir="auto">{message === undefined ? "…" : message === null ? t().unavailable : preview(message)}</span>
      </span>
    </button>
  );
}

function Request({ thread }: { thread: Thread }): JSX.Element | null {
  const pages = useLoaded(() => import("../pages"));
  return pages && <pages.Request thread={thread} />;
}

function KeyWarnings({ thread }: { thread: Thread }): JSX.Element | null {
  const all = keyNews.value.filter((item) => thread.members.some((member) => member.id === item.user));
  return all.length === 0 || thread.readable ? null : <LoadedWarning draw={({ KeyWarning }) => <KeyWarning all={all} />} />;
}

/** Leads to the unread replies, whose roots may be far up in the conversation. */
function UnreadReplies({ thread, open }: { thread: Thread; open: string | undefined }): JSX.Element | null {
  const unread = Object.entries(thread.followed ?? {}).filter(([root, { unread }]) => unread > 0 && root !== open);
  const [first] = unread;
  if (first === undefined) return null;
  return (
    <button type="button" class="pins" onClick={() => (unread.length === 1 ? go({ page: "thread", thread: thread.id, root: first[0] }) : withExtras(({ openFollowed }) => openFollowed(thread.id)))}>
      <Icon name="thread" size={18} />
      <span class="grow small name">{t().unreadReplies(unreadReplies({ ...thread, followed: Object.fromEntries(unread) }))}</span>
      <Icon name="forward" size={18} />
    </button>
  );
}

function Extra({ draw }: { draw(extras: Awaited<ReturnType<typeof loadExtras>>): JSX.Element }): JSX.Element | null {
  const extras = useLoaded(loadExtras);
  return extras && draw(extras);
}

function chatActions({ id, left }: Thread, select: () => void): MenuItem[] {
  const items: (MenuItem | false)[] = [
    { icon: "photo", label: t().media, run: () => openGallery(id) },
    { icon: "thread", label: t().followedThreads, run: () => withExtras(({ openFollowed }) => openFollowed(id)) },
    { icon: "select", label: t().selectMessages, run: select },
    !left && { icon: "unread", label: t().markUnread, run: () => withExtras(({ markUnread }) => markUnread(id)) },
    { icon: "keyboard", label: t().shortcuts, run: () => withExtras(({ runShortcut }) => runShortcut("help")) },
  ];
  return items.filter((item) => item !== false);
}

export function Conversation({ id }: { id: string }): JSX.Element {
  const thread = threads.value.get(id);
  const timeline = timelineOf(id).value;
  const rows = useMemo(() => rowsOf(timeline, thread?.notes ?? []), [timeline, thread?.notes]);
  const counts = useMemo(() => replyCounts(timeline.messages), [timeline]);
  const root = route.value.page === "thread" ? route.value.root : undefined;
  const section = useRef<HTMLElement>(null);
  /** The ids of the selected messages; null unless the user is selecting. */
  const [selection, setSelection] = useState<ReadonlySet<string> | null>(null);
  const list = useRef<VirtualHandle>(null);
  const [mode, setMode] = useState<Mode | null>(null);
  const [atEnd, setAtEnd] = useState(true);
  const [lit, setLit] = useState("");
  const [failed, setFailed] = useState(false);
  const opened = useRef({ read: thread?.read ?? "", unread: thread?.unread ?? 0 });
  const seen = useRef("");
  const query = useRef("");
  const announced = useRef<string | null>(null);
  const [news, setNews] = useState("");

  const load = (): void => {
    setFailed(false);
    loadOlder(id).catch(() => setFailed(true));
  };
  const isStarting = startFailure.value === null;
  useEffect(() => {
    if (!timelineOf(id).peek().ready) load();
    void call("members", { thread: id }).catch(() => undefined);
    const other = thread === undefined ? null : partner(thread);
    if (other !== null) void call("presence", { user: other }).catch(() => undefined);
    if (thread?.markedUnread) void call("markUnread", { thread: id, on: false, onlyMarker: true }).catch(() => undefined);
    return () => leaveTimeline(id);
  }, [id, isStarting]);

  /** For jumps, which outlive the rows that they began with. */
  const shown = useRef(rows);
  shown.current = rows;
  const jump = (message: string): void => {
    const show = async (): Promise<void> => {
      if (!toRow(message)) {
        const found = await call("message", { thread: id, id: message }).catch(() => null);
        if (found?.rootId !== undefined) return go({ page: "thread", thread: id, root: found.rootId });
        await loadOlder(id, message);
        // Drawn first, then found.
        await new Promise(requestAnimationFrame);
        if (!toRow(message) && timelineOf(id).peek().more) say(t().notLoaded);
      }
      setLit(message);
      setTimeout(() => setLit(""), LIT_MS);
    };
    show().catch((error: unknown) => say(explain(error)));
  };
  const toRow = (message: string): boolean => list.current?.toRow(rowOf(shown.current, message)?.key ?? "") === true;

  const target = route.value.page === "thread" && route.value.thread === id ? route.value.message : undefined;
  useEffect(() => {
    if (target === undefined || !timeline.ready) return;
    jump(target);
    go({ page: "thread", thread: id });
  }, [target, timeline.ready]);

  const actions = useMemo<Actions>(
    () => ({ reply: (message) => setMode({ kind: "reply", message }), edit: (message) => setMode({ kind: "edit", message }), select, jump }),
    [id],
  );
  function select(message: Message): void {
    setSelection((before) => {
      const next = new Set(before);
      if (next.delete(message.id)) return next;
      if (next.size < SELECTED_MAX) return next.add(message.id);
      say(t().selectLimit(SELECTED_MAX));
      return next;
    });
  }

  // The focus returns to the conversation when the panel or the selection bar is removed.
  const isAside = root !== undefined || selection !== null;
  const wasAside = useRef(isAside);
  useEffect(() => {
    if (wasAside.current && !isAside && document.activeElement === document.body && matchMedia("(hover: hover)").matches) focusField();
    wasAside.current = isAside;
  }, [isAside]);

  const markRead = (): void => {
    const now = threads.peek().get(id);
    if (now === undefined || now.state !== "accepted" || document.hidden || !document.hasFocus()) return;
    // The reply panel covers the conversation on a narrow screen.
    if (section.current !== null && getComputedStyle(section.current).visibility === "hidden") return;
    // A reply has no row, so the marker passes one that mentions the user once all rows are read.
    if (now.unread === 0 && (now.orphanMention ?? "") > now.read) return void call("read", { thread: id, upTo: now.orphanMention ?? "" }).catch(() => undefined);
    if (seen.current > now.read && (now.unread > 0 || (now.seen ?? "") > now.read)) void call("read", { thread: id, upTo: seen.current }).catch(() => undefined);
  };
  useEffect(() => {
    addEventListener("focus", markRead);
    return () => removeEventListener("focus", markRead);
  }, [id]);
  useEffect(markRead, [thread?.unread, thread?.newest, thread?.orphanMention, root]);

  // Screen readers hear what comes in while the conversation is open.
  const last = timeline.messages.at(-1);
  useEffect(() => {
    if (last === undefined) return;
    if (announced.current !== null && last.key !== announced.current && last.sender !== me.peek()?.id && !last.hidden) setNews(`${nameOf(last.sender)}: ${spoken(last)}`);
    announced.current = last.key;
  }, [last?.key]);

  if (thread === undefined) return <section class="conversation" />;
  const since = unreadSince(thread, me.value?.id);
  const firstUnread = opened.current.unread === 0 ? undefined : timeline.messages.find((message) => message.id > opened.current.read && message.sender !== me.value?.id && message.content !== "absent" && !isPending(message.id) && message.rootId === undefined && !message.hidden && message.at >= since);
  // What this device can't read is no reason to load more of it, and there may be years of it.
  const [oldest] = rows;
  const isBefore = timeline.more && oldest?.kind === "before" && oldest.count >= MANY;
  const title = titleOf(thread);
  const other = partner(thread) ?? "";
  const isDeleted = people.value.get(other)?.deleted === true;
  const closed = whyClosed(thread);
  const canUnblock = !isDeleted && isBlocked(thread);

  const conversation = (
    <section ref={section} class="conversation" aria-label={title}>
      <header class="bar">
        <IconButton icon="back" label={t().back} class="to-list" onClick={back} />
        <button type="button" class="title" title={t().details} onClick={() => openPage(({ Details }) => <Details id={id} />)}>
          <ThreadAvatar thread={thread} size="m" />
          <span class="lines">
            <h2 class="clip"><bdi>{title}</bdi></h2>
            <span class="status"><KindMark thread={thread} full /><Status thread={thread} /></span>
          </span>
        </button>
        <IconButton icon="search" label={t().searchChat} class="search-chat" onClick={() => openPage(({ ChatSearch }) => <ChatSearch id={id} last={query} />)} />
        <IconButton icon="info" label={t().details} onClick={() => openPage(({ Details }) => <Details id={id} />)} />
        <IconButton icon="more" label={t().chatActions} onClick={(event) => openMenu(event, chatActions(thread, () => setSelection(new Set())))} />
      </header>
      {thread.rules && !thread.left && thread.members.some((member) => member.admin && member.id === me.value?.id) && <OnDemand draw={({ JoinRequestsBar }) => <JoinRequestsBar id={id} />} />}
      <Pins thread={thread} jump={jump} />
      <UnreadReplies thread={thread} open={root} />
      {thread.disputed && <p class="warning small" role="alert"><Icon name="alert" />{t().disputed}</p>}
      <KeyWarnings thread={thread} />
      <div class="timeline" onMouseMove={point} onFocusIn={point} onKeyDown={moveFocus}>
        {timeline.ready && (
          <VirtualList
            key={id}
            rows={rows}
            estimate={estimate}
            label={t().messages}
            handle={list}
            startAt={firstUnread !== undefined && opened.current.unread > 5 ? firstUnread.key : null}
            onStart={() => timeline.more && !failed && !isBefore && load()}
            onEnd={setAtEnd}
            onSeen={({ upTo }) => {
              if (upTo <= seen.current) return;
              seen.current = upTo;
              markRead();
            }}
            header={
              <div class="beginning">
                {timeline.more ? (
                  failed || isBefore ? <button type="button" class="button" onClick={load}>{failed ? t().retry : t().older}</button> : <span class="quiet small">{t().loading}</span>
                ) : (
                  <>
                    <ThreadAvatar thread={thread} size="l" />
                    <strong><bdi>{title}</bdi></strong>
                    <span class="quiet small">{joinedLate(thread, me.value?.id) ? t().joinedLate : thread.channel ? t().channelBeginning : t().beginning}</span>
                    <span class="seal small"><Icon name={thread.readable ? "eye" : "lock"} size={15} />{thread.readable ? t().readableHere : t().encryptedHere}</span>
                  </>
                )}
              </div>
            }
            render={(row, index) => {
              const { newDay, first, last: isLast } = place(rows, index);
              if (row.kind === "before") return <BeforeRow />;
              if (row.kind === "note") return <NoteRow note={row.note} newDay={newDay} isChannel={thread.channel !== undefined} />;
              if (row.kind === "replies") return <p class="note">{t().unavailable} <ReplyCount thread={thread} root={row.root} count={counts.get(row.root) ?? 0} /></p>;
              const { message } = row;
              return <MessageRow thread={thread} message={message} newDay={newDay} first={first} last={isLast} isFirstUnread={message === firstUnread} highlighted={lit === message.id} replies={counts.get(message.id)} selected={selection?.has(message.id)} actions={actions} />;
            }}
          />
        )}
        {!timeline.ready && failed && <div class="beginning"><p>{t().errors.offline}</p><button type="button" class="button" onClick={load}>{t().retry}</button></div>}
        {!atEnd && (
          <button type="button" class="newest" title={t().toNewest} onClick={() => list.current?.toEnd()}>
            <Icon name="down" />
            <span class="sr">{t().toNewest}</span>
            {thread.unread > 0 && <span class="count">{thread.unread > 99 ? "99+" : thread.unread}</span>}
          </button>
        )}
      </div>
      <div class="sr" role="log" aria-live="polite">{news}</div>
      {closed && selection === null && (
        <p class="over quiet">
          {closed} {canUnblock && <button type="button" class="link" onClick={() => void attempt("block", { user: other, on: false })}>{t().unblock}</button>}
        </p>
      )}
      {thread.state === "requested" && <Request thread={thread} />}
      {closed === null && <Composer key={id} thread={thread} hidden={selection !== null} mode={mode} onMode={setMode} onSent={() => list.current?.toEnd()} onUp={() => focusLast(section.current)} />}
      {selection !== null && (
        <Extra draw={({ SelectionBar }) => <SelectionBar thread={thread} messages={timeline.messages.filter((message) => selection.has(message.id) && !message.hidden)} onEnd={() => setSelection(null)} />} />
      )}
    </section>
  );
  return (
    <>
      {conversation}
      {root !== undefined && <Extra draw={({ ReplyPanel }) => <ReplyPanel key={root} thread={thread} root={root} closed={closed} jump={jump} />} />}
    </>
  );
}
