// The messages that match a search, for the search page and for the search within one conversation.

import type { ComponentChildren, JSX } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { CallError, isWrittenBy, type Highlight, type Hit, type Message, type SearchFilter } from "messenger-sdk/chat";
import { t } from "../../i18n";
import { td } from "../../i18n/dialogs";
import { preview } from "#react/text/preview";
import { go } from "../../state/route";
import { MessageSearch, type Results } from "../../state/search";
import { authorOf, call, chat, connection, me, threads, titleOf, ui } from "../../state/store";
import { excerptOf, highlightsOf, termsOf } from "messenger-sdk/text";
import { Avatar } from "#react/shared/avatar";
import { closeDialogs } from "../shared/dialog";
import { Icon, type IconName } from "#react/shared/icons";
import { moreIcons } from "#react/shared/more-icons";
import { KindMark } from "#react/shared/kind";
import { ts } from "./filters";

/** The pause in typing after which a search starts. */
const TYPING_MS = 200;
/** The characters that a result displays before its first match, and in total. */
const LEAD = 160;
const EXCERPT = 480;

/** The running search of this device's messages. Sending and receiving wait for it, so searches must not pile up. */
let reading: Promise<unknown> = Promise.resolve();

export interface Search extends Results {
  next(): void;
  restart(): void;
}

/** Searches all conversations, or only `thread`. */
export function useSearch(query: string, thread: string | null, filter: SearchFilter): Search {
  const [attempt, setAttempt] = useState(0);
  const isOffline = !["online", "connecting", "suspended"].includes(connection.value);
  const { search, stop } = useMemo(() => {
    let isOver = false;
    const search = new MessageSearch({
      device() {
        const found = reading.then(() => (isOver ? [] : call("findMessages", { query, thread, filter })));
        reading = found.catch(() => undefined);
        return found;
      },
      server(cursor) {
        const isNeeded = thread === null || !threads.peek().has(thread) || threads.peek().get(thread)?.readable;
        // Without this, the notice would appear only after the request has timed out.
        return isOffline && isNeeded ? Promise.reject(new CallError("offline", "no connection")) : call("searchServer", { query, thread, filter, cursor });
      },
    });
    return { search, stop: () => (isOver = true) };
  }, [query, thread, JSON.stringify(filter), isOffline, attempt]);
  useEffect(() => {
    const timer = setTimeout(() => void search.next(), TYPING_MS);
    const unsubscribe = chat.peek().onMessages((messages) => search.update(messages));
    return () => {
      unsubscribe();
      stop();
      clearTimeout(timer);
    };
  }, [search]);
  const results = search.results.value;
  const hits = results.hits.filter(({ message, channel }) => channel !== undefined || threads.value.get(message.thread)?.hidden === false);
  return { ...results, hits, next: () => void search.next(), restart: () => setAttempt(attempt + 1) };
}

function marked(source: string, highlights: readonly Highlight[]): ComponentChildren {
  return excerptOf(source, highlights, LEAD, EXCERPT).map(({ text, isMatch }, index) => (isMatch ? <mark key={index}>{text}</mark> : text));
}

/** The options of a poll and the names of files, in which a match can also be. */
function Parts({ message: { poll, files }, text }: { message: Message; text: string }): JSX.Element {
  const part = (icon: IconName, label: string, index: number): JSX.Element => (
    <span key={index}><Icon name={icon} size={14} /><bdi>{marked(label, highlightsOf(label, termsOf(text)))}</bdi></span>
  );
  return (
    <span class="parts quiet small">
      {poll?.options.map((option, index) => part(moreIcons.poll, option.text, index))}
      {files.map(({ name }, index) => name && part("clip", name, index))}
    </span>
  );
}

function HitRow({ hit, text, isInChat }: { hit: Hit; text: string; isInChat: boolean }): JSX.Element {
  const { message, channel } = hit;
  const thread = threads.value.get(message.thread);
  const open = (): void => {
    closeDialogs();
    go({ page: "thread", thread: message.thread, message: message.id });
  };
  const sender = isWrittenBy(message, me.value?.id) ? t().you : authorOf(message);
  return (
    <button type="button" class="thread" onClick={open}>
      <Avatar id={message.webhook?.id ?? message.sender} name={authorOf(message)} size="m" />
      <span class="lines">
        <span class="origin">
          <bdi class="name author">{sender}</bdi>
          {!isInChat && <bdi class="quiet small">{(channel ?? thread?.channel) && "#"}{channel?.title ?? (thread && titleOf(thread))}</bdi>}
          {channel ? <span class="quiet small">{ts().notJoined}</span> : !isInChat && thread && <KindMark thread={thread} />}
          {message.rootId !== undefined && <span class="quiet small">{ts().inThread}</span>}
          <time class="quiet small">{ui.value.when(message.at)}</time>
        </span>
        <span class="preview" dir="auto">{message.text === "" ? preview(ui.value, message) : marked(message.text, hit.highlights)}</span>
        <Parts message={message} text={text} />
      </span>
    </button>
  );
}

export function Hits({ search, text, isInChat }: { search: Search; text: string; isInChat: boolean }): JSX.Element {
  const { hits, notice, isLoading, hasMore } = search;
  return (
    <div class="hits">
      <div role="status">
        {notice !== null && (
          <p class="offer caution small">
            <Icon name="alert" size={18} />
            <span class="grow">
              {td().searchNotices[notice]} {notice !== "offline" && <button type="button" class="link" onClick={search.restart}>{t().retry}</button>}
            </span>
          </p>
        )}
        {!isLoading && hits.length > 0 && <span class="sr">{td().resultCount(hits.length)}</span>}
      </div>
      <ul aria-label={td().results}>
        {hits.map((hit) => <li key={hit.message.id}><HitRow hit={hit} text={text} isInChat={isInChat} /></li>)}
      </ul>
      {hasMore && <p class="none"><button type="button" class="button" aria-busy={isLoading} onClick={search.next}>{td().moreResults}</button></p>}
      {isLoading && <p class="quiet none">{t().loading}</p>}
    </div>
  );
}
