// The directory of everyone who can be found on this server.

import { NameMarks } from "#react/people/name";
import { Avatar } from "#react/shared/avatar";
import { Icon } from "#react/shared/icons";
import { useProfileCard } from "messenger-react";
import { statusOf, type Person } from "messenger-sdk/chat";
import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { t } from "../../i18n";
import { tlabel } from "../../i18n/labels";
import { td } from "../../i18n/dialogs";
import { call, people } from "../../state/store";
import { Dialog } from "../shared/dialog";
import { ListEnd, usePaged, useSettled } from "../team/loading";
import type { Page } from "../team/requests";
import { listIcons } from "#react/shared/list-icons";

async function load(query: string, cursor: string | null): Promise<Page<Person>> {
  if (query !== "") return { items: await call("findPeople", { query }), next: null };
  const page = await call("directory", { cursor });
  return { items: page.people, next: page.cursor };
}

function Row({ person }: { person: Person }): JSX.Element {
  const openCard = useProfileCard();
  const about = [person.username !== null && `@${person.username}`, statusOf(person)?.text].filter(Boolean).join(" · ");
  return (
    <li>
      <button type="button" class="person" aria-haspopup="dialog" onClick={(event) => openCard(event, person.id)}>
        <Avatar id={person.id} name={person.name} size="m" here />
        <span class="lines">
          <span class="named">
            <bdi class="clip name">{person.name}</bdi>
            <NameMarks user={person.id} />
          </span>
          {about !== "" && <bdi class="clip quiet small">{about}</bdi>}
        </span>
      </button>
    </li>
  );
}

export function People(): JSX.Element {
  const [query, setQuery] = useState("");
  const text = useSettled(query.trim());
  const list = usePaged((cursor) => load(text, cursor), text);
  const input = useRef<HTMLInputElement>(null);
  useEffect(() => input.current?.focus(), []);
  // A user who is renamed between two pages is in both.
  const unique = new Map(list.items.map((person) => [person.id, people.value.get(person.id) ?? person]));
  return (
    <Dialog title={t().people}>
      <div class="picker directory">
        <label class="search">
          <Icon name={listIcons.search} size={18} />
          <input
            ref={input}
            type="search"
            maxLength={85}
            placeholder={td().findPeople}
            aria-label={td().findPeople}
            value={query}
            onInput={(event) => setQuery(event.currentTarget.value)}
          />
        </label>
        <ul class="people" aria-label={t().people}>
          {[...unique.values()].map((person) => (
            <Row key={person.id} person={person} />
          ))}
        </ul>
        <ListEnd list={list} empty={text === "" ? td().noPeople : tlabel().nothingFound(text)} />
      </div>
    </Dialog>
  );
}
