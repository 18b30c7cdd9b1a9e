// One conversation in the list.

import { isMuted, isSaid, isUnread, type Thread, type ThreadSettings } from "messenger-sdk/chat";
import { summary } from "messenger-sdk/text";
import type { ReactElement } from "react";
import { useStore } from "../hooks/store.js";
import { useTyping } from "../hooks/stores.js";
import { Receipt } from "../message/receipt.js";
import { ThreadAvatar } from "../shared/avatar.js";
import { useUi } from "../shared/context.js";
import { Icon } from "../shared/icons.js";
import { KindMark } from "../shared/kind.js";
import type { MenuItem } from "../shared/overlays.js";
import { replaceable, type ThreadProps } from "../shared/parts.js";
import { kindOf } from "../text/files.js";
import { preview } from "../text/preview.js";
import { markItem, muteItems } from "./actions.js";

export interface ConversationItemProps extends ThreadProps {
  selected?: boolean;
  href?: string | undefined;
  onSelect?: ((thread: string) => void) | undefined;
}

const ICONS = { photo: "photo", video: "photo", voice: "microphone", sound: "clip", file: "clip" } as const;

function Preview({ thread }: { thread: Thread }): ReactElement {
  const ui = useUi();
  const { chat, t, me, nameOf } = ui;
  const writing = useTyping(thread.id);
  const isReady = useStore(chat.ready);
  if (writing.length > 0) return <span className="clip typing">{thread.group ? t.typingWho(writing.map(nameOf)) : t.typing}</span>;
  if (thread.draft !== "") {
    return (
      <span className="clip">
        <span className="draft">{t.draft}</span> {summary(thread.draft)}
      </span>
    );
  }
  const last = thread.last;
  // Texts come last of all when the page opens.
  if (last === null) return <span className="clip">{isReady && thread.unread === 0 ? t.noMessages : ""}</span>;
  const isOwn = last.sender === me;
  const said = isSaid(last);
  return (
    <>
      {isOwn && said && <Receipt thread={thread} message={last} />}
      {said && (isOwn || !thread.group) && last.files[0] !== undefined && <Icon name={ICONS[kindOf(last.files[0])]} size={15} />}
      <span className={`clip ${said ? "" : "gone"}`} dir="auto">
        {thread.group && !isOwn && said && `${nameOf(last.sender)}: `}
        {preview(ui, last)}
      </span>
    </>
  );
}

export const ConversationItem = /* @__PURE__ */ replaceable(
  "ConversationItem",
  function ConversationItem({ thread, selected, href, onSelect }): ReactElement {
    const ui = useUi();
    const { t, titleOf, isBlocked, attempt, openMenu, moment } = ui;
    const title = titleOf(thread);
    const muted = isMuted(thread);
    const change = (settings: ThreadSettings): void => void attempt("settings", { thread: thread.id, change: settings });
    const unread = isUnread(thread) || thread.mentioned;
    const Tag = (href === undefined ? "button" : "a") as "button";
    const items = (): (MenuItem | null)[] => [
      ...(thread.left || thread.state !== "accepted" ? [] : [markItem(ui, thread)]),
      { icon: "star", label: thread.favourite ? t.unfavourite : t.favourite, run: () => change({ favourite: !thread.favourite }) },
      { icon: "archive", label: thread.archived ? t.unarchive : t.archive, run: () => change({ archived: !thread.archived }) },
      null,
      ...muteItems(ui, thread),
    ];
    return (
      <Tag
        className={`thread ${selected ? "chosen" : ""} ${unread ? "unread" : ""}`}
        {...(href === undefined ? { type: "button" as const } : { href })}
        aria-current={selected ? "page" : undefined}
        onClick={(event) => {
          if (!onSelect || (href && (event.ctrlKey || event.metaKey || event.shiftKey))) return;
          event.preventDefault();
          onSelect(thread.id);
        }}
        onContextMenu={(event) => openMenu(event, items())}
      >
        <ThreadAvatar thread={thread} />
        <span className="lines">
          <span className="line">
            <bdi className="clip name">{title}</bdi>
            <KindMark thread={thread} />
            {thread.favourite && <Icon name="star" size={13} filled />}
            {isBlocked(thread) && <Icon name="block" size={14} label={t.blockedMark} />}
            {muted && <Icon name="muted" size={14} label={t.muted} />}
            <time>{moment(thread.active)}</time>
          </span>
          <span className="line preview">
            <Preview thread={thread} />
            {thread.mentioned && (
              <span className="count at">
                <Icon name="at" size={14} label={t.mentioned} />
              </span>
            )}
            {unread && thread.unread === 0 && !thread.mentioned && (
              <span className={`count dot ${muted ? "muted" : ""}`} role="img" aria-label={t.unread} />
            )}
            {thread.unread > 0 && (
              <span className={`count ${muted ? "muted" : ""}`}>
                <span aria-hidden="true">{thread.unread > 99 ? "99+" : thread.unread}</span>
                <span className="sr">{t.unreadCount(thread.unread)}</span>
              </span>
            )}
          </span>
        </span>
      </Tag>
    );
  },
);
