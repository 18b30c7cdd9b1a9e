// The results of a query and the filter controls, or the reason why the query cannot run.
//
// Invariant: a name that is typed in the search of an encrypted conversation is not sent to the server.

import { KindMark } from "#react/shared/kind";
import type { SearchFilter, Thread } from "messenger-sdk/chat";
import { parseQuery } from "messenger-sdk/text";
import type { JSX } from "preact";
import { t } from "../../i18n";
import { me, nameOf, partner, people, sorted, threads, titleOf } from "../../state/store";
import { countOf, filterOf, type Choices } from "./choices";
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
      {text === "" && (thread === null || threads.value.get(thread)?.readable) && <p class="quiet small">{ts().needsWord}</p>}
      <Hits search={search} text={text} isInChat={isInChat} />
      <p class="quiet none" role="status" hidden={!isEmpty}>
        {isEmpty && (isFiltered ? ts().noMatches : t().nothingFound(text))}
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
  const { filter, thread = within ?? (choices.thread || null), problem } = resolve(operators, known, Date.now());
  const isLocal = thread === null ? operators.some(({ name }) => name === "in") : !threads.value.get(thread)?.readable;
  // The people that this finds are added to the store.
  const lookup = useFoundPeople(isLocal ? "" : (operators.findLast(({ name }) => name === "from")?.value.replace(/^@/, "") ?? ""));
  if (problem) {
    const {
      operator: { name, source },
      candidates,
    } = problem;
    if (name === "from" && lookup.isLoading) return <p class="quiet none">{t().loading}</p>;
    const { noAuthor, noConversation, invalidHas, invalidDay, ambiguous } = ts();
    const reasons = { from: noAuthor, in: noConversation, has: invalidHas, before: invalidDay, after: invalidDay, on: invalidDay };
    const choose = (id: string): void =>
      onChange({
        query: query.replace(source, "").trim(),
        choices: { ...choices, isOpen: true, [name === "from" ? "author" : "thread"]: id },
      });
    return (
      <div class="search-help">
        <p role="status">
          <code dir="ltr">{source}</code> {candidates.length > 0 ? ambiguous : reasons[name]}
        </p>
        {candidates.slice(0, CANDIDATES_MAX).map((id) => (
          <button key={id} type="button" class="button" onClick={() => choose(id)}>
            <Candidate id={id} />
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
