// The search within one conversation.

import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { t } from "../../i18n";
import { tlabel } from "../../i18n/labels";
import { td } from "../../i18n/dialogs";
import { threads } from "../../state/store";
import { Dialog } from "../shared/dialog";
import { Icon } from "#react/shared/icons";
import { NO_CHOICES, type Choices } from "./choices";
import { SearchFilters } from "./filters";
import { Results, type Query } from "./results";
import { listIcons } from "#react/shared/list-icons";

/** `last` holds the query and the filters for as long as the conversation is open, so that the user can return to the results. */
export function ChatSearch({ id, last }: { id: string; last: { query?: string; choices?: Choices } }): JSX.Element {
  const [query, setQuery] = useState(last.query ?? "");
  const [choices, setChoices] = useState(last.choices ?? NO_CHOICES);
  const input = useRef<HTMLInputElement>(null);
  useEffect(() => {
    input.current?.focus();
    input.current?.select();
  }, []);
  const change = (next: Query): void => {
    setQuery((last.query = next.query));
    setChoices((last.choices = next.choices));
  };
  return (
    <Dialog title={tlabel().searchChat}>
      <div class="picker chat-search">
        <label class="search">
          <Icon name={listIcons.search} size={18} />
          <input ref={input} type="search" placeholder={t().search} aria-label={tlabel().searchChat} aria-describedby="search-scope" value={query} onInput={(event) => setQuery((last.query = event.currentTarget.value))} />
        </label>
        <p id="search-scope" class="quiet small">{threads.value.get(id)?.readable ? td().searchesServer : td().searchesDevice}</p>
        <SearchFilters choices={choices} within={id} onChange={(next) => setChoices((last.choices = next))} />
        <Results query={query} choices={choices} within={id} onChange={change} />
      </div>
    </Dialog>
  );
}
