// Connects the open conversation to the address bar, and adds search, details, forwarding and selection.

import "#react/styles/chat.css";
import { extensionsOf } from "#react/attention/extensions";
import { IconButton } from "#react/shared/icons";
import { moreIcons } from "#react/shared/more-icons";
import { effect, signal } from "@preact/signals";
import { Conversation, type Components } from "messenger-react";
import type { Message } from "messenger-sdk/chat";
import type { JSX } from "preact";
import { useRef, useState } from "preact/hooks";
import { t } from "../../i18n";
import { tlabel } from "../../i18n/labels";
import { back, go, route } from "../../state/route";
import { chat, connection, say, startFailure, threads, ui } from "../../state/store";
import { openPage } from "../open-page";
import { openMenu, type MenuItem } from "../shared/dialog";
import { useLoaded } from "../shared/loaded";
import { OnDemand } from "../shared/on-demand";
import { loadExtras, withExtras } from "./extras";
import { openGallery } from "./open-gallery";
import { useModeration } from "./moderation";
import type { SelectionProps } from "./selection";
import { listIcons } from "#react/shared/list-icons";

/** The number of messages that one request can delete. */
const SELECTED_MAX = 100;

/** The width below which `app.css` hides the list while a chat is open. */
const narrow = matchMedia("(max-width: 50rem)");
const hasList = signal(!narrow.matches);
narrow.addEventListener("change", () => (hasList.value = !narrow.matches));

// Without a service worker, the dialogs, forwarding and videos could not be loaded once the connection is lost.
effect(() => {
  if (connection.value === "online")
    void Promise.allSettled([loadExtras(), import("./film"), import("../pages"), import("../chat-list/matches")]);
});

/** The page and the list already display these warnings and the offline notice. */
const WITHOUT_REPEATS: Components = {
  StorageWarning: () => null,
  // The page's warning is directly above the chat, so it counts as the chat's banner.
  DeviceWarning: () => <span hidden />,
  LinkNotice: () => null,
  BackupNotice: ({ Default, offer }) => (offer === "suggested" ? <Default offer={offer} /> : null),
  ConnectionNotice: ({ Default }) =>
    hasList.value && ["offline", "suspended"].includes(connection.value) && startFailure.value === null ? null : <Default />,
};

function Selection(props: SelectionProps): JSX.Element | null {
  const extras = useLoaded(loadExtras);
  return extras && <extras.SelectionBar {...props} />;
}

function chatActions(id: string, select: () => void): MenuItem[] {
  const thread = threads.peek().get(id);
  const items: (MenuItem | false)[] = [
    { icon: "photo", label: tlabel().media, run: () => openGallery(id) },
    ...((thread && extensionsOf(chat.peek()).peek().threadItems?.(ui.peek(), thread)) ?? []),
    { icon: moreIcons.select, label: tlabel().selectMessages, run: select },
    !thread?.left && { icon: moreIcons.unread, label: t().markUnread, run: () => withExtras(({ markUnread }) => markUnread(id)) },
    { icon: moreIcons.keyboard, label: tlabel().shortcuts, run: () => withExtras(({ runShortcut }) => runShortcut("help")) },
  ];
  return items.filter((item) => item !== false);
}

/** A link can name a conversation that this device does not know, or a channel that the user has left. */
export function OpenChat({ id }: { id: string }): JSX.Element {
  const thread = threads.value.get(id);
  // A user who is removed while reading keeps the conversation, which explains why.
  const wasOpen = useRef(false);
  wasOpen.current ||= thread !== undefined && !(thread.channel && thread.left);
  return wasOpen.current ? <Joined id={id} /> : <OnDemand draw={({ LinkedThread }) => <LinkedThread id={id} />} />;
}

function Joined({ id }: { id: string }): JSX.Element {
  const here = { page: "thread", thread: id } as const;
  const address = route.value.page === "thread" && route.value.thread === id ? route.value : undefined;
  const [lastSearch] = useState({});
  const [selection, setSelection] = useState<ReadonlySet<string> | null>(null);
  const select = (message: Message): void => {
    const next = new Set(selection);
    if (!next.delete(message.id)) next.add(message.id);
    if (next.size > SELECTED_MAX) say(tlabel().selectLimit(SELECTED_MAX));
    else setSelection(next);
  };
  const moderate = useModeration();
  const showDetails = (): void => openPage(({ Details }) => <Details id={id} />);
  return (
    <Conversation
      thread={id}
      components={WITHOUT_REPEATS}
      root={address?.root ?? null}
      onRootChange={(root) => (root === null ? back() : go({ ...here, root }))}
      jumpTo={address?.message}
      onJump={() => go(here)}
      onBack={back}
      onDeclined={() => go({ page: "list" })}
      onTitleClick={showDetails}
      selection={selection}
      onSelectMessage={select}
      onForward={(message) => withExtras(({ openForward }) => openForward([message]))}
      onShowDetails={(message) => openPage(({ MessageInfo }) => <MessageInfo message={message} />)}
      onModerate={moderate}
      onShowEdits={(message) => openPage(({ EditHistory }) => <EditHistory message={message} />)}
      headerActions={
        <>
          <IconButton
            icon={listIcons.search}
            label={tlabel().searchChat}
            className="search-chat"
            onClick={() => openPage(({ ChatSearch }) => <ChatSearch id={id} last={lastSearch} />)}
          />
          <IconButton icon={moreIcons.info} label={t().details} onClick={showDetails} />
          <IconButton
            icon="more"
            label={tlabel().chatActions}
            onClick={(event) =>
              openMenu(
                event,
                chatActions(id, () => setSelection(new Set())),
              )
            }
          />
        </>
      }
    >
      {selection && <Selection id={id} selection={selection} onEnd={() => setSelection(null)} />}
    </Conversation>
  );
}
