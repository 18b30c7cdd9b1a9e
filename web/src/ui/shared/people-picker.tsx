// Finds people by name, and lets one or several be chosen.

import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { tlabel } from "../../i18n/labels";
import { td } from "../../i18n/dialogs";
import type { FoundPerson, Person } from "messenger-sdk/chat";
import { call, explain, me, nameOf, partner, people, sorted } from "../../state/store";
import { AccountLabels } from "#react/people/name";
import { Avatar } from "#react/shared/avatar";
import { Icon } from "#react/shared/icons";
import { listIcons } from "#react/shared/list-icons";

interface Props {
  /** Several may be chosen. */
  chosen?: readonly string[];
  /** Who can't be chosen, being there already. */
  without?: readonly string[];
  onPick(person: Person): void;
}

export function PeoplePicker({ chosen, without = [], onPick }: Props): JSX.Element {
  const [text, setText] = useState("");
  const [found, setFound] = useState<readonly FoundPerson[] | null>(null);
  const [wrong, setWrong] = useState("");
  const input = useRef<HTMLInputElement>(null);
  useEffect(() => input.current?.focus(), []);
  useEffect(() => {
    const query = text.trim();
    setWrong("");
    if (query === "") {
      setFound(null);
      return;
    }
    let isOver = false;
    const timer = setTimeout(() => {
      call("findPeople", { query }).then(
        (list) => !isOver && setFound(list),
        (error: unknown) => !isOver && setWrong(explain(error)),
      );
    }, 150);
    return () => {
      isOver = true;
      clearTimeout(timer);
    };
  }, [text]);
  // A user can have two direct conversations with the same person, one of each kind.
  const recent = [...new Set(sorted.value.flatMap((thread) => partner(thread) ?? []))].slice(0, 12).flatMap((id) => people.value.get(id) ?? []);
  const list: (Person & Partial<FoundPerson>)[] = (found ?? recent).filter((person) => !without.includes(person.id) && person.id !== me.value?.id);
  return (
    <div class="picker">
      <label class="search">
        <Icon name={listIcons.search} size={18} />
        <input ref={input} type="search" placeholder={td().findPeople} aria-label={td().findPeople} value={text} onInput={(event) => setText(event.currentTarget.value)} />
      </label>
      {chosen !== undefined && chosen.length > 0 && (
        <p class="chosen-people">
          {chosen.map((id) => (
            <button key={id} type="button" class="chip" onClick={() => onPick(people.value.get(id) ?? { id, name: id, username: null, about: null, picture: null })}>
              <bdi>{nameOf(id)}</bdi>
              <Icon name="close" size={14} label={tlabel().remove} />
            </button>
          ))}
        </p>
      )}
      {wrong !== "" && <p class="wrong" role="alert">{wrong}</p>}
      <ul class="people">
        {list.map((person) => {
          const isChosen = chosen?.includes(person.id);
          const about = [person.username !== null && `@${person.username}`, person.mutual && td().mutualContacts(person.mutual)].filter(Boolean).join(" · ");
          return (
            <li key={person.id}>
              <button type="button" class="person" onClick={() => onPick(person)} {...(isChosen === undefined ? {} : { role: "checkbox" as const, "aria-checked": isChosen })}>
                <Avatar id={person.id} name={person.name} size="m" />
                <span class="lines">
                  <span class="named"><bdi class="clip name">{person.name}</bdi><AccountLabels user={person.id} /></span>
                  {about !== "" && <bdi class="clip quiet small">{about}</bdi>}
                </span>
                {isChosen === true && <Icon name="check" />}
              </button>
            </li>
          );
        })}
      </ul>
      {list.length === 0 && wrong === "" && <p class="quiet none">{found === null ? td().findPeopleHint : tlabel().nothingFound(text.trim())}</p>}
    </div>
  );
}
