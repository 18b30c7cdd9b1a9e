// Suggests members while the user types `@name`.
//
// Owns: who is suggested, and in which order.
// Must not know: the syntax of a stored mention.
// Invariant: what is typed in a group or a direct chat is never sent to the server. Only a channel's members are looked up.

import "../../styles/commands.css";
import type { JSX } from "preact";
import { useEffect, useId, useState } from "preact/hooks";
import { tm } from "../../i18n/messaging";
import { may, type Person, type Thread } from "../../model";
import { rest } from "../../state/api";
import { call, me, people, timelineOf } from "../../state/store";
import { labelFor, type Labels } from "../../text/mentions";
import { fit } from "../../text/search";
import { Avatar, Face } from "../shared/avatar";
import { useListbox } from "./listbox";

const SUGGESTED = 8;
const PAGE = 100;
const TYPING_MS = 200;
/** An `@` that starts a word, and what follows it up to the caret. */
const QUERY = /(?<![\p{L}\p{N}_@/])@([^\s@]{0,32})$/u;

export interface MentionsProps {
  thread: Thread;
  /** The text of the field. */
  text: string;
  field: { readonly current: HTMLTextAreaElement | null };
  labels: Labels;
  /** Replaces a range of the field's text. */
  onPick(from: number, to: number, text: string): void;
}

const fitOf = ({ name, username }: Person, query: string): number => Math.max(fit(name, query), username === null ? 0 : fit(username, query));

async function membersOf(thread: string, users?: readonly string[]): Promise<string[]> {
  const query = { page_size: PAGE, user_ids: users?.slice(0, PAGE).join(",") };
  const { participants } = await rest<{ participants: { user_id: string }[] }>("GET", "/v1/threads/{thread}/participants", { path: { thread }, query });
  const ids = participants.map(({ user_id }) => user_id);
  await call("wantPeople", { users: ids });
  return ids;
}

/** The members of a channel that were found so far: the first page, and in a larger channel those that matched a query. */
function useChannelMembers({ id, channel }: Thread, query: string | undefined): readonly string[] {
  const [found, setFound] = useState<readonly string[]>([]);
  const add = (ids: string[]): void => setFound((before) => [...new Set([...before, ...ids])]);
  const isActive = channel !== undefined && query !== undefined;
  // After a failure, the members that this device knows are still suggested.
  useEffect(() => void (isActive && membersOf(id).then(add, () => undefined)), [isActive, channel?.count]);
  useEffect(() => {
    if (!query || (channel?.count ?? 0) <= PAGE) return undefined;
    const search = async (): Promise<void> => {
      const matches = await call("findPeople", { query }).catch(() => []);
      // Users who are hidden from the search can still be known from their messages.
      const known = [...people.peek().values()].filter((person) => fitOf(person, query) === 2);
      const users = [...new Set([...matches, ...known].map((person) => person.id))];
      if (users.length > 0) add(await membersOf(id, users));
    };
    const timer = setTimeout(() => void search().catch(() => undefined), TYPING_MS);
    return () => clearTimeout(timer);
  }, [query]);
  return found;
}

export function Mentions({ thread, text, field, labels, onPick }: MentionsProps): JSX.Element {
  const id = useId();
  const [, setCaret] = useState(0);
  const [dismissed, dismiss] = useState<string | null>(null);
  useEffect(() => {
    const input = field.current;
    const moved = (): void => setCaret(input?.selectionStart ?? 0);
    for (const kind of ["keyup", "click"]) input?.addEventListener(kind, moved);
    return () => ["keyup", "click"].forEach((kind) => input?.removeEventListener(kind, moved));
  }, []);
  const caret = field.current?.selectionStart ?? text.length;
  const query = dismissed === text ? undefined : QUERY.exec(text.slice(Math.max(0, caret - 40), caret))?.[1];

  const paged = useChannelMembers(thread, query);
  const members = new Set([...thread.members.map((member) => member.id), ...paged]);
  const recent = timelineOf(thread.id).peek().messages.slice(-PAGE).map(({ sender }) => sender);
  const candidates = query === undefined ? [] : [...members].flatMap((user) => people.value.get(user) ?? []).filter((person) => !person.deleted && person.id !== me.value?.id);
  const ranked = candidates
    .map((person) => ({ person, fit: fitOf(person, query ?? ""), last: recent.lastIndexOf(person.id) }))
    .filter(({ fit }) => fit > 0)
    .sort((a, b) => b.fit - a.fit || b.last - a.last || a.person.name.localeCompare(b.person.name))
    .slice(0, SUGGESTED)
    .map(({ person }) => person);
  // A username that is typed in full is a mention too.
  for (const { id: user, username } of ranked) if (username !== null && username === query) labelFor(labels, user, [username]);
  const hasAll = query !== undefined && thread.group && "all".startsWith(query.toLowerCase()) && may(thread, me.value?.id, "mention_all");
  const options: (Person | null)[] = !hasAll ? ranked : query === "all" ? [null, ...ranked] : [...ranked, null];

  const pick = (index: number): void => {
    const person = options[index];
    const label = person ? labelFor(labels, person.id, [person.name, person.username ?? person.id]) : "all";
    onPick(caret - (query?.length ?? 0), caret, `${label} `);
  };
  const selected = useListbox({ id, field, query: query ?? "", count: options.length, pick, dismiss: () => dismiss(text) });
  return (
    <>
      <span class="sr" role="status">{options.length > 0 && tm().suggestions(options.length)}</span>
      {options.length > 0 && (
        <ul id={id} class="commands" role="listbox" aria-label={tm().peopleToMention} tabIndex={0} onMouseDown={(event) => event.preventDefault()}>
          {options.map((person, index) => (
            <li key={person?.id} id={`${id}-${index}`} role="option" aria-selected={index === selected} onClick={() => pick(index)}>
              {person ? <Avatar id={person.id} name={person.name} size="s" /> : <Face id={thread.id} letters="@" size="s" />}
              <bdi class="clip name">{person?.name ?? "@all"}</bdi>
              <bdi class="clip quiet small">{person ? person.username && `@${person.username}` : tm().everyone}</bdi>
            </li>
          ))}
        </ul>
      )}
    </>
  );
}
