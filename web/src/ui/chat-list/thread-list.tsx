// The list of conversations, with search and filters.

import { computed, signal } from "@preact/signals";
import type { ComponentChildren, JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { moment, t } from "../../i18n";
import { isSaid, unreadReplies, type Thread } from "messenger-sdk/chat";
import { preview } from "../../state/preview";
import { go, route } from "../../state/route";
import { attempt, connection, isBlocked, isMuted, me, nameOf, ready, sorted, titleOf, typing } from "../../state/store";
import { kindOf } from "../../text/files";
import { fit, summary } from "messenger-sdk/text";
import { Avatar, ThreadAvatar } from "../shared/avatar";
import { openMenu, type MenuItem } from "../shared/dialog";
import { Icon, IconButton, type IconName } from "../shared/icons";
import { Banners } from "../restore/offers";
import { EmailReminder } from "./email-reminder";
import { openPage } from "../open-page";
import { isComposing } from "../shared/keys";
import { KindMark } from "../shared/kind";
import { useLoaded } from "../shared/loaded";
import { MessageState } from "../shared/message-state";
import { StartFailure } from "../shared/start-failure";
import { markItem, muteItems } from "../shared/thread-actions";

type Filter = "all" | "unread" | "channels" | "favourites" | "archived" | "requests";
const filter = signal<Filter>("all");
const query = signal("");

/** A channel leaves the list with the user, because its history returns if they join again. */
const accepted = computed(() => sorted.value.filter((thread) => thread.state === "accepted" && !(thread.channel && thread.left)));
const requested = computed(() => sorted.value.filter((thread) => thread.state === "requested"));

const isUnread = (thread: Thread): boolean => thread.unread > 0 || thread.markedUnread === true || thread.mentioned === true || unreadReplies(thread) > 0;
const browse = (): void => openPage(({ BrowseChannels }) => <BrowseChannels />);

const shown = computed<readonly Thread[]>(() => {
  const wanted = query.value.trim();
  if (wanted !== "") {
    const hasMember = (thread: Thread): boolean => thread.group && !thread.channel && thread.members.slice(0, 30).some((member) => fit(nameOf(member.id), wanted) === 2);
    return accepted.value.filter((thread) => fit(titleOf(thread), wanted) > 0 || hasMember(thread));
  }
  const open = route.value.page === "thread" ? route.value.thread : "";
  switch (filter.value) {
    case "unread":
      return accepted.value.filter((thread) => !thread.archived && (isUnread(thread) || thread.id === open));
    case "channels":
      return accepted.value.filter((thread) => thread.channel && !thread.archived);
    case "favourites":
      return accepted.value.filter((thread) => thread.favourite);
    case "archived":
      return accepted.value.filter((thread) => thread.archived);
    case "requests":
      return requested.value;
    case "all":
      return accepted.value.filter((thread) => !thread.archived);
  }
});

const ICONS = { photo: "photo", video: "photo", voice: "microphone", sound: "clip", file: "clip" } as const;

function Preview({ thread }: { thread: Thread }): JSX.Element {
  const writing = [...(typing.value.get(thread.id)?.keys() ?? [])].filter((user) => user !== me.value?.id);
  if (writing.length > 0) return <span class="clip typing">{thread.group ? t().typingWho(writing.map(nameOf)) : t().typing}</span>;
  if (thread.draft !== "") {
    return <span class="clip"><span class="draft">{t().draft}</span> {summary(thread.draft)}</span>;
  }
  const last = thread.last;
  // Texts come last of all when the page opens.
  if (last === null) return <span class="clip">{ready.value ? t().noMessages : ""}</span>;
  const isOwn = last.sender === me.value?.id;
  const said = isSaid(last);
  return (
    <>
      {isOwn && said && <MessageState thread={thread} message={last} />}
      {said && (isOwn || !thread.group) && last.files[0] !== undefined && <Icon name={ICONS[kindOf(last.files[0])]} size={15} />}
      <span class={`clip ${said ? "" : "gone"}`} dir="auto">
        {thread.group && !isOwn && said && `${nameOf(last.sender)}: `}
        {preview(last)}
      </span>
    </>
  );
}

function ThreadRow({ thread, chosen }: { thread: Thread; chosen: boolean }): JSX.Element {
  const title = titleOf(thread);
  const muted = isMuted(thread);
  const change = (settings: Parameters<typeof attempt<"settings">>[1]["change"]): void => void attempt("settings", { thread: thread.id, change: settings });
  const unread = isUnread(thread);
  const items = (): (MenuItem | null)[] => [
    ...(thread.left || thread.state !== "accepted" ? [] : [markItem(thread)]),
    { icon: "star", label: thread.favourite ? t().unfavourite : t().favourite, run: () => change({ favourite: !thread.favourite }) },
    { icon: "archive", label: thread.archived ? t().unarchive : t().archive, run: () => change({ archived: !thread.archived }) },
    null,
    ...muteItems(thread),
  ];
  return (
    <a
      class={`thread ${chosen ? "chosen" : ""} ${unread ? "unread" : ""}`}
      href={`#/t/${thread.id}`}
      aria-current={chosen ? "page" : undefined}
      onClick={(event) => {
        if (event.ctrlKey || event.metaKey || event.shiftKey) return;
        event.preventDefault();
        go({ page: "thread", thread: thread.id });
      }}
      onContextMenu={(event) => openMenu(event, items())}
    >
      <ThreadAvatar thread={thread} />
      <span class="lines">
        <span class="line">
          <bdi class="clip name">{title}</bdi>
          <KindMark thread={thread} />
          {thread.favourite && <Icon name="star" size={13} filled />}
          {isBlocked(thread) && <Icon name="block" size={14} label={t().blockedMark} />}
          {muted && <Icon name="muted" size={14} label={t().muted} />}
          <time>{moment(thread.active)}</time>
        </span>
        <span class="line preview">
          <Preview thread={thread} />
          {thread.mentioned && <span class="count at"><Icon name="at" size={14} label={t().mentioned} /></span>}
          {unread && thread.unread === 0 && !thread.mentioned && <span class={`count dot ${muted ? "muted" : ""}`} role="img" aria-label={t().unread} />}
          {thread.unread > 0 && (
            <span class={`count ${muted ? "muted" : ""}`}>
              <span aria-hidden="true">{thread.unread > 99 ? "99+" : thread.unread}</span>
              <span class="sr">{t().unreadCount(thread.unread)}</span>
            </span>
          )}
        </span>
      </span>
    </a>
  );
}

/** Conversations that a search shows; more letters find the others. */
const FOUND_THREADS = 30;
const ROW = 72;
const BEYOND = 8;

/** Rows of one height, of which only those in view are in the page. */
function Rows({ list, header }: { list: readonly Thread[]; header: ComponentChildren }): JSX.Element {
  const scroller = useRef<HTMLDivElement>(null);
  const [range, setRange] = useState<readonly [number, number]>([0, 30]);
  const open = route.value.page === "thread" ? route.value.thread : "";
  const look = (): void => {
    const element = scroller.current;
    if (element === null) return;
    const from = Math.max(0, Math.floor(element.scrollTop / ROW) - BEYOND);
    const to = Math.ceil((element.scrollTop + element.clientHeight) / ROW) + BEYOND;
    if (Math.abs(from - range[0]) >= BEYOND / 2 || Math.abs(to - range[1]) >= BEYOND / 2) setRange([from, to]);
  };
  useEffect(() => {
    const observer = new ResizeObserver(look);
    observer.observe(scroller.current as HTMLDivElement);
    return () => observer.disconnect();
  });
  const end = Math.min(range[1], list.length);
  const start = Math.min(range[0], end);
  return (
    <div ref={scroller} class="scroller threads" onScroll={look}>
      {header}
      <ul aria-label={t().chats} style={{ paddingTop: `${start * ROW}px`, paddingBottom: `${(list.length - end) * ROW}px` }}>
        {list.slice(start, end).map((thread) => (
          <li key={thread.id}><ThreadRow thread={thread} chosen={thread.id === open} /></li>
        ))}
      </ul>
    </div>
  );
}

function Filters(): JSX.Element {
  const names: [Filter, string][] = [["all", t().all], ["unread", t().unread], ["channels", t().channels], ["favourites", t().favourites], ["archived", t().archived]];
  const used = names.filter(([name]) => name === "all" || name === "unread" || name === filter.value || accepted.value.some((thread) => (name === "channels" ? thread.channel : name === "favourites" ? thread.favourite : thread.archived)));
  return (
    <div class="filters" role="group" aria-label={t().chats}>
      {used.map(([name, label]) => (
        <button key={name} type="button" class="chip" aria-pressed={filter.value === name} onClick={() => (filter.value = name)}>{label}</button>
      ))}
    </div>
  );
}

function Empty({ icon, title, hint, children }: { icon: IconName; title: string; hint?: string; children?: ComponentChildren }): JSX.Element {
  return (
    <div class="empty">
      <span class="mark"><Icon name={icon} size={30} /></span>
      <h2>{title}</h2>
      {hint !== undefined && <p class="quiet">{hint}</p>}
      {children}
    </div>
  );
}
export { Empty };

/** Conversations that match come from what is here. The search for people and messages is loaded on demand. */
function Found({ text }: { text: string }): JSX.Element {
  const pages = useLoaded(() => import("../pages"));
  const rows = shown.value.slice(0, FOUND_THREADS).map((thread) => <li key={thread.id}><ThreadRow thread={thread} chosen={false} /></li>);
  if (pages === null) return <div class="scroller found"><ul>{rows}</ul></div>;
  const empty = <Empty icon="search" title={t().nothingFound(text)} />;
  return <pages.Found text={text} threads={shown.value} empty={empty} onOpened={() => (query.value = "")}>{rows}</pages.Found>;
}

function Requests(): JSX.Element | null {
  if (requested.value.length === 0 || filter.value === "requests") return null;
  return (
    <button type="button" class="requests" onClick={() => (filter.value = "requests")}>
      <Icon name="person" />
      <span class="grow">{t().requestsHint(requested.value.length)}</span>
      <Icon name="forward" size={18} />
    </button>
  );
}

export function ThreadList(): JSX.Element {
  const own = me.value;
  const text = query.value.trim();
  const isEmpty = ready.value && shown.value.length === 0;
  const isNew = accepted.value.length === 0 && requested.value.length === 0;
  // Who has answered the last request is done with them.
  useEffect(() => {
    if (filter.value === "requests" && requested.value.length === 0) filter.value = "all";
  }, [requested.value.length]);
  return (
    <nav class="side" aria-label={t().chats}>
      <header class="bar">
        {filter.value === "requests" ? (
          <>
            <IconButton icon="back" label={t().back} onClick={() => (filter.value = "all")} />
            <h1 class="grow">{t().requests}</h1>
          </>
        ) : (
          <>
            <button type="button" class="me" aria-label={t().settings} title={t().settings} onClick={() => openPage(({ Settings }) => <Settings />)}>
              {own !== null && <Avatar id={own.id} name={own.name} size="m" />}
            </button>
            <h1 class="grow">{t().chats}</h1>
            <IconButton icon="hash" label={t().browseChannels} onClick={browse} />
            <IconButton icon="compose" label={t().newChat} class="strong" onClick={() => openPage(({ NewChat }) => <NewChat />)} />
          </>
        )}
      </header>
      {filter.value !== "requests" && (
        <label class="search">
          <Icon name="search" size={18} />
          <input
            type="search"
            placeholder={t().searchHint}
            aria-label={t().searchHint}
            value={query.value}
            onInput={(event) => (query.value = event.currentTarget.value)}
            onKeyDown={(event) => event.key === "Escape" && !isComposing(event) && (query.value = "")}
          />
          {query.value !== "" && <IconButton icon="close" label={t().cancel} onClick={() => (query.value = "")} />}
        </label>
      )}
      {text === "" && filter.value !== "requests" && !isNew && <Filters />}
      {connection.value === "offline" && <p class="notice"><Icon name="alert" size={16} />{t().offline}</p>}
      <StartFailure />
      <Banners />
      <EmailReminder />
      {text !== "" ? (
        <Found text={text} />
      ) : isEmpty ? (
        <>
          <Requests />
          {isNew ? (
            <Empty icon="compose" title={t().noChats} hint={t().noChatsHint}>
              <button type="button" class="button main" onClick={() => openPage(({ NewChat }) => <NewChat />)}>{t().newChat}</button>
            </Empty>
          ) : (
            <Empty icon="archive" title={t().noneHere} hint={t().noneHereHint} />
          )}
        </>
      ) : (
        <Rows list={shown.value} header={<Requests />} />
      )}
    </nav>
  );
}
