// The search within one conversation.

import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { t } from "../../i18n";
import { td } from "../../i18n/dialogs";
import { threads } from "../../state/store";
import { Dialog } from "../shared/dialog";
import { Icon } from "#react/shared/icons";
import { Hits, useSearch } from "./messages";

function Results({ text, thread }: { text: string; thread: string }): JSX.Element {
  const search = useSearch(text, thread);
  const isEmpty = !search.isLoading && !search.hasMore && search.hits.length === 0;
  return (
    <>
      <Hits search={search} isInChat />
      <p class="quiet none" role="status" hidden={!isEmpty}>{isEmpty && t().nothingFound(text)}</p>
    </>
  );
}

/** `last` holds the query for as long as the conversation is open, so that the user can return to the results. */
export function ChatSearch({ id, last }: { id: string; last: { current: string } }): JSX.Element {
  const [query, setQuery] = useState(last.current);
  const input = useRef<HTMLInputElement>(null);
  useEffect(() => {
    input.current?.focus();
    input.current?.select();
  }, []);
  const text = query.trim();
  return (
    <Dialog title={t().searchChat}>
      <div class="picker chat-search">
        <label class="search">
          <Icon name="search" size={18} />
          <input ref={input} type="search" placeholder={t().search} aria-label={t().searchChat} aria-describedby="search-scope" value={query} onInput={(event) => setQuery((last.current = event.currentTarget.value))} />
        </label>
        <p id="search-scope" class="quiet small">{threads.value.get(id)?.readable ? td().searchesServer : td().searchesDevice}</p>
        {text !== "" && <Results text={text} thread={id} />}
      </div>
    </Dialog>
  );
}
