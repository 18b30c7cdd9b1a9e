// Lists the reply threads of a conversation that the user follows, the most recently active first.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { t } from "../../i18n";
import { tm } from "../../i18n/messaging";
import type { Followed } from "messenger-sdk/chat";
import { preview } from "#react/text/preview";
import { go } from "../../state/route";
import { nameOf, threads, ui } from "../../state/store";
import { closeDialogs, Dialog, openDialog } from "../shared/dialog";
import { Icon } from "#react/shared/icons";
import { useReferenced } from "#react/message/referenced";

/** Each entry may have to request its root. */
const PAGE = 20;

function Entry({ thread, root, state }: { thread: string; root: string; state: Followed }): JSX.Element {
  const message = useReferenced(thread, root);
  const open = (): void => {
    closeDialogs();
    go({ page: "thread", thread, root });
  };
  return (
    <button type="button" class="person" onClick={open}>
      <Icon name="thread" />
      <span class="lines">
        {message && <bdi class="clip name">{nameOf(message.sender)}</bdi>}
        <span class="clip quiet small" dir="auto">{message ? preview(ui.value, message) : message === null ? t().unavailable : t().loading}</span>
      </span>
      {state.unread > 0 && <span class="count"><span aria-hidden="true">{state.mentions > 0 && "@ "}{state.unread}</span><span class="sr">{t().unreadReplies(state.unread)}</span></span>}
    </button>
  );
}

function FollowedThreads({ thread }: { thread: string }): JSX.Element {
  const [shown, setShown] = useState(PAGE);
  const entries = Object.entries(threads.value.get(thread)?.followed ?? {}).sort(([, a], [, b]) => Number(b.unread > 0) - Number(a.unread > 0) || (a.last < b.last ? 1 : -1));
  return (
    <Dialog title={t().followedThreads}>
      <ul class="people">{entries.slice(0, shown).map(([root, state]) => <li key={root}><Entry thread={thread} root={root} state={state} /></li>)}</ul>
      {entries.length === 0 && <p class="quiet none">{tm().noFollowed}</p>}
      {entries.length > shown && <p class="none"><button type="button" class="button" onClick={() => setShown(shown + PAGE)}>{tm().loadMore}</button></p>}
    </Dialog>
  );
}

export function openFollowed(thread: string): void {
  openDialog(<FollowedThreads thread={thread} />);
}
