// The search of all conversations, in the main pane.
//
// Invariant: the query is not part of the address, because the browser's history would keep words of encrypted messages.

import { hasMouse } from "#react/shared/viewport";
import { Icon, IconButton } from "#react/shared/icons";
import { signal } from "@preact/signals";
import type { JSX } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { t } from "../../i18n";
import { go } from "../../state/route";
import { account } from "../../state/store";
import { NO_CHOICES } from "./choices";
import { SearchFilters, ts } from "./filters";
import { Results, type Query } from "./results";
import { listIcons } from "#react/shared/list-icons";

const EMPTY: Query = { query: "", choices: NO_CHOICES };

/** It outlives the page, so that the user can return from a result. */
const current = signal(EMPTY);
account.subscribe(() => (current.value = EMPTY));

export function openSearch(query: string): void {
  current.value = { ...EMPTY, query };
  go({ page: "search" });
}

export function SearchPage(): JSX.Element {
  const { query, choices } = current.value;
  const change = (changed: Partial<Query>): void => void (current.value = { ...current.value, ...changed });
  const input = useRef<HTMLInputElement>(null);
  // A touch keyboard would cover the results.
  useEffect(() => void (hasMouse() && input.current?.focus()), []);
  return (
    <section class="search-page" aria-label={ts().title}>
      <header class="bar">
        <IconButton icon="back" className="to-list" label={t().back} onClick={() => go({ page: "list" })} />
        <h2 class="sr">{ts().title}</h2>
        <label class="search">
          <Icon name={listIcons.search} size={18} />
          <input
            ref={input}
            type="search"
            placeholder={ts().title}
            aria-label={ts().title}
            value={query}
            onInput={(event) => change({ query: event.currentTarget.value })}
          />
        </label>
      </header>
      <div class="scroller">
        <SearchFilters choices={choices} onChange={(next) => change({ choices: next })} />
        <Results query={query} choices={choices} onChange={change} />
      </div>
    </section>
  );
}
