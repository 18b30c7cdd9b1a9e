// The quick switcher: the user's chats, followed by colleagues and by public channels that they have not joined.
//
// Invariant: results from the server are listed last, so their arrival does not move a selected chat.

import { useListbox } from "#react/composer/listbox";
import { AccountLabels } from "#react/people/name";
import { Avatar, Face, ThreadAvatar } from "#react/shared/avatar";
import { lowerBound } from "#react/shared/counts";
import { Icon } from "#react/shared/icons";
import { KindMark } from "#react/shared/kind";
import type { Person, Thread } from "messenger-sdk/chat";
import { fit } from "messenger-sdk/text";
import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { t } from "../../i18n";
import { tm } from "../../i18n/messaging";
import { isUnread, partner, people, sorted, titleOf } from "../../state/store";
import { writeTo } from "../chat-list/write-to";
import { useFoundPeople } from "../search/people";
import { Dialog, openDialog } from "../shared/dialog";
import { openChannel, Preview, useFoundChannels } from "../team/channels";
import type { ChannelEntry } from "../team/requests";
import "../team/team.css";
import { listIcons } from "#react/shared/list-icons";

const LIST = "switcher";
const LISTED = 20;

interface Option {
  id: string;
  content: JSX.Element;
  open(): void;
}

function chatOption(thread: Thread): Option {
  const content = (
    <>
      <ThreadAvatar thread={thread} size="s" />
      <bdi class="clip name">{titleOf(thread)}</bdi>
      <KindMark thread={thread} />
      {thread.unread === 0 && thread.unreadPartial && <span class="count dot" role="img" aria-label={t().unread} />}
      {thread.unread > 0 && (
        <span class="count">
          <span aria-hidden="true">{lowerBound(thread.unread, thread.unreadPartial)}</span>
          <span class="sr">{lowerBound(t().unreadCount(thread.unread), thread.unreadPartial)}</span>
        </span>
      )}
    </>
  );
  return { id: thread.id, content, open: () => openChannel(thread.id) };
}

function personOption({ id, name, username }: Person): Option {
  const content = (
    <>
      <Avatar id={id} name={name} size="s" />
      <bdi class="clip name">{name}</bdi>
      <AccountLabels user={id} />
      {username !== null && <bdi class="clip quiet small">@{username}</bdi>}
    </>
  );
  return { id, content, open: () => void writeTo(id) };
}

function channelOption(channel: ChannelEntry): Option {
  const content = (
    <>
      <Face id={channel.id} letters="" size="s" picture={channel.picture} isChannel />
      <bdi class="clip name">{channel.title}</bdi>
      <span class="clip quiet small">{tm().notJoined}</span>
    </>
  );
  return { id: channel.id, content, open: () => openDialog(<Preview channel={channel} />) };
}

/** Chats whose name matches best come first, then unread ones, then the most recent. */
function chatsFor(wanted: string, current: string | undefined): Thread[] {
  const fitOf = (thread: Thread): number =>
    Math.max(fit(titleOf(thread), wanted), fit(people.value.get(partner(thread) ?? "")?.username ?? "", wanted));
  return sorted.value
    .filter(
      ({ id, state, channel, left, archived }) =>
        state === "accepted" && !(channel && left) && (wanted !== "" || (!archived && id !== current)),
    )
    .map((thread) => ({ thread, fit: fitOf(thread) }))
    .filter(({ fit }) => fit > 0)
    .sort((a, b) => b.fit - a.fit || Number(isUnread(b.thread)) - Number(isUnread(a.thread)))
    .slice(0, LISTED)
    .map(({ thread }) => thread);
}

export function Switcher({ current }: { current: string | undefined }): JSX.Element {
  const [query, setQuery] = useState("");
  const field = useRef<HTMLInputElement>(null);
  useEffect(() => field.current?.focus(), []);
  const wanted = query.replace(/^[#@]/, "").trim();
  const chats = chatsFor(wanted, current);
  const colleagues = useFoundPeople(query.startsWith("#") ? "" : wanted);
  const channels = useFoundChannels(query.startsWith("@") ? "" : wanted);
  const isLoading = colleagues.isLoading || channels.isLoading;
  // Enter must not open a result of the previous query.
  const isCurrent = (name: string): boolean => !isLoading || (wanted !== "" && fit(name, wanted) > 0);
  const options = [
    ...chats.map(chatOption),
    ...colleagues.found.filter(({ id, name }) => isCurrent(name) && !chats.some((thread) => partner(thread) === id)).map(personOption),
    ...channels.found.filter(({ title }) => isCurrent(title)).map(channelOption),
  ];
  const selected = useListbox({ id: LIST, field, query, count: options.length, pick: (index) => options[index]?.open() });
  return (
    <Dialog title={tm().switcher}>
      <div class="picker switcher">
        <label class="search">
          <Icon name={listIcons.search} size={18} />
          <input
            ref={field}
            type="text"
            role="combobox"
            aria-expanded={options.length > 0}
            autocomplete="off"
            placeholder={tm().findAnything}
            aria-label={tm().findAnything}
            value={query}
            onInput={(event) => setQuery(event.currentTarget.value)}
          />
        </label>
        <ul id={LIST} class="commands" role="listbox" aria-label={t().chats} tabIndex={0} hidden={options.length === 0}>
          {options.map((option, index) => (
            <li key={option.id} id={`${LIST}-${index}`} role="option" aria-selected={index === selected} onClick={() => option.open()}>
              {option.content}
            </li>
          ))}
        </ul>
        <p class="quiet none" role="status" hidden={options.length > 0}>
          {options.length === 0 && (isLoading ? t().loading : tm().noChats)}
        </p>
      </div>
    </Dialog>
  );
}
