// The controls that narrow a message search: author, conversation, dates and files.
//
// Invariant: a name that is typed in the search of an encrypted conversation is not sent to the server.

import { Avatar } from "#react/shared/avatar";
import { Icon } from "#react/shared/icons";
import { moreIcons } from "#react/shared/more-icons";
import type { Person } from "messenger-sdk/chat";
import { fit } from "messenger-sdk/text";
import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { translated } from "../../i18n";
import search from "../../i18n/generated/search";
import { call, nameOf, people, sorted, threads, titleOf } from "../../state/store";
import { useSettled, useValue } from "../team/loading";
import { countOf, NO_CHOICES, type Choices } from "./choices";
import "./search.css";

export const ts = translated(search);

const SUGGESTED = 5;

function Author({ value, scope, onChange }: { value: string; scope: string; onChange(user: string): void }): JSX.Element {
  const [query, setQuery] = useState("");
  const text = useSettled(query.trim());
  const thread = threads.value.get(scope);
  const isLocal = thread?.readable !== true && thread !== undefined;
  const found = useValue(async () => (text === "" || isLocal ? [] : call("findPeople", { query: text })), text);
  const wanted = query.trim();
  const fits = ({ name, username }: Person): boolean => fit(name, wanted) > 0 || fit(username ?? "", wanted) === 2;
  const known = [...people.value.values()].filter(({ id }) => !isLocal || thread.members.some((member) => member.id === id));
  const candidates = new Map([...known, ...(found.value ?? [])].map((person) => [person.id, person]));
  const matches = wanted === "" ? [] : [...candidates.values()].filter(fits).slice(0, SUGGESTED);

  // Choosing or removing an author replaces the control that has the focus.
  const box = useRef<HTMLDivElement>(null);
  const wasUsed = useRef(false);
  useEffect(() => {
    if (wasUsed.current) box.current?.querySelector<HTMLElement>("input, button")?.focus();
    wasUsed.current = false;
  }, [value]);
  const choose = (user: string): void => {
    wasUsed.current = true;
    setQuery("");
    if (user !== "") call("wantPeople", { users: [user] }).catch(() => undefined);
    onChange(user);
  };
  if (value !== "")
    return (
      <div ref={box} class="field">
        <span>{ts().author}</span>
        <div class="chosen-people">
          <button type="button" class="chip" aria-label={ts().removeAuthor(nameOf(value))} onClick={() => choose("")}>
            <bdi class="clip">{nameOf(value)}</bdi>
            <Icon name="close" size={14} />
          </button>
        </div>
      </div>
    );
  return (
    <div ref={box}>
      <label class="field">
        <span>{ts().author}</span>
        <input
          class="input"
          dir="auto"
          autocomplete="off"
          maxLength={100}
          placeholder={ts().anyone}
          value={query}
          onInput={(event) => setQuery(event.currentTarget.value)}
          onKeyDown={(event) => event.key === "Enter" && matches[0] && (event.preventDefault(), choose(matches[0].id))}
        />
      </label>
      <ul>
        {matches.map(({ id, name, username }) => (
          <li key={id}>
            <button type="button" class="person" onClick={() => choose(id)}>
              <Avatar id={id} name={name} size="s" />
              <bdi class="clip name">{name}</bdi>
              {username !== null && <bdi class="clip quiet small">@{username}</bdi>}
            </button>
          </li>
        ))}
      </ul>
      <p class="quiet small" role="status">
        {text !== "" && text === wanted && !found.isLoading && matches.length === 0 && ts().noAuthor}
      </p>
    </div>
  );
}

function Conversations({ value, onChange }: { value: string; onChange(thread: string): void }): JSX.Element {
  const listed = sorted.value.filter(({ channel, left }) => !(channel && left)).toSorted((a, b) => titleOf(a).localeCompare(titleOf(b)));
  const groups = [
    { label: ts().channels, members: listed.filter(({ channel }) => channel) },
    { label: ts().chats, members: listed.filter(({ channel }) => !channel) },
  ];
  return (
    <label class="field">
      <span>{ts().conversation}</span>
      <select class="input" value={value} onChange={(event) => onChange(event.currentTarget.value)}>
        <option value="">{ts().everywhere}</option>
        {groups
          .filter(({ members }) => members.length > 0)
          .map(({ label, members }) => (
            <optgroup key={label} label={label}>
              {members.map((thread) => (
                <option key={thread.id} value={thread.id}>
                  {titleOf(thread)}
                </option>
              ))}
            </optgroup>
          ))}
      </select>
    </label>
  );
}

interface Props {
  choices: Choices;
  onChange(choices: Choices): void;
  /** The conversation that is searched. Without it, the user can choose one. */
  within?: string;
}

export function SearchFilters({ choices, onChange, within }: Props): JSX.Element {
  const change = (changed: Partial<Choices>): void => onChange({ ...choices, ...changed });
  const { isOpen, firstDay, lastDay } = choices;
  const count = countOf(choices);
  const day = (name: "firstDay" | "lastDay", limits: { min?: string; max?: string }): JSX.Element => (
    <label class="field">
      <span>{ts()[name]}</span>
      <input
        class="input"
        type="date"
        {...limits}
        value={choices[name]}
        onInput={(event) => change({ [name]: event.currentTarget.value })}
      />
    </label>
  );
  return (
    <div class="search-filters">
      <div class="row">
        <button type="button" class="chip" aria-expanded={isOpen} onClick={() => change({ isOpen: !isOpen })}>
          <Icon name={moreIcons.settings} size={16} />
          {count > 0 ? ts().activeFilters(count) : ts().filters}
        </button>
        {count > 0 && (
          <button type="button" class="link small" onClick={() => onChange({ ...NO_CHOICES, isOpen })}>
            {ts().clear}
          </button>
        )}
      </div>
      {isOpen && (
        <div class="controls" role="group" aria-label={ts().filters}>
          <Author value={choices.author} scope={within ?? choices.thread} onChange={(author) => change({ author })} />
          {within === undefined && <Conversations value={choices.thread} onChange={(thread) => change({ thread })} />}
          <div class="days">
            {day("firstDay", { max: lastDay })}
            {day("lastDay", { min: firstDay })}
          </div>
          <label class="box">
            <input type="checkbox" checked={choices.hasFiles} onChange={(event) => change({ hasFiles: event.currentTarget.checked })} />
            {ts().withFiles}
          </label>
        </div>
      )}
    </div>
  );
}
