// What every component needs: the chat, the language, names, and ways to report to the user.
//
// Invariant: a surface provides a new `Ui` whenever the user, a profile, the blocked users, the connection, the language or the date
// changes. Components can therefore read those without subscribing. Every other store requires `useStore`.

import { failureOf, partnerOf, type Args, type CallName, type Chat, type Result, type Thread } from "messenger-sdk/chat";
import { createContext, useContext } from "react";
import { datesIn } from "../strings/format.js";
import type { Strings } from "../strings/index.js";
import { authorOf, groupTitle } from "../text/brief.js";
import type { Overlays } from "./overlays.js";

export type Ui = ReturnType<typeof createUi>;

export function createUi(chat: Chat, t: Strings, locale: string, overlays: Overlays, fullPage: boolean, linkBase?: string) {
  const me = chat.me.peek()?.id;
  const partner = (thread: Thread): string | null => partnerOf(thread, me);
  const nameOf = (user: string): string => {
    const person = chat.people.peek().get(user);
    return person?.deleted ? t.deletedAccount : (person?.name ?? user);
  };
  const sentence = (code: string): string | undefined => (t.errors as Record<string, string>)[code];
  const explain = (error: unknown): string => {
    const { code, message } = failureOf(error);
    // A conflict has many causes, and only the server's text names the one that applies.
    return code === "conflict" ? `${t.errors.conflict} (${message})` : (sentence(code) ?? t.failure(message));
  };
  /** Displays an error, unless the cause is that the chat was closed. */
  const fail = (error: unknown): undefined => void (isClosed(error) || overlays.notify(explain(error)));
  return {
    ...overlays,
    ...datesIn(locale, t),
    chat,
    t,
    locale,
    fullPage,
    linkBase,
    me,
    partner,
    nameOf,
    authorOf: (message: Parameters<typeof authorOf>[0]): string => authorOf(message, nameOf, t),
    sentence,
    explain,
    fail,
    isOnline: chat.connection.peek() === "online",
    titleOf: (thread: Thread): string => (partner(thread) === null ? groupTitle(thread, me, nameOf, t) : nameOf(partner(thread) ?? "")),
    isBlocked: (thread: Thread): boolean => chat.blocks.peek().includes(partner(thread) ?? ""),
    /** Performs an action. After a failure, it displays the error and returns `undefined`. */
    attempt: <N extends CallName>(name: N, args: Args<N>): Promise<Result<N> | undefined> => chat.call(name, args).catch(fail),
  };
}

export function isClosed(error: unknown): boolean {
  return failureOf(error).code === "closed";
}

export const UiContext = createContext<Ui | null>(null);

export function useUi(): Ui {
  const ui = useContext(UiContext);
  if (ui === null) throw new Error("this component must be inside a Messenger component or a <ChatSurface>");
  return ui;
}
