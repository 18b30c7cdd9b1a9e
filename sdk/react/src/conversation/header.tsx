// The bars above a conversation.

import { useState, type ReactElement, type ReactNode } from "react";
import { useStore } from "../hooks/store.js";
import { useTyping } from "../hooks/stores.js";
import { useReferenced } from "../message/referenced.js";
import { NameMarks } from "../people/name.js";
import { ThreadAvatar } from "../shared/avatar.js";
import { useUi } from "../shared/context.js";
import { lowerBound } from "../shared/counts.js";
import { Icon, IconButton } from "../shared/icons.js";
import { KindMark } from "../shared/kind.js";
import { replaceable, type ThreadProps } from "../shared/parts.js";
import { conversationWords } from "../strings/conversation.js";
import { preview } from "../text/preview.js";
import { paneOf } from "./pane.js";

export const Status = /* @__PURE__ */ replaceable("Status", function Status({ thread }): ReactElement | null {
  const { chat, t, partner, nameOf, moment } = useUi();
  const writing = useTyping(thread.id);
  const status = useStore(chat.presence, (presence) => presence.get(partner(thread) ?? ""));
  if (writing.length > 0) return <span className="clip typing">{thread.group ? t.typingWho(writing.map(nameOf)) : t.typing}</span>;
  if (chat.connection.peek() === "connecting") return <span className="clip">{t.connecting}</span>;
  if (thread.group) {
    const about = thread.channel && thread.about;
    // The description is truncated separately, because its direction can differ from the page's.
    return (
      <>
        <span className="clip">
          {t.members(thread.channel?.count ?? thread.members.length)}
          {about && " · "}
        </span>
        {about && (
          <span className="clip grow" dir="auto" title={about}>
            {about}
          </span>
        )}
      </>
    );
  }
  if (status === undefined) return null;
  if (status.status === "online") return <span className="clip">{t.online}</span>;
  if (status.status === "away") return <span className="clip">{t.away}</span>;
  return status.lastSeen === null ? null : <span className="clip">{t.lastSeen(moment(status.lastSeen))}</span>;
});

export const Pins = /* @__PURE__ */ replaceable("Pins", function Pins({ thread }): ReactElement | null {
  const ui = useUi();
  const { chat, t } = ui;
  const [at, setAt] = useState(0);
  const pins = [...thread.pins].sort().reverse();
  const id = pins[at % Math.max(1, pins.length)];
  const message = useReferenced(thread.id, id);
  if (id === undefined) return null;
  return (
    <button
      type="button"
      className="pins"
      onClick={() => {
        paneOf(chat, thread.id).list?.jump(id);
        setAt((at + 1) % pins.length);
      }}
    >
      <Icon name="pin" size={18} />
      <span className="lines">
        <span className="small name">{conversationWords(t).pinnedCount((at % pins.length) + 1, pins.length)}</span>
        <span className="clip small" dir="auto">
          {message === undefined ? "…" : message === null ? t.unavailable : preview(ui, message)}
        </span>
      </span>
    </button>
  );
});

export interface UnreadRepliesProps extends ThreadProps {
  /** The roots that have unread replies, without the open one. */
  roots: string[];
  onOpen(): void;
}

/** Leads to the unread replies, whose roots may be far up in the conversation. */
export const UnreadReplies = /* @__PURE__ */ replaceable("UnreadReplies", function UnreadReplies({ thread, roots, onOpen }) {
  const { t } = useUi();
  const count = roots.reduce((sum, root) => sum + (thread.followed?.[root]?.unread ?? 0), 0);
  const isPartial = roots.some((root) => thread.followed?.[root]?.unreadPartial);
  return (
    <button type="button" className="pins" onClick={onOpen}>
      <Icon name="thread" size={18} />
      <span className="grow small name">{lowerBound(conversationWords(t).unreadReplies(count), isPartial)}</span>
      <Icon name="forward" size={18} />
    </button>
  );
});

export interface HeaderProps extends ThreadProps {
  onBack?: (() => void) | undefined;
  onTitleClick?: (() => void) | undefined;
  /** Controls at the end of the bar. */
  children?: ReactNode;
}

export const Header = /* @__PURE__ */ replaceable("Header", function Header({ thread, onBack, onTitleClick, children }) {
  const { t, titleOf, partner } = useUi();
  const other = partner(thread);
  const title = (
    <>
      <ThreadAvatar thread={thread} size="m" />
      <span className="lines">
        <span className="named">
          <h2 className="clip">
            <bdi>{titleOf(thread)}</bdi>
          </h2>
          {other !== null && <NameMarks user={other} />}
        </span>
        <span className="status">
          <KindMark thread={thread} full />
          <Status thread={thread} />
        </span>
      </span>
    </>
  );
  return (
    <header className="bar">
      {onBack && <IconButton icon="back" label={t.back} className="to-list" onClick={() => onBack()} />}
      {onTitleClick ? (
        <button type="button" className="title" title={t.details} onClick={onTitleClick}>
          {title}
        </button>
      ) : (
        <div className="title">{title}</div>
      )}
      {children}
    </header>
  );
});
