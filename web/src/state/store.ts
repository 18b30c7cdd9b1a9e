// The stores of the account that this tab has open, and its notices.

import { batch, computed, signal, type ReadonlySignal } from "@preact/signals";
import { CallError, failureOf, unreadReplies, type Calls, type Change, type Chat, type Message, type Store, type Thread } from "messenger-sdk/chat";
import { createUi } from "#react/shared/context";
import { chatOf } from "../account";
import type { AccountCalls } from "../account/calls";
import { locale, t } from "../i18n";
import { withNotifications } from "./notifications";
import { overlays } from "./overlays";
import { preference } from "./preferences";

/** Which account this tab has open. */
export const account = signal<string | null>(null);
/** It is closed while no account is open. */
export const chat = signal<Chat>(chatOf(""));

function current<K extends keyof Chat>(name: K): ReadonlySignal<Chat[K] extends Store<infer T> ? T : never> {
  return computed(() => (chat.value[name] as Store<never>).value);
}

export const me = current("me");
export const isGuest = computed(() => me.value?.guest === true);
export const ready = current("ready");
export const startFailure = current("failure");
export const durability = current("durability");
export const blocks = current("blocks");
export const connection = current("connection");
export const threads = current("threads");
export const sorted = current("conversations");
export const unreadTotal = current("unreadTotal");
export const people = current("people");
export const offer = current("offer");
export const asking = current("asking");
export const unverified = current("unverified");
export const signedOut = current("signedOut");

type AllCalls = Calls & AccountCalls;
type CallName = keyof AllCalls;
type Args<N extends CallName> = Parameters<AllCalls[N]>[0];
type Result<N extends CallName> = ReturnType<AllCalls[N]>;

export async function call<N extends CallName>(name: N, args: Args<N>): Promise<Result<N>> {
  if (account.peek() === null) throw new CallError("unauthenticated", "no account is selected");
  const used = chat.peek();
  return used.call(name as never, args as never).catch((error: unknown) => {
    // These calls close the chat before their result arrives.
    if ((name === "signOut" || name === "deleteAccount") && used.signedOut.peek() !== null) return null as never;
    throw error;
  });
}

export const say = overlays.notify;

/** The sentence for an error. It is empty if the cause is that the account was closed. */
export function explain(error: unknown): string {
  const { code, field } = failureOf(error);
  if (code === "closed") return "";
  return t().fields[field] ?? ui.peek().explain(error);
}

/** Calls, and says so if it fails. */
export async function attempt<N extends CallName>(name: N, args: Args<N>): Promise<Result<N> | undefined> {
  try {
    return await call(name, args);
  } catch (error) {
    say(explain(error));
    return undefined;
  }
}

/** Opens an account in this tab. */
export function open(id: string): void {
  const opened = chatOf(id, preference.accounts.peek().find((other) => other.id === id)?.isInMemory);
  opened.open();
  batch(() => {
    chat.value = opened;
    account.value = id;
  });
  opened.me.subscribe(rename);
  opened.onChanges(notify);
  let before = opened.threads.peek();
  opened.threads.subscribe((threads) => {
    const isRead = (thread: Thread, old = before.get(thread.id)): boolean => thread !== old && (thread.read !== old?.read || unreadReplies(thread) < unreadReplies(old));
    if ([...threads.values()].some((thread) => isRead(thread))) withNotifications(({ closeRead }) => closeRead());
    before = threads;
  });
}

export async function closeAccount(): Promise<void> {
  await chat.peek().close();
  account.value = null;
}

/** The list of accounts calls this one by its present name. */
function rename(): void {
  const accounts = preference.accounts.peek();
  const name = me.peek()?.name ?? "";
  const own = accounts.find((other) => other.id === account.peek());
  if (own === undefined || name === "" || name === me.peek()?.id || own.name === name) return;
  preference.accounts.value = accounts.map((other) => (other === own ? { ...own, name } : other));
}

function notify(changes: readonly Change[]): void {
  withNotifications(({ closeWithdrawn, notifyOf }) => {
    void notifyOf(changes.flatMap((change) => (change.t === "message" ? change.message : [])));
    closeWithdrawn(changes);
  });
}

/** The context that the components' helpers take. Reading it subscribes to everything that a name depends on. */
export const ui = computed(() => {
  void [me.value, people.value, blocks.value, connection.value];
  return createUi(chat.value, t(), locale.value, overlays, true);
});

export const nameOf = (user: string): string => ui.value.nameOf(user);
export const authorOf = (message: Pick<Message, "sender" | "system" | "webhook">): string => ui.value.authorOf(message);
export const partner = (thread: Thread): string | null => ui.value.partner(thread);
export const titleOf = (thread: Thread): string => ui.value.titleOf(thread);
export const isBlocked = (thread: Thread): boolean => ui.value.isBlocked(thread);

export { isMuted, isUnread } from "messenger-sdk/chat";
