// Suggests members while the user types `@name`.
//
// Owns: who is suggested, and in which order.
// Must not know: the syntax of a stored mention.
// Invariant: what is typed in a group or a direct chat is never sent to the server. Only a channel's members are looked up.

import "../../styles/commands.css";
import { tokensIn } from "messenger-sdk";
import type { JSX } from "preact";
import { useEffect, useId, useMemo, useState } from "preact/hooks";
import { tm } from "../../i18n/messaging";
import { may, type Person, type Thread } from "messenger-sdk/chat";
import { rest } from "../../state/api";
import { call, me, people, timelineOf } from "../../state/store";
import { fit, labelFor, usernameKey, type Labels } from "messenger-sdk/text";
import { Avatar, Face } from "../shared/avatar";
import { useListbox } from "./listbox";

const SUGGESTED = 8;
const PAGE = 100;
const TYPING_MS = 200;
/** The last `@`, and what follows it up to the caret. */
const QUERY = /@([^\s@]{0,32})$/u;
const EVERYONE = ["all", "here", "channel"];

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

/** Returns what was typed between an `@` and the caret, unless the `@` is inside a word, code or a URL. */
function queryAt(text: string, caret: number): string | undefined {
  const query = QUERY.exec(text.slice(Math.max(0, caret - 40), caret))?.[1];
  if (query === undefined) return undefined;
  return [...tokensIn(text)].some(({ isAt, start }) => isAt && start === caret - query.length - 1) ? query : undefined;
}

/** The members of a channel that were found since its last change: the first page, and those that matched a query. */
function useChannelMembers({ id, channel }: Thread, query: string | undefined): readonly string[] {
  // A response is added to the set that was current when it was requested, so it cannot bring back a removed member.
  const found = useMemo(() => new Set<string>(), [channel?.count]);
  const [, redraw] = useState({});
  const add = (ids: string[]): void => {
    for (const user of ids) found.add(user);
    redraw({});
  };
  const isActive = channel !== undefined && query !== undefined;
  // After a failure, the members that this device knows are still suggested.
  useEffect(() => void (isActive && membersOf(id).then(add, () => undefined)), [isActive, found]);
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
  }, [query, found]);
  return [...found];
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
  const query = dismissed === text ? undefined : queryAt(text, caret);
  const key = usernameKey(query ?? "");

  const paged = useChannelMembers(thread, query);
  const members = new Set([...thread.members.map((member) => member.id), ...paged]);
  const recent = timelineOf(thread.id).peek().messages.slice(-PAGE).map(({ sender }) => sender);
  const candidates = query === undefined ? [] : [...members].flatMap((user) => people.value.get(user) ?? []).filter((person) => !person.deleted && person.id !== me.value?.id);
  const isNamed = ({ username }: Person): boolean => username !== null && usernameKey(username) === key;
  const ranked = candidates
    .map((person) => ({ person, fit: isNamed(person) ? 3 : fitOf(person, query ?? ""), last: recent.lastIndexOf(person.id) }))
    .filter(({ fit }) => fit > 0)
    .sort((a, b) => b.fit - a.fit || b.last - a.last || a.person.name.localeCompare(b.person.name))
    .slice(0, SUGGESTED)
    .map(({ person }) => person);
  const mayMentionAll = query !== undefined && thread.group && may(thread, me.value?.id, "mention_all");
  const words = mayMentionAll ? EVERYONE.filter((word) => word.startsWith(key)) : [];
  const options: (Person | string)[] = words.includes(key) ? [key, ...ranked] : [...ranked, ...words];

  const pick = (index: number): void => {
    const option = options[index] ?? "";
    const label = typeof option === "string" ? option : labelFor(labels, option.id, [option.name, option.username ?? option.id]);
    onPick(caret - (query?.length ?? 0), caret, `${label} `);
  };
  const selected = useListbox({ id, field, query: query ?? "", count: options.length, pick, dismiss: () => dismiss(text) });
  return (
    <>
      <span class="sr" role="status">{options.length > 0 && tm().suggestions(options.length)}</span>
      {options.length > 0 && (
        <ul id={id} class="commands" role="listbox" aria-label={tm().peopleToMention} tabIndex={0} onMouseDown={(event) => event.preventDefault()}>
          {options.map((option, index) => {
            const [person, name] = typeof option === "string" ? [null, `@${option}`] : [option, option.name];
            return (
              <li key={index} id={`${id}-${index}`} role="option" aria-selected={index === selected} onClick={() => pick(index)}>
                {person ? <Avatar id={person.id} name={name} size="s" /> : <Face id={thread.id} letters="@" size="s" />}
                <bdi class="clip name">{name}</bdi>
                <bdi class="clip quiet small">{person ? person.username && `@${person.username}` : tm().everyone}</bdi>
              </li>
            );
          })}
        </ul>
      )}
    </>
  );
}
