// One message of a conversation, with what belongs to it.

import { signal, useComputed } from "@preact/signals";
import type { JSX } from "preact";
import { useEffect } from "preact/hooks";
import { day, sentence, t, time, when } from "../../i18n";
import { isMentioned, isPending, isSaid, may, type Message, type Row, type Thread } from "messenger-sdk/chat";
import { preview, spoken } from "../../state/preview";
import { go } from "../../state/route";
import { attempt, call, me, nameOf, people, threads, titleOf } from "../../state/store";
import { toTyped } from "messenger-sdk/text";
import { Attachments, parts, withParts } from "./attachments";
import { Avatar, hueOf } from "../shared/avatar";
import { ask, closeMenu, openMenu, type MenuItem } from "../shared/dialog";
import { whyClosed } from "./closed";
import { withExtras } from "./extras";
import { focusField } from "./field";
import { pickEmoji } from "./pick-emoji";
import { Icon, IconButton } from "../shared/icons";
import { MessageState } from "../shared/message-state";
import { openPage } from "../open-page";
import { useReferenced } from "./referenced";
import { copy, Emoji, RichText } from "./rich-text";

/** How long own messages can be changed. */
const CHANGE_MS = 15 * 60_000;
/** How long a finger rests until it asks for the menu. */
const HOLD_MS = 450;
/** In place of a timer that has run out. */
const HELD = -1;
const QUICK = ["👍", "❤️", "😂", "😮", "😢", "🙏"];

export interface Actions {
  /** Absent in a reply panel, as is `select`. */
  reply?(message: Message): void;
  select?(message: Message): void;
  edit(message: Message): void;
  jump(id: string): void;
}

/** The height of a row that was not drawn yet, in pixels. */
export function estimate(row: Row): number {
  if (row.kind !== "message") return 34;
  const { message } = row;
  const lines = message.text.split("\n").length + Math.floor(message.text.length / 60);
  return 38 + Math.min(lines, 60) * 20 + (message.files.length > 0 ? 200 : 0);
}

const isRecentOwn = (message: Message): boolean => message.sender === me.value?.id && Date.now() - message.at < CHANGE_MS;
const canReact = (thread: Thread, message: Message): boolean => message.outgoing === null && isSaid(message) && !thread.left && !thread.channel?.archived;

/** Whether this user can delete a message for everyone. */
export function canDelete(thread: Thread, message: Message): boolean {
  return isRecentOwn(message) || (thread.group && thread.members.some((member) => member.admin && member.id === me.value?.id));
}

function openReplies(thread: string, root: string): void {
  go({ page: "thread", thread, root });
}

function forward(message: Message): void {
  withExtras(({ openForward }) => openForward([message]));
}

/** Opens the reply thread of a root, and shows how many replies it has. */
export function ReplyCount({ thread, root, count }: { thread: Thread; root: string; count: number }): JSX.Element {
  const { unread = 0, mentions = 0 } = thread.followed?.[root] ?? {};
  return (
    <button type="button" class="reply-count link" onClick={() => openReplies(thread.id, root)}>
      <Icon name="thread" size={16} />
      {t().replies(count)}
      {unread > 0 && <span class="count"><span aria-hidden="true">{mentions > 0 && "@ "}{unread}</span><span class="sr">, {t().unreadReplies(unread)}</span></span>}
    </button>
  );
}

function toggle(message: Message, emoji: string): void {
  const isOn = message.reactions.some((reaction) => reaction.emoji === emoji && reaction.by.includes(me.value?.id ?? ""));
  void attempt("react", { thread: message.thread, id: message.id, emoji, on: !isOn });
}

function pickReaction(event: MouseEvent, message: Message): void {
  pickEmoji(event, t().react, (emoji) => toggle(message, emoji));
}

function showEdits(message: Message): void {
  openPage(({ EditHistory }) => <EditHistory message={message} />);
}

function itemsFor(thread: Thread, message: Message, actions: Actions): (MenuItem | null)[] {
  const at = { thread: message.thread, id: message.id };
  const copied = message.text !== "" && { icon: "copy" as const, label: t().copy, run: () => void copy(toTyped(message.text)) };
  if (message.outgoing !== null) {
    const discard: MenuItem = { icon: "trash", label: t().discard, danger: true, run: () => void attempt("discard", at) };
    const retry: MenuItem = { icon: "send", label: t().retry, run: () => void attempt("resend", at) };
    return [message.outgoing === "failed" && retry, copied, discard].filter((item) => item !== false);
  }
  const info: MenuItem = { icon: "info", label: t().info, run: () => openPage(({ MessageInfo }) => <MessageInfo message={message} />) };
  const select: MenuItem | false = actions.select !== undefined && { icon: "select", label: t().select, run: () => actions.select?.(message) };
  const hide: MenuItem | false = !thread.left && { icon: "trash", label: t().deleteForMe, danger: true, run: () => withExtras(({ askDeleteForMe }) => askDeleteForMe(thread.id, [message])) };
  if (!isSaid(message)) return [info, select, hide].filter((item) => item !== false);
  const isPinned = thread.pins.includes(message.id);
  const canWrite = whyClosed(thread) === null;
  const canReply = canWrite && actions.reply !== undefined;
  const remove = (): void => ask(t().deleteAsk, t().deleteHint, t().delete, () => void attempt("remove", at));
  const items: (MenuItem | null | false)[] = [
    canReply && { icon: "reply", label: t().reply, run: () => actions.reply?.(message) },
    canReply && { icon: "thread", label: t().replyInThread, run: () => openReplies(thread.id, message.id) },
    canWrite && isRecentOwn(message) && { icon: "edit", label: t().edit, run: () => actions.edit(message) },
    { icon: "share", label: t().forward, run: () => forward(message) },
    copied,
    message.files.length > 0 && { icon: "install", label: t().download, run: () => withParts(({ saveAll }) => void saveAll(message)) },
    may(thread, me.value?.id, "pin") && { icon: "pin", label: isPinned ? t().unpin : t().pin, run: () => void attempt("pin", { ...at, on: !isPinned }) },
    message.edited !== null && { icon: "clock", label: t().editHistory, run: () => showEdits(message) },
    select,
    info,
    (hide !== false || canDelete(thread, message)) && null,
    hide,
    canDelete(thread, message) && { icon: "trash", label: t().delete, danger: true, run: remove },
  ];
  return items.filter((item) => item !== false);
}

function openActions(event: MouseEvent | KeyboardEvent, thread: Thread, message: Message, actions: Actions): void {
  const quick = canReact(thread, message) && (
    <div class="quick" role="group" aria-label={t().react}>
      {QUICK.map((emoji) => (
        <button key={emoji} type="button" role="menuitem" onClick={() => {
          closeMenu();
          toggle(message, emoji);
        }}>{emoji}</button>
      ))}
      <button type="button" role="menuitem" aria-label={t().moreEmoji} title={t().moreEmoji} onClick={(event) => pickReaction(event, message)}><Icon name="plus" /></button>
    </div>
  );
  openMenu(event, itemsFor(thread, message, actions), quick === false ? undefined : quick);
}

/** What a message answers; from the timeline, the store or the cluster. */
function Quote({ thread, id, jump }: { thread: string; id: string; jump(id: string): void }): JSX.Element {
  const message = useReferenced(thread, id);
  if (message == null) return <span class="quote gone">{message === null ? t().unavailable : t().loading}</span>;
  return (
    <button type="button" class={`quote ${hueOf(message.sender)}`} onClick={() => jump(id)}>
      <Attachments message={message} small />
      <bdi class="clip name">{nameOf(message.sender)}</bdi>
      <span class="clip" dir="auto">{preview(message)}</span>
    </button>
  );
}

function Body({ message }: { message: Message }): JSX.Element {
  switch (message.content) {
    case "deleted":
      return <span class="gone"><Icon name="block" size={15} /> {t().deleted}</span>;
    case "expired":
      return <span class="gone"><Icon name="timer" size={15} /> {t().expired}</span>;
    case "absent":
      return <span class="gone">{t().absent}</span>;
    case "unreadable":
      return <span class="gone"><Icon name="lock" size={15} /> {t().unreadable}</span>;
    default:
      return <><Attachments message={message} /><RichText text={message.text} source={message} isReadable={threads.peek().get(message.thread)?.readable} /></>;
  }
}

/** Explains why a message has not been sent. */
function Unsent({ thread, message }: { thread: Thread; message: Message }): JSX.Element | null {
  const { outgoing, error } = message;
  if (outgoing === null || error === null) return null;
  if (outgoing === "waiting") {
    const held = thread.group ? t().heldGroup : t().held(titleOf(thread));
    return <p class="held">{error === "nobody" ? held : t().delayed(t().delays[error] ?? t().failedWith(error))}</p>;
  }
  const given = thread.readable && message.reason !== undefined ? `${t().failed}: ${message.reason}` : undefined;
  const reason = given ?? (message.files.length > 0 ? parts.value?.fileSentence(error) : undefined) ?? sentence(error) ?? t().failedWith(error);
  const isFinal = error === "user_deleted";
  return (
    <button type="button" class="again" onClick={() => void attempt(isFinal ? "discard" : "resend", { thread: message.thread, id: message.id })}>
      {reason} <span class="link">{isFinal ? t().discard : t().retry}</span>
    </button>
  );
}

/** The message under the pointer or with the focus, which alone has buttons: most are only passed by. */
const pointed = signal("");

export function point(event: Event): void {
  const row = event.target instanceof Element ? event.target.closest<HTMLElement>(".message") : null;
  if (row !== null) pointed.value = row.dataset["key"] ?? "";
}

function Tools({ thread, message, actions }: { thread: Thread; message: Message; actions: Actions }): JSX.Element | null {
  const isPointed = useComputed(() => pointed.value === message.key);
  if (!isPointed.value) return null;
  return (
    <span class="tools">
      {canReact(thread, message) && (
        <>
          <IconButton icon="smile" label={t().react} onClick={(event) => pickReaction(event, message)} />
          {actions.reply !== undefined && whyClosed(thread) === null && (
            <>
              <IconButton icon="reply" label={t().reply} onClick={() => actions.reply?.(message)} />
              <IconButton icon="thread" label={t().replyInThread} onClick={() => openReplies(thread.id, message.id)} />
            </>
          )}
        </>
      )}
      <IconButton icon="more" label={t().messageActions} onClick={(event) => openActions(event, thread, message, actions)} />
    </span>
  );
}

interface Props {
  thread: Thread;
  message: Message;
  newDay: boolean;
  first: boolean;
  last: boolean;
  /** The first one that was unread when the conversation was opened. */
  isFirstUnread: boolean;
  highlighted: boolean;
  /** How many replies are under it. */
  replies?: number | undefined;
  /** Defined while the user is selecting messages. */
  selected?: boolean | undefined;
  actions: Actions;
}

// Signals have a component drawn again only when one of its properties or of the signals it read is another.
export function MessageRow({ thread, message, newDay, first, last, isFirstUnread, highlighted, replies = 0, selected, actions }: Props): JSX.Element {
  const isOwn = message.sender === me.value?.id;
  const name = nameOf(message.sender);
  // Former members and imported bots are not in the member list, from which profiles are loaded.
  useEffect(() => void (people.peek().has(message.sender) || call("wantPeople", { users: [message.sender] }).catch(() => undefined)), [message.sender]);
  let holding = 0;
  const said = isSaid(message);
  const sentAt = when(message.at);
  const label = `${isOwn ? t().you : name}, ${sentAt}: ${spoken(message)}`;
  const isSent = !isPending(message.id);
  const isSelecting = selected !== undefined;
  const keys = (event: KeyboardEvent): void => {
    const row = event.currentTarget;
    if (event.target !== row || !(row instanceof HTMLElement) || event.ctrlKey || event.metaKey || event.altKey) return;
    // Who clicked on a message and types wants to write one; the letter goes where the focus is by then.
    if (row.dataset["clicked"] !== undefined && event.key.length === 1 && !isSelecting) {
      focusField(row);
      return;
    }
    if (isSent && (event.key === "x" || (isSelecting && event.key === " "))) actions.select?.(message);
    else if (isSelecting) return;
    else if (event.key === "Enter" || event.key === " " || event.key === "ContextMenu") openActions(event, thread, message, actions);
    else if (event.key === "r" && said && isSent) actions.reply?.(message);
    else if (event.key === "t" && (said || replies > 0) && isSent && actions.reply !== undefined) openReplies(thread.id, message.id);
    else if (event.key === "f" && said && isSent) forward(message);
    else if (event.key === "e" && said && isRecentOwn(message)) actions.edit(message);
    else return;
    event.preventDefault();
  };
  return (
    <>
      {newDay && <h3 class="day"><span>{day(message.at)}</span></h3>}
      {isFirstUnread && <div class="new" role="separator"><span>{t().newMessages}</span></div>}
      <div
        class={`message ${isOwn ? "own" : ""} ${first || isFirstUnread ? "first" : ""} ${last ? "last" : ""} ${highlighted ? "lit" : ""} ${said && isMentioned(message, me.value?.id) ? "mentioned" : ""}`}
        tabIndex={-1}
        role="group"
        aria-label={label}
        data-key={message.key}
        onKeyDown={keys}
        onClick={() => isSelecting && isSent && actions.select?.(message)}
        onMouseDown={(event) => {
          if (event.target instanceof Element && event.target.closest("a, button") === null) event.currentTarget.dataset["clicked"] = "";
        }}
        onBlur={(event) => { delete event.currentTarget.dataset["clicked"]; }}
        onContextMenu={(event) => {
          const isLink = event.target instanceof Element && event.target.closest("a") !== null;
          if (!isLink && !isSelecting && getSelection()?.isCollapsed !== false) openActions(event, thread, message, actions);
        }}
        onTouchStart={(event) => {
          const { currentTarget } = event;
          clearTimeout(holding);
          // iOS has no event for it.
          holding = window.setTimeout(() => {
            holding = HELD;
            currentTarget.dispatchEvent(new MouseEvent("contextmenu", { bubbles: true, cancelable: true }));
          }, HOLD_MS);
        }}
        onTouchMove={() => clearTimeout(holding)}
        onTouchEnd={(event) => {
          clearTimeout(holding);
          // The picture under the finger was not tapped.
          if (holding === HELD) event.preventDefault();
        }}
      >
        {isSelecting && isSent && <input type="checkbox" checked={selected} aria-label={label} />}
        {thread.group && !isOwn && <span class="who">{last && <Avatar id={message.sender} name={name} size="s" />}</span>}
        <div class="column">
          <div class={`bubble ${said ? "" : "quietly"}`}>
            {thread.group && !isOwn && (first || isFirstUnread) && <bdi class={`sender ${hueOf(message.sender)}`}>{name}</bdi>}
            {message.forwarded && said && <span class="forwarded"><Icon name="share" size={14} />{t().forwarded}</span>}
            {message.replyTo !== null && said && <Quote thread={message.thread} id={message.replyTo} jump={actions.jump} />}
            <div class="content">
              <Body message={message} />
              <span class="meta">
                {message.content === "plain" && !thread.readable && <span>{t().notEncrypted}</span>}
                {thread.pins.includes(message.id) && <Icon name="pin" size={13} label={t().pinned} />}
                {message.expires !== null && said && <span title={t().disappearsAt(when(message.expires))}><Icon name="timer" size={13} label={t().disappearsAt(when(message.expires))} /></span>}
                {message.edited !== null && said && <button type="button" class="edited" tabIndex={-1} title={t().editHistory} onClick={() => showEdits(message)}>{t().edited}</button>}
                <time dateTime={new Date(message.at).toISOString()} title={sentAt}>{time(message.at)}</time>
                {isOwn && said && <MessageState thread={message.rootId === undefined ? thread : { ...thread, marks: {} }} message={message} />}
              </span>
            </div>
          </div>
          {message.reactions.length > 0 && (
            <div class="reactions">
              {message.reactions.map(({ emoji, by }) => (
                <button key={emoji} type="button" aria-pressed={by.includes(me.value?.id ?? "")} title={by.slice(0, 20).map((user) => (user === me.value?.id ? t().you : nameOf(user))).join(", ")} aria-label={t().reactionWith(emoji, by.length)} onClick={() => toggle(message, emoji)}>
                  <span><Emoji text={emoji} /></span>
                  {by.length > 1 && <span class="number">{by.length}</span>}
                </button>
              ))}
            </div>
          )}
          {replies > 0 && <ReplyCount thread={thread} root={message.id} count={replies} />}
          <Unsent thread={thread} message={message} />
        </div>
        {!isSelecting && <Tools thread={thread} message={message} actions={actions} />}
      </div>
    </>
  );
}
