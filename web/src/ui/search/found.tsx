// The results of the search in the conversation list: conversations, channels and people.

import type { ComponentChildren, JSX } from "preact";
import { parseQuery } from "messenger-sdk/text";
import { t } from "../../i18n";
import { tlabel } from "../../i18n/labels";
import { td } from "../../i18n/dialogs";
import type { Thread } from "messenger-sdk/chat";
import { partner } from "../../state/store";
import { writeTo } from "../chat-list/write-to";
import { AccountLabels } from "#react/people/name";
import { Avatar } from "#react/shared/avatar";
import { Icon } from "#react/shared/icons";
import { ChannelRow, useFoundChannels } from "../team/channels";
import { ts } from "./filters";
import { useFoundPeople } from "./people";
import { listIcons } from "#react/shared/list-icons";

interface Props {
  text: string;
  /** The conversations that match, and their rows. */
  threads: readonly Thread[];
  children: ComponentChildren;
  /** The user wants to search the messages. */
  onSearch(): void;
  /** A conversation with one of the people was opened. */
  onOpened(): void;
}

export function Found({ text, threads, children, onSearch, onOpened }: Props): JSX.Element {
  const name = parseQuery(text).operators.length > 0 ? "" : text;
  const channels = useFoundChannels(name);
  const colleagues = useFoundPeople(name);
  const known = new Set(threads.map(partner));
  const people = colleagues.found.filter((person) => !known.has(person.id));
  const isEmpty = name !== "" && !channels.isLoading && !colleagues.isLoading && people.length + channels.found.length + threads.length === 0;
  return (
    <div class="scroller found">
      <button type="button" class="thread to-search" onClick={onSearch}>
        <Icon name={listIcons.search} />
        <span class="grow name">{ts().title}</span>
        <Icon name="forward" size={18} />
      </button>
      <ul>{children}</ul>
      {channels.found.length > 0 && <h2>{tlabel().channels}</h2>}
      <ul>{channels.found.map((channel) => <ChannelRow key={channel.id} channel={channel} isInList onOpened={onOpened} />)}</ul>
      {people.length > 0 && <h2>{t().people}</h2>}
      <ul>
        {people.map((person) => (
          <li key={person.id}>
            <button type="button" class="thread" onClick={() => void writeTo(person.id, onOpened)}>
              <Avatar id={person.id} name={person.name} />
              <span class="lines">
                <span class="named"><bdi class="clip name">{person.name}</bdi><AccountLabels user={person.id} /></span>
                <span class="clip preview">
                  {[person.mutual > 0 && td().mutualContacts(person.mutual), person.about ?? (person.username !== null && `@${person.username}`)].filter(Boolean).join(" · ")}
                </span>
              </span>
            </button>
          </li>
        ))}
      </ul>
      {isEmpty && <p class="quiet small none" role="status">{ts().noNames}</p>}
    </div>
  );
}
