// Paged lists that span conversations, such as the inbox and the saved messages.
//
// Owns: paging, and reloading a list when one of its messages changes.
// Must not know: the route or the items of a particular list.

import { computed } from "@preact/signals-core";
import type { Message as WireMessage } from "../../index.js";
import type { Chat } from "../chat.js";
import type { Change, Collection, Message } from "../model.js";
import { collectionStore, type Loaded } from "../stores/collection.js";
import type { Store } from "../stores/store.js";

/** The changes of this many milliseconds cause one reload. */
const RELOAD_MS = 500;
/** While new messages keep arriving, a list is reloaded once in this many milliseconds. */
const BUSY_RELOAD_MS = 2_000;
/** A mention of everyone reaches all members at once, so their reloads are spread over this many milliseconds. */
const SPREAD_MS = 5_000;
/** A page can be empty and still have a cursor. Up to this many such pages are skipped at a time. */
const EMPTY_PAGES_MAX = 4;

export interface List<T> {
  items: readonly T[];
  /** Where the next page starts, or `null` if there is none. */
  cursor: string | null;
  /** Part of the cluster did not respond, so items may be missing. */
  partial: boolean;
}

export interface ListStore<T> extends Store<Loaded<List<T>>> {
  reload(): Promise<void>;
  /** Appends the next page. Rejects if the request fails. */
  loadMore(): Promise<void>;
}

interface Source<T> {
  what: Collection | null;
  page(query: { cursor?: string }): Promise<List<T>>;
  keyOf(item: T): string;
  messagesOf(item: T): readonly Message[];
  /** Whether a new or changed message may add an item. */
  adds?(message: Message): boolean;
  /** Adjusts the items to the chat's current state. It may read other stores. */
  current?(items: readonly T[]): readonly T[];
  /** Whether only replayed frames and changes of `what` can change this list. Otherwise it is reloaded after each reconnect. */
  isReplayed?: (list: List<T>) => boolean;
  /** The number of pages that are loaded at first. Default: 1. */
  pages?: number;
}

export function listStore<T>(chat: Chat, source: Source<T>): ListStore<T> {
  const { pages: initialPages = 1 } = source;
  let pages = initialPages;
  let timer: ReturnType<typeof setTimeout> | undefined;
  let reloadedAt = 0;

  const extended = async ({ items, cursor, partial }: List<T>, skipped = 0): Promise<List<T>> => {
    const next = await source.page(cursor === null ? {} : { cursor });
    const unique = new Map([...items, ...next.items].map((item) => [source.keyOf(item), item]));
    const list = { items: [...unique.values()], cursor: next.cursor, partial: partial || next.partial };
    return next.items.length === 0 && next.cursor !== null && skipped < EMPTY_PAGES_MAX ? extended(list, skipped + 1) : list;
  };
  const load = async (before: List<T> | undefined): Promise<List<T>> => {
    if (before === undefined) pages = initialPages;
    let list = await extended({ items: [], cursor: null, partial: false });
    for (let count = 1; count < pages && list.cursor !== null; count++) list = await extended(list);
    return list;
  };
  const onChanges = (changes: readonly Change[]): void => {
    if (timer !== undefined) return;
    const listed = stored.peek().data?.items.flatMap((item) => source.messagesOf(item)) ?? [];
    const affects = (change: Change): boolean => {
      if (change.t === "message")
        return (
          change.message.outgoing === null && (listed.some(({ id }) => id === change.message.id) || source.adds?.(change.message) === true)
        );
      if (change.t === "message_gone") return listed.some(({ id }) => id === change.id);
      if (change.t === "thread") return change.thread.left && listed.some(({ thread }) => thread === change.thread.id);
      return change.t === "restored";
    };
    const causes = changes.filter(affects);
    if (causes.length === 0) return;
    const isForEveryone = causes.every((change) => change.t === "message" && change.message.mentionAll === true);
    const onlyAdds = causes.every((change) => change.t === "message" && !listed.some(({ id }) => id === change.message.id));
    const pause = onlyAdds ? Math.min(BUSY_RELOAD_MS, reloadedAt + BUSY_RELOAD_MS - Date.now()) : 0;
    const delay = Math.max(RELOAD_MS, pause) + (isForEveryone ? Math.random() * SPREAD_MS : 0);
    timer = setTimeout(() => {
      [timer, reloadedAt] = [undefined, Date.now()];
      void stored.reload();
    }, delay);
  };
  const stored = collectionStore(chat, source.what, load, onChanges, source.isReplayed);

  const loadMore = async (): Promise<void> => {
    const { data } = stored.peek();
    if (!data?.cursor) return;
    const list = await extended(data);
    pages++;
    if (stored.peek().data === data) stored.set(list);
    else await stored.reload();
  };
  const store = computed((): Loaded<List<T>> => {
    const { data } = stored.value;
    return data && source.current ? { ...stored.value, data: { ...data, items: source.current(data.items) } } : stored.value;
  });
  return Object.assign(store, { reload: () => stored.reload(), loadMore });
}

/** Replaces the message of each row with the device's version of it, and drops the rows whose message cannot be displayed. */
export async function withMessages<R extends { message?: WireMessage }>(chat: Chat, all: readonly R[]): Promise<[R, Message][]> {
  const rows = all.filter((row): row is R & { message: WireMessage } => row.message !== undefined);
  if (rows.length === 0) return [];
  const messages = await chat.call("resolveMessages", { messages: rows.map(({ message }) => message) });
  return rows.flatMap((row, index): [R, Message][] => (messages[index] ? [[row, messages[index]]] : []));
}
