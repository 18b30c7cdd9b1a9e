// The results of a query and the filter controls, or the reason why the query cannot run.
//
// Invariant: the server receives neither a name after `in:`, nor one that is typed in the search of an encrypted conversation.

import { KindMark } from "#react/shared/kind";
import type { SearchFilter, Thread } from "messenger-sdk/chat";
import { parseQuery } from "messenger-sdk/text";
import type { JSX } from "preact";
import { useRef } from "preact/hooks";
import { t } from "../../i18n";
import { tlabel } from "../../i18n/labels";
import { isGuest, me, nameOf, partner, people, sorted, threads, titleOf } from "../../state/store";
import { useValue } from "../team/loading";
import { countOf, filterOf, type Choices } from "./choices";
import { unjoinedChannels } from "./directory";
import { ts } from "./filters";
import { Hits, useSearch } from "./messages";
import { resolve, type Named } from "./operators";
import { useFoundPeople } from "./people";

const CANDIDATES_MAX = 10;
const EXAMPLES = ["from:me", "in:#general", "has:file", "has:link", "before:2027-01-31", "after:yesterday"];

export interface Query {
  query: string;
  choices: Choices;
}

function named(thread: Thread): Named {
  return {
    id: thread.id,
    name: titleOf(thread),
    username: people.value.get(partner(thread) ?? "")?.username,
    sign: thread.group ? "#" : "@",
  };
}

/** Loads the directory once, when it is first needed. */
function useUnjoined(isNeeded: boolean): { found: Named[]; isLoading: boolean } {
  const wasNeeded = useRef(false);
  wasNeeded.current ||= isNeeded && !isGuest.value;
  const { value = [], isLoading } = useValue(async () => (wasNeeded.current ? unjoinedChannels() : []), String(wasNeeded.current));
  // The user may have joined a channel since.
  return { found: value.filter(({ id }) => threads.value.get(id)?.left ?? true), isLoading };
}

function Matches({
  text,
  thread,
  filter,
  isInChat,
}: {
  text: string;
  thread: string | null;
  filter: SearchFilter;
  isInChat: boolean;
}): JSX.Element {
  const search = useSearch(text, thread, filter);
  const isEmpty = !search.isLoading && !search.hasMore && search.hits.length === 0;
  const isFiltered = Object.keys(filter).length > 0 || (thread !== null && !isInChat);
  return (
    <>
      <Hits search={search} text={text} isInChat={isInChat} />
      <p class="quiet none" role="status" hidden={!isEmpty}>
        {isEmpty && (isFiltered ? ts().noMatches : tlabel().nothingFound(text))}
      </p>
    </>
  );
}

function Candidate({ id }: { id: string }): JSX.Element {
  const thread = threads.value.get(id);
  const username = people.value.get(id)?.username;
  return (
    <>
      <bdi>{thread ? titleOf(thread) : nameOf(id)}</bdi>
      {thread ? <KindMark thread={thread} /> : username && <bdi class="quiet small">@{username}</bdi>}
    </>
  );
}

/** `within` is the only conversation that can be searched. An operator takes precedence over the control for the same filter. */
export function Results({ query, choices, within, onChange }: Query & { within?: string; onChange(next: Query): void }): JSX.Element {
  const { text, operators } = parseQuery(query);
  const known = {
    me: me.value?.id ?? "",
    people: [...people.value.values()].map((person): Named => ({ ...person, sign: "@" })),
    threads: sorted.value.filter(({ id, channel, left }) => (within ?? id) === id && !(channel && left)).map(named),
  };
  // A name is looked up among the public channels only if it fits no direct chat or group.
  const places = operators.filter(({ name }) => name === "in");
  const [place, own] = [places.at(-1)?.value ?? "", resolve(places, known, 0)];
  const fits = own.problem?.candidates ?? [own.thread ?? ""];
  const isChannel = !within && !place.startsWith("@") && fits.every((id) => threads.value.get(id)?.channel);
  const channels = useUnjoined(isChannel);
  const unjoined = isChannel ? channels.found : [];
  known.threads.push(...unjoined);
  const { filter, thread = within ?? (choices.thread || null), problem } = resolve(operators, known, Date.now());
  const isLocal = thread === null ? places.length > 0 : !isChannel && !threads.value.get(thread)?.readable;
  // The people that this finds are added to the store.
  const lookup = useFoundPeople(isLocal ? "" : (operators.findLast(({ name }) => name === "from")?.value.replace(/^@/, "") ?? ""));
  if (problem) {
    const {
      operator: { name, source },
      candidates,
    } = problem;
    if (name === "from" ? lookup.isLoading : isChannel && channels.isLoading) return <p class="quiet none">{t().loading}</p>;
    const { noAuthor, noConversation, invalidHas, invalidDay, ambiguous } = ts();
    const reasons = { from: noAuthor, in: noConversation, has: invalidHas, before: invalidDay, after: invalidDay, on: invalidDay };
    const titleOfUnjoined = (id: string): string | undefined => unjoined.find((channel) => channel.id === id)?.name;
    const choose = (id: string): void => {
      const title = titleOfUnjoined(id);
      // The filter controls list only the user's own conversations.
      if (title !== undefined) return onChange({ query: query.replace(source, () => `in:#"${title}"`), choices });
      onChange({
        query: query.replace(source, "").trim(),
        choices: { ...choices, isOpen: true, [name === "from" ? "author" : "thread"]: id },
      });
    };
    return (
      <div class="search-help">
        <p role="status">
          <code dir="ltr">{source}</code> {candidates.length > 0 ? ambiguous : reasons[name]}
        </p>
        {candidates.slice(0, CANDIDATES_MAX).map((id) => (
          <button key={id} type="button" class="button" onClick={() => choose(id)}>
            {titleOfUnjoined(id) ?? <Candidate id={id} />}
          </button>
        ))}
      </div>
    );
  }
  if (text === "" && operators.length + countOf(choices) === 0)
    return (
      <div class="search-help quiet small">
        <p>{ts().operatorsHint}</p>
        {EXAMPLES.filter((example) => !(within && example.startsWith("in:"))).map((example) => (
          <code key={example} dir="ltr">
            {example}
          </code>
        ))}
      </div>
    );
  return <Matches text={text} thread={thread} filter={{ ...filterOf(choices), ...filter }} isInChat={within !== undefined} />;
}
