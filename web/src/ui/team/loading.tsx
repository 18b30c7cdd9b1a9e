// Loads the values and paged lists that the team pages display.
//
// Owns: the loading and error states, and reloading after a thread changes.
// Must not know: what is loaded.
// Invariant: a response is dropped if a newer request was started or the page was closed.

import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { failureOf } from "messenger-sdk/chat";
import { t } from "../../i18n";
import { tt } from "../../i18n/team";
import { chat, explain, say } from "../../state/store";
import type { Page } from "./requests";

/** A busy channel reports many joins. They cause at most one reload in this time. */
const RELOAD_MS = 1000;

export function explainTeam(error: unknown): string {
  return tt().errors[failureOf(error).code] ?? explain(error);
}

/** Displays the error of a request that has no form. `then` runs in either case, because a failure often means that the page is outdated. */
export function perform(request: Promise<unknown>, then?: () => void): void {
  void request.catch((error: unknown) => say(explainTeam(error))).then(then);
}

export interface Loaded<T> {
  /** Undefined until the first response. */
  value: T | undefined;
  error: string | null;
  isLoading: boolean;
  reload(): void;
}

/** Loads a value, and again whenever `key` changes. The previous value remains until then. */
export function useValue<T>(load: () => Promise<T>, key = ""): Loaded<T> {
  const [round, setRound] = useState(0);
  const wanted = `${round} ${key}`;
  const [state, setState] = useState<{ value: T | undefined; error: string | null; of: string }>({ value: undefined, error: null, of: "" });
  useEffect(() => {
    let isCurrent = true;
    load().then(
      (value) => isCurrent && setState({ value, error: null, of: wanted }),
      (error: unknown) => isCurrent && setState(({ value }) => ({ value, error: explainTeam(error), of: wanted })),
    );
    return () => void (isCurrent = false);
  }, [wanted]);
  return { value: state.value, error: state.error, isLoading: state.of !== wanted, reload: () => setRound((count) => count + 1) };
}

export interface Paged<T> extends Loaded<Page<T>> {
  items: readonly T[];
  more(): void;
}

/** Loads a list one page at a time. A new `key` starts at the first page, and `reload` refreshes as many items as are displayed. */
export function usePaged<T>(load: (cursor: string | null) => Promise<Page<T>>, key = ""): Paged<T> {
  const shown = useRef({ key, count: 0 });
  const latestKey = useRef(key);
  latestKey.current = key;
  /** The list that the next request extends. */
  const base = useRef<Page<T> | undefined>(undefined);
  const loaded = useValue(async () => {
    const start = shown.current.key === key ? base.current : undefined;
    const count = shown.current.key === key ? shown.current.count : 0;
    base.current = undefined;
    let items = start?.items ?? [];
    let next = start?.next ?? null;
    do {
      const page: Page<T> = await load(next);
      items = [...items, ...page.items];
      next = page.next;
    } while (next !== null && items.length < Math.max(1, count));
    if (latestKey.current === key) shown.current = { key, count: Math.max(items.length, shown.current.key === key ? shown.current.count : 0) };
    return { items, next };
  }, key);
  const more = (): void => {
    const count = (loaded.value?.items.length ?? 0) + 1;
    if (loaded.isLoading && (shown.current.key !== key || shown.current.count >= count)) return;
    // Set the count now, so that a superseding reload also loads the next page.
    shown.current.count = count;
    base.current = loaded.isLoading ? undefined : loaded.value;
    loaded.reload();
  };
  return { ...loaded, items: loaded.value?.items ?? [], more };
}

/** Calls `reload` soon after a frame has changed the thread. */
export function useThreadChanges(thread: string, reload: () => void): void {
  const latest = useRef(reload);
  latest.current = reload;
  useEffect(() => {
    let timer = 0;
    const unsubscribe = chat.peek().onChanges((changes) => {
      if (!changes.some((change) => change.t === "event" && change.thread === thread)) return;
      timer ||= window.setTimeout(() => {
        timer = 0;
        latest.current();
      }, RELOAD_MS);
    });
    return () => {
      unsubscribe();
      clearTimeout(timer);
    };
  }, [thread]);
}

/** Returns `text` once the user has stopped typing. */
export function useSettled(text: string): string {
  const [settled, setSettled] = useState(text);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(text), 200);
    return () => clearTimeout(timer);
  }, [text]);
  return settled;
}

/** The error or the progress of a request. Renders nothing after a success. */
export function Progress({ of }: { of: Loaded<unknown> }): JSX.Element | null {
  if (of.error !== null) return <p class="wrong" role="alert">{of.error} <button type="button" class="link" onClick={of.reload}>{t().retry}</button></p>;
  return of.value === undefined ? <p class="none quiet">{t().loading}</p> : null;
}

/** What follows the items of a list: its progress, the text for an empty list, or the button for the next page. */
export function ListEnd({ list, empty }: { list: Paged<unknown>; empty: string }): JSX.Element {
  if (list.error !== null || list.value === undefined) return <Progress of={list} />;
  if (list.value.next !== null) return <button type="button" class="button show-more" aria-busy={list.isLoading} onClick={list.more}>{tt().showMore}</button>;
  return <p class="none quiet" role="status">{list.items.length === 0 && !list.isLoading ? empty : ""}</p>;
}
