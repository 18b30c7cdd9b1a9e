// The users and conversations that a picker offers, and their names.

import { signal } from "@preact/signals-core";
import type { CardPicker } from "messenger-sdk";
import type { Thread } from "messenger-sdk/chat";
import { printable } from "messenger-sdk/text";
import { useEffect, useState } from "react";
import { useStore } from "../hooks/store.js";
import { useUi, type Ui } from "../shared/context.js";
import { perUser } from "../shared/local.js";

type Source = CardPicker["source"];

export interface PickerOption {
  id: string;
  name: string;
  username?: string | null;
}

const OPTIONS_MAX = 30;
const TYPING_MS = 200;

/** The titles of picked channels that the user has not joined. */
const titlesOf = /* @__PURE__ */ perUser(() => signal<Record<string, string>>({}));

export function offers(source: Source, { group, readable, left, channel }: Thread): boolean {
  return Boolean(
    group && readable && !left && !channel?.archived && (source === "channels" ? channel?.public : source === "conversations"),
  );
}

async function search({ chat }: Ui, source: Source, query: string): Promise<PickerOption[]> {
  if (source === "users") return query ? chat.call("findPeople", { query }) : (await chat.call("directory", { cursor: null })).people;
  if (chat.me.peek()?.guest) return [];
  const { channels } = await chat.api.get("/v1/channels", { query: { page_size: OPTIONS_MAX, ...(query && { q: query }) } });
  return channels.map(({ id, title }) => ({ id, name: title ?? "" }));
}

/** The matches that this device knows come first, and remain if the server cannot be searched. */
export function usePickerOptions(source: Source, query: string, isOpen: boolean): { options: PickerOption[]; isLoading: boolean } {
  const ui = useUi();
  const { chat, titleOf } = ui;
  const [found, setFound] = useState<{ query: string; options: PickerOption[] }>();
  useEffect(() => {
    if (!isOpen) return undefined;
    let isCurrent = true;
    const load = async (): Promise<void> => {
      const options = await search(ui, source, query).catch(() => []);
      if (isCurrent) setFound({ query, options });
    };
    const timer = setTimeout(() => void load(), query ? TYPING_MS : 0);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [source, query, isOpen]);
  if (!isOpen) return { options: [], isLoading: false };
  const known: PickerOption[] =
    source === "users"
      ? [...chat.people.peek().values()].filter(({ deleted, deactivated }) => !deleted && !deactivated)
      : chat.conversations.peek().flatMap((thread) => (offers(source, thread) ? { id: thread.id, name: titleOf(thread) } : []));
  const matches = known.filter(({ name, username }) => `${name} ${username ?? ""}`.toLowerCase().includes(query.toLowerCase()));
  const all = new Map([...matches, ...(found?.query === query ? found.options : [])].map((option) => [option.id, option]));
  return { options: [...all.values()].slice(0, OPTIONS_MAX), isLoading: found?.query !== query };
}

/** Returns the name of each id, and loads those that this device does not know. */
export function usePickedNames(source: Source, ids: readonly string[]): string[] {
  const { chat, nameOf, titleOf } = useUi();
  const store = titlesOf(chat);
  const titles = useStore(store);
  useEffect(() => {
    if (source === "users") return void chat.call("wantPeople", { users: [...ids] }).catch(() => undefined);
    for (const id of ids.filter((id) => !chat.threads.peek().has(id) && !(id in titles))) {
      chat.api.get("/v1/channels/{thread_id}", { path: { thread_id: id } }).then(
        ({ title }) => (store.value = { ...store.peek(), [id]: title ?? "" }),
        () => undefined,
      );
    }
  }, [source, ids.join()]);
  return ids.map((id) => {
    const thread = chat.threads.peek().get(id);
    return printable(source === "users" ? nameOf(id) : thread ? titleOf(thread) : (titles[id] ?? "…"));
  });
}
