// One message of a conversation, with what belongs to it.

import {
  isMentioned,
  isPending,
  isSaid,
  isWrittenBy,
  mayChange,
  type Message,
  type PrivateRow,
  type Row,
  type Thread,
} from "messenger-sdk/chat";
import { printable } from "messenger-sdk/text";
import type * as React from "react";
import { memo, useEffect, useRef, useState, type ReactElement } from "react";
import { cardsChunk, extrasChunk, menusChunk } from "../chunks.js";
import { focusField } from "../conversation/pane.js";
import { Emoji } from "../emoji/emoji.js";
import { AuthorName, ProfileTrigger } from "../people/name.js";
import { Avatar, hueOf } from "../shared/avatar.js";
import { useUi } from "../shared/context.js";
import { lowerBound } from "../shared/counts.js";
import { Icon } from "../shared/icons.js";
import { useLazy } from "../shared/lazy.js";
import { perUser } from "../shared/local.js";
import { replaceable, type ThreadMessageProps } from "../shared/parts.js";
import { conversationWords } from "../strings/conversation.js";
import { preview } from "../text/preview.js";
import { spoken } from "../text/spoken.js";
import { openActions, toggleReaction, type MessageActions } from "./actions.js";
import { Attachments } from "./attachments.js";
import { BotParts } from "./bots.js";
import { Embeds } from "./embeds.js";
import { useIsCompact } from "./layout.js";
import { Meta, Time } from "./meta.js";
import { DateSeparator } from "./notes.js";
import { useReferenced } from "./referenced.js";
import { MessageText } from "./rich-text.js";
import type { ToolsProps } from "./tools.js";

/** How long a finger rests until it asks for the menu. */
const HOLD_MS = 450;
/** In place of a timer that has run out. */
const HELD = -1;
/** The height of a row that was not drawn yet, in pixels. */
export function estimate(row: Row | PrivateRow): number {
  if (row.kind === "private") return 100;
  if (row.kind !== "message") return 34;
  const { message } = row;
  const lines = message.text.split("\n").length + Math.floor(message.text.length / 60);
  return 38 + Math.min(lines, 60) * 20 + (message.files.length > 0 ? 200 : 0) + (message.card ? 80 : 0);
}

/** Opens the reply thread of a root, and shows how many replies it has. */
export function ReplyCount({
  thread,
  root,
  count,
  actions,
}: {
  thread: Thread;
  root: string;
  count: number;
  actions: MessageActions;
}): ReactElement {
  const { t } = useUi();
  const { unread = 0, mentions = 0, unreadPartial } = thread.followed?.[root] ?? {};
  return (
    <button type="button" className="reply-count link" onClick={() => actions.openReplies?.(root)}>
      <Icon name="thread" size={16} />
      {conversationWords(t).replies(count)}
      {unread === 0 && unreadPartial && <span className="count dot" role="img" aria-label={t.unread} />}
      {unread > 0 && (
        <span className="count">
          <span aria-hidden="true">
            {mentions > 0 && "@ "}
            {lowerBound(unread, unreadPartial)}
          </span>
          <span className="sr">, {lowerBound(conversationWords(t).unreadReplies(unread), unreadPartial)}</span>
        </span>
      )}
    </button>
  );
}

/** What a message answers; from the timeline, the store or the cluster. */
const Quote = /* @__PURE__ */ replaceable("Quote", function Quote({ thread, id, jump }): ReactElement {
  const ui = useUi();
  const { t } = ui;
  const message = useReferenced(thread, id);
  if (message == null) return <span className="quote gone">{message === null ? t.unavailable : t.loading}</span>;
  return (
    <button type="button" className={`quote ${hueOf(message.sender)}`} onClick={() => jump(id)}>
      {message.files.length > 0 && <Attachments message={message} small />}
      <bdi className="clip name">{ui.authorOf(message)}</bdi>
      <span className="clip" dir="auto">
        {preview(ui, message)}
      </span>
    </button>
  );
});

function Body({ thread, message }: ThreadMessageProps): ReactElement {
  const { t } = useUi();
  switch (message.content) {
    case "deleted":
      return (
        <span className="gone">
          <Icon name="block" size={15} /> {t.deleted}
        </span>
      );
    case "expired":
      return (
        <span className="gone">
          <Icon name="timer" size={15} /> {t.expired}
        </span>
      );
    case "absent":
      return <span className="gone">{t.absent}</span>;
    case "unreadable":
      return (
        <span className="gone">
          <Icon name="lock" size={15} /> {t.unreadable}
        </span>
      );
    default: {
      const { card, stream } = message;
      const files = message.files.length > 0 && <Attachments message={message} />;
      const text = <MessageText text={message.text} message={message} isReadable={thread.readable} />;
      // The card of a streamed reply follows its text. Any other card replaces the text.
      return (
        <>
          {!card && files}
          {(!card || stream) && text}
          {(card ?? stream) && (
            <BotParts
              thread={thread}
              message={message}
              fallback={
                card && (
                  <>
                    {files}
                    {!stream && text}
                  </>
                )
              }
            />
          )}
          {thread.readable && (message.poll ?? message.linkPreviews) && <Embeds thread={thread} message={message} />}
        </>
      );
    }
  }
}

function Unsent({ thread, message }: ThreadMessageProps): ReactElement | null {
  const { sentence } = useUi();
  const extras = useLazy(extrasChunk);
  const reason = sentence(message.error ?? "");
  return extras ? <extras.UnsentReason thread={thread} message={message} /> : reason ? <p className="held">{reason}</p> : null;
}

const Reactions = /* @__PURE__ */ replaceable("Reactions", function Reactions({ message }) {
  const ui = useUi();
  const { t, me, nameOf } = ui;
  const isWaiting = (emoji: string) => message.unsentReactions?.some((unsent) => unsent.emoji === emoji && !unsent.error);
  return (
    <div className="reactions">
      {message.reactions.map(({ emoji, by }) => (
        <button
          key={emoji}
          type="button"
          aria-pressed={by.includes(me ?? "")}
          title={by
            .slice(0, 20)
            .map((user) => (user === me ? t.you : nameOf(user)))
            .join(", ")}
          aria-label={conversationWords(t).reactionWith(emoji, by.length) + (isWaiting(emoji) ? `. ${t.waiting}` : "")}
          disabled={message.lost}
          onClick={() => toggleReaction(ui, message, emoji)}
        >
          <span>
            <Emoji text={emoji} />
          </span>
          {by.length > 1 && <span className="number">{by.length}</span>}
          {isWaiting(emoji) && <Icon name="clock" size={12} />}
        </button>
      ))}
    </div>
  );
});

function Rejected({ message }: { message: Message }): ReactElement | null {
  const extras = useLazy(extrasChunk);
  return extras ? <extras.RejectedReactions message={message} /> : null;
}

/** Only the message under the pointer or with the focus renders its buttons. `release` removes them. */
const pointerOf = /* @__PURE__ */ perUser((): { release?: () => void } => ({}));

function Tools(props: ToolsProps): ReactElement | null {
  const menus = useLazy(menusChunk);
  return menus ? <menus.MessageTools {...props} /> : null;
}

export interface MessageProps {
  thread: Thread;
  message: Message;
  /** Whether the message starts a run of messages by one sender. */
  first: boolean;
  /** Whether it ends that run. */
  last: boolean;
  /** Whether this was the first unread message when the conversation was opened. */
  isFirstUnread: boolean;
  highlighted: boolean;
  /** The number of replies. */
  replies?: number | undefined;
  /** Defined while the user is selecting messages. */
  selected?: boolean | undefined;
  actions: MessageActions;
}

const MessageBubble = /* @__PURE__ */ replaceable(
  "Message",
  function MessageBubble({ thread, message, first, last, isFirstUnread, highlighted, replies = 0, selected, actions }): ReactElement {
    const ui = useUi();
    const { chat, t, me, nameOf, when } = ui;
    const { system, webhook, persona, broadcast, rootId } = message;
    const isCompact = useIsCompact(thread) && !system;
    const isOwn = isWrittenBy(message, me);
    const name = ui.authorOf(message);
    // Former members and imported bots are not in the member list, from which profiles are loaded.
    useEffect(
      () => void (chat.people.peek().has(message.sender) || chat.call("wantPeople", { users: [message.sender] }).catch(() => undefined)),
      [message.sender],
    );
    const holding = useRef(0);
    const [isPointed, setPointed] = useState(false);
    const point = (): void => {
      if (isPointed) return;
      const pointer = pointerOf(chat);
      pointer.release?.();
      pointer.release = () => setPointed(false);
      setPointed(true);
    };
    const said = isSaid(message);
    const isFirst = first || isFirstUnread;
    const cards = useLazy(cardsChunk, !!(persona ?? broadcast));
    const hasAuthor = isCompact || ((thread.group || !!(persona ?? webhook)) && !isOwn && !system);
    // A screen reader repeats the label of the focused message whenever it changes.
    const label = `${isOwn ? t.you : name}${persona?.name ? ` (${persona.name})` : ""}, ${when(message.at)}: ${message.stream === "open" ? t.typing : spoken(ui, message)}${message.lost ? `. ${t.lost}` : ""}`;
    const isSent = !isPending(message.id) && !message.lost;
    const isSelecting = selected !== undefined;
    const keys = (event: React.KeyboardEvent): void => {
      const row = event.currentTarget;
      if (event.target !== row || !(row instanceof HTMLElement) || event.ctrlKey || event.metaKey || event.altKey) return;
      // Who clicked on a message and types wants to write one; the letter goes where the focus is by then.
      if (row.dataset["clicked"] !== undefined && event.key.length === 1 && !isSelecting) {
        focusField(chat, row);
        return;
      }
      if (isSent && actions.onSelectMessage && (event.key === "x" || (isSelecting && event.key === " ")))
        actions.onSelectMessage?.(message);
      else if (isSelecting) return;
      else if (event.key === "Enter" || event.key === " " || event.key === "ContextMenu") openActions(ui, event, thread, message, actions);
      else if (event.key === "r" && said && isSent) actions.reply?.(message);
      else if (event.key === "t" && (said || replies > 0) && isSent && actions.reply !== undefined)
        actions.openReplies?.(message.rootId ?? message.id);
      else if (event.key === "f" && actions.onForward && said && isSent) actions.onForward?.(message);
      else if (event.key === "e" && said && mayChange(thread, message, me, "edit")) actions.edit(message);
      else return;
      event.preventDefault();
    };
    return (
      <div
        className={`message ${isCompact ? "compact" : isOwn ? "own" : system ? "system" : ""} ${isFirst ? "first" : ""} ${last ? "last" : ""} ${highlighted ? "lit" : ""} ${said && isMentioned(message, me) ? "mentioned" : ""}`}
        tabIndex={-1}
        role="group"
        aria-label={label}
        data-key={message.key}
        onMouseMove={point}
        onFocus={point}
        onKeyDown={keys}
        onClick={() => isSelecting && isSent && actions.onSelectMessage?.(message)}
        onMouseDown={(event) => {
          if (event.target instanceof Element && event.target.closest("a, button") === null) event.currentTarget.dataset["clicked"] = "";
        }}
        onBlur={(event) => {
          delete event.currentTarget.dataset["clicked"];
        }}
        onContextMenu={(event) => {
          const isLink = event.target instanceof Element && event.target.closest("a") !== null;
          if (!isLink && !isSelecting && getSelection()?.isCollapsed !== false) openActions(ui, event, thread, message, actions);
        }}
        onTouchStart={(event) => {
          const { currentTarget } = event;
          clearTimeout(holding.current);
          // iOS has no event for it.
          holding.current = window.setTimeout(() => {
            holding.current = HELD;
            currentTarget.dispatchEvent(new MouseEvent("contextmenu", { bubbles: true, cancelable: true }));
          }, HOLD_MS);
        }}
        onTouchMove={() => clearTimeout(holding.current)}
        onTouchEnd={(event) => {
          clearTimeout(holding.current);
          // The picture under the finger was not tapped.
          if (holding.current === HELD) event.preventDefault();
        }}
      >
        {isSelecting && isSent && <input type="checkbox" checked={selected} readOnly aria-label={label} />}
        {hasAuthor && (
          <span className="who">
            {(isCompact ? isFirst : last) ? (
              webhook ? (
                <Avatar id={webhook.id} name={webhook.name ?? name} size="s" />
              ) : (
                <ProfileTrigger user={message.sender} isRedundant>
                  {persona && cards ? (
                    <cards.PersonaAvatar thread={thread} message={message} />
                  ) : (
                    <Avatar id={message.sender} name={name} size="s" />
                  )}
                </ProfileTrigger>
              )
            ) : (
              isCompact && <Time message={message} />
            )}
          </span>
        )}
        <div className="column">
          <div className={`bubble ${said ? "" : "quietly"}`}>
            {(hasAuthor || system) && isFirst && (
              <span className={`sender ${hueOf(webhook?.id ?? message.sender)}`}>
                {webhook?.name && <bdi className="clip">{printable(webhook.name)}</bdi>}
                {(system ?? webhook) ? (
                  <span className="bot" title={nameOf(message.sender)}>
                    {system ? t.system : t.webhook}
                  </span>
                ) : persona && cards ? (
                  <cards.PersonaName message={message} />
                ) : (
                  <AuthorName user={message.sender} />
                )}
                {isCompact && <Time message={message} />}
              </span>
            )}
            {message.forwarded && said && (
              <span className="forwarded">
                <Icon name="share" size={14} />
                {t.forwarded}
              </span>
            )}
            {message.replyTo !== null && said && <Quote thread={message.thread} id={message.replyTo} jump={actions.jump} />}
            <div className="content">
              <Body thread={thread} message={message} />
              <Meta thread={thread} message={message} actions={actions} isCompact={isCompact} />
            </div>
          </div>
          {message.lost && (
            <p className="held">
              <Icon name="alert" size={13} /> {t.lost}
            </p>
          )}
          {message.reactions.length > 0 && <Reactions message={message} />}
          {message.unsentReactions?.some(({ error }) => error) && <Rejected message={message} />}
          {replies > 0 && <ReplyCount thread={thread} root={message.id} count={replies} actions={actions} />}
          {broadcast && rootId && cards && actions.openReplies && <cards.BroadcastLink onOpen={() => actions.openReplies?.(rootId)} />}
          {message.error !== null && message.outgoing !== null && <Unsent thread={thread} message={message} />}
        </div>
        {isPointed && !isSelecting && <Tools thread={thread} message={message} actions={actions} />}
      </div>
    );
  },
);

export const MessageRow = /* @__PURE__ */ memo(function MessageRow({ newDay, ...props }: MessageProps & { newDay: boolean }) {
  const { t } = useUi();
  return (
    <>
      {newDay && <DateSeparator at={props.message.at} />}
      {props.isFirstUnread && (
        <div className="new" role="separator">
          <span>{t.newMessages}</span>
        </div>
      )}
      <MessageBubble {...props} />
    </>
  );
});
