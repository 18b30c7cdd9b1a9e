// The list of conversations, with search and filters.

import { StatusEmoji } from "#react/people/status";
import { ConnectionNotice } from "#react/shared/notice";
import { Sidebar, useStatus, useStatusDialog, type Components, type MenuItem } from "messenger-react";
import { computed, signal } from "@preact/signals";
import type { ComponentChildren, JSX } from "preact";
import { useEffect } from "preact/hooks";
import { t } from "../../i18n";
import { isUnread, type Thread } from "messenger-sdk/chat";
import { preference } from "../../state/preferences";
import { overlays } from "../../state/overlays";
import { go, route } from "../../state/route";
import { chat, isGuest, me, sorted } from "../../state/store";
import { workspaceName } from "../../state/workspace";
import { Avatar } from "#react/shared/avatar";
import { Icon, IconButton, type IconName } from "#react/shared/icons";
import { Attention } from "../attention/load";
import { Banners } from "../restore/offers";
import { AccessCheck } from "../access/check";
import { EmailReminder } from "./email-reminder";
import { openPage, withPages } from "../open-page";
import { isComposing } from "#react/shared/keys";
import { useLoaded } from "../shared/loaded";
import { listIcons } from "#react/shared/list-icons";

type Filter = "all" | "unread" | "archived" | "requests";
const filter = signal<Filter>("all");
const query = signal("");

/** A channel leaves the list with the user, because its history returns if they join again. */
const accepted = computed(() => sorted.value.filter((thread) => thread.state === "accepted" && !(thread.channel && thread.left)));
const requested = computed(() => sorted.value.filter((thread) => thread.state === "requested"));

const browse = (): void => openPage(({ BrowseChannels }) => <BrowseChannels />);

function searchMessages(): void {
  withPages(({ openSearch }) => {
    openSearch(query.value.trim());
    query.value = "";
  });
}

const shown = computed<readonly Thread[]>(() => {
  const open = route.value.page === "thread" ? route.value.thread : "";
  switch (filter.value) {
    case "unread":
      return accepted.value.filter((thread) => !thread.archived && (isUnread(thread) || thread.mentioned || thread.id === open));
    case "archived":
      return accepted.value.filter((thread) => thread.archived);
    case "requests":
      return requested.value;
    case "all":
      return accepted.value.filter((thread) => !thread.archived);
  }
});

const LINKS = { onSelect: (thread: string): void => go({ page: "thread", thread }), hrefOf: (thread: string): string => `#/t/${thread}` };
const hasNoChats = computed(() => accepted.value.length === 0 && requested.value.length === 0);

const filterName = (name: Filter): string => (name === "unread" ? t().unreadOnly : name === "archived" ? t().archived : t().all);
const filterItems = (): MenuItem[] =>
  (["all", "unread", "archived"] as const).map((name) => ({
    label: filterName(name),
    checked: filter.value === name,
    run: () => (filter.value = name),
  }));

function OwnStatus({ user }: { user: string }): JSX.Element {
  const status = useStatus(user);
  return (
    <button type="button" class="own-status quiet" title={t().setStatus} onClick={useStatusDialog()}>
      <StatusEmoji user={user} />
      <bdi class="clip">{status ? status.text : t().setStatus}</bdi>
    </button>
  );
}

function Empty({
  icon,
  title,
  hint,
  children,
}: {
  icon: IconName;
  title: string;
  hint?: string;
  children?: ComponentChildren;
}): JSX.Element {
  return (
    <div class="empty">
      <span class="mark">
        <Icon name={icon} size={30} />
      </span>
      <h2>{title}</h2>
      {hint !== undefined && <p class="quiet">{hint}</p>}
      {children}
    </div>
  );
}

const loadMatches = (): Promise<typeof import("./matches")> => import("./matches");

function Found({ text }: { text: string }): JSX.Element | null {
  const loaded = useLoaded(loadMatches);
  return (
    loaded && (
      <loaded.Matches text={text} threads={accepted.value} {...LINKS} onSearch={searchMessages} onOpened={() => (query.value = "")} />
    )
  );
}

function Requests(): JSX.Element | null {
  if (requested.value.length === 0 || filter.value === "requests") return null;
  return (
    <button type="button" class="requests" onClick={() => (filter.value = "requests")}>
      <Icon name={listIcons.person} />
      <span class="grow">{t().requestsHint(requested.value.length)}</span>
      <Icon name="forward" size={18} />
    </button>
  );
}

const PARTS: Components = {
  // The notice is above the banners.
  ConnectionNotice: () => null,
  Placeholder: () => null,
  EmptyList: () =>
    hasNoChats.value ? (
      <Empty icon={listIcons.compose} title={t().noChats} hint={t().noChatsHint}>
        <button type="button" class="button main" onClick={() => openPage(({ NewChat }) => <NewChat />)}>
          {t().newChat}
        </button>
      </Empty>
    ) : (
      <Empty icon={listIcons.archive} title={t().noneHere} hint={t().noneHereHint} />
    ),
};

export function ThreadList(): JSX.Element {
  const own = me.value;
  const text = query.value.trim();
  // Servers added the directory and the sidebar's sections together.
  const hasDirectory = chat.value.sections.value !== undefined;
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
            <button
              type="button"
              class="me"
              aria-label={t().settings}
              title={t().settings}
              onClick={() => openPage(({ Settings }) => <Settings />)}
            >
              {own !== null && <Avatar id={own.id} name={own.name} size="m" />}
            </button>
            <div class="lines">
              <h1 class="clip">
                <bdi>{workspaceName.value || t().chats}</bdi>
              </h1>
              {own !== null && <OwnStatus user={own.id} />}
            </div>
            {hasDirectory && <IconButton icon={listIcons.person} label={t().people} onClick={() => openPage(({ People }) => <People />)} />}
            {!isGuest.value && <IconButton icon="hash" label={t().browseChannels} onClick={browse} />}
            <IconButton
              icon={listIcons.compose}
              label={t().newChat}
              className="strong"
              onClick={() => openPage(({ NewChat }) => <NewChat />)}
            />
          </>
        )}
      </header>
      {filter.value !== "requests" && (
        <div class="side-tools">
          <label class="search grow">
            <Icon name={listIcons.search} size={18} />
            <input
              type="search"
              placeholder={t().search}
              aria-label={t().searchHint}
              value={query.value}
              onFocus={() => void loadMatches().catch(() => undefined)}
              onInput={(event) => (query.value = event.currentTarget.value)}
              onKeyDown={(event) => {
                if (event.key === "Enter") searchMessages();
                else if (event.key === "Escape" && !isComposing(event)) query.value = "";
              }}
            />
            {query.value !== "" && <IconButton icon="close" label={t().cancel} onClick={() => (query.value = "")} />}
          </label>
          {text === "" && (
            <IconButton icon={listIcons.filter} label={t().filter} onClick={(event) => overlays.openMenu(event, filterItems())} />
          )}
        </div>
      )}
      {text === "" && (filter.value === "unread" || filter.value === "archived") && (
        <button type="button" class="chip filtered" title={t().clearFilter} onClick={() => (filter.value = "all")}>
          {filterName(filter.value)}
          <Icon name="close" size={14} />
        </button>
      )}
      <ConnectionNotice />
      <Banners />
      <AccessCheck />
      <EmailReminder />
      {text !== "" ? (
        <Found text={text} />
      ) : (
        <Sidebar
          {...LINKS}
          threads={shown.value}
          selected={route.value.page === "thread" ? route.value.thread : null}
          collapsed={filter.value === "all" ? preference.collapsed.value : undefined}
          onCollapsedChange={(keys) => filter.value === "all" && (preference.collapsed.value = keys)}
          components={PARTS}
        >
          <div class="views">
            <Attention draw={({ Views }) => <Views />} />
          </div>
          <Requests />
        </Sidebar>
      )}
    </nav>
  );
}
