// The sidebar's entries for the inbox, the unread view and the Later view.

import { inboxStore, isMuted, isQuiet, isUnread, laterOf, type Thread } from "messenger-sdk/chat";
import { useMemo, type ReactElement } from "react";
import { useStore } from "../hooks/store.js";
import { useUi } from "../shared/context.js";
import { Icon, type IconName } from "../shared/icons.js";
import { moreIcons } from "../shared/more-icons.js";
import type { ViewLinksProps, ViewName } from "./public.js";
import { wordsIn } from "./words.js";

/** Counts the conversations that the unread view lists. A quieted one counts only if it mentions the user. */
function countUnread(threads: readonly Thread[]): number {
  const listed = threads.filter((thread) => thread.state === "accepted" && !thread.left && !thread.archived && !isMuted(thread));
  const unread = listed.filter((thread) => isUnread(thread) || thread.mentioned);
  return unread.filter((thread) => thread.mentioned || !isQuiet(thread)).length;
}

export function Links({ selected, onSelect }: ViewLinksProps): ReactElement {
  const ui = useUi();
  const { chat } = ui;
  const words = wordsIn(ui);
  const inbox = useStore(useMemo(() => inboxStore(chat, { unread: true }), [chat]));
  const unread = useStore(chat.conversations, countUnread);
  const reminders = useStore(laterOf(chat).reminders);
  const failed = useStore(laterOf(chat).scheduled).data?.items.filter(({ error }) => error !== null).length ?? 0;
  const due = reminders.data?.items.filter(({ firedAt }) => firedAt !== null).length ?? 0;

  const entry = (view: ViewName, icon: IconName, count: number, describe: (count: number) => string, isCut = false): ReactElement => (
    <button type="button" className="side-entry" aria-current={selected === view ? "page" : undefined} onClick={() => onSelect(view)}>
      <Icon name={icon} size={18} />
      <span className="grow clip">{words[view]}</span>
      {count > 0 && (
        <span className="count">
          <span aria-hidden="true">{count > 99 ? "99+" : `${count}${isCut ? "+" : ""}`}</span>
          <span className="sr">{describe(count)}</span>
        </span>
      )}
    </button>
  );
  return (
    <div className="view-links">
      {!inbox.unsupported && entry("inbox", moreIcons.inbox, inbox.data?.items.length ?? 0, words.unreadItems, Boolean(inbox.data?.cursor))}
      {!inbox.unsupported && entry("unread", moreIcons.unread, unread, words.unreadChats)}
      {!reminders.unsupported && entry("later", moreIcons.bookmark, due + failed, words.dueItems)}
    </div>
  );
}
