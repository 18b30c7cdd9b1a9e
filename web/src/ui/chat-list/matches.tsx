// The conversations that match the text in the list's search field.

import { ConversationItem } from "#react/list/item";
import type { Thread } from "messenger-sdk/chat";
import { fit } from "messenger-sdk/text";
import type { JSX } from "preact";
import { nameOf, titleOf } from "../../state/store";
import { useLoaded } from "../shared/loaded";

/** The maximum number of conversations that a search displays. */
const FOUND_THREADS = 30;

interface Props {
  text: string;
  /** The conversations to search. */
  threads: readonly Thread[];
  hrefOf: (thread: string) => string;
  onSelect: (thread: string) => void;
  onSearch: () => void;
  onOpened: () => void;
}

/** Conversations are matched locally, and do not wait for the larger module that searches for people and channels. */
export function Matches({ text, threads, hrefOf, onSelect, onSearch, onOpened }: Props): JSX.Element {
  const pages = useLoaded(() => import("../pages"));
  const hasMember = (thread: Thread): boolean =>
    thread.group && !thread.channel && thread.members.slice(0, 30).some((member) => fit(nameOf(member.id), text) === 2);
  const found = threads.filter((thread) => fit(titleOf(thread), text) > 0 || hasMember(thread));
  const rows = found.slice(0, FOUND_THREADS).map((thread) => (
    <li key={thread.id}>
      <ConversationItem thread={thread} href={hrefOf(thread.id)} onSelect={onSelect} />
    </li>
  ));
  if (pages === null)
    return (
      <div class="scroller found">
        <ul>{rows}</ul>
      </div>
    );
  return (
    <pages.Found text={text} threads={found} onSearch={onSearch} onOpened={onOpened}>
      {rows}
    </pages.Found>
  );
}
