// What a tab shows: signals that the engine's changes keep true.

import { batch, computed, signal, type Signal } from "@preact/signals";
import { CallError, type Args, type CallName, type Result } from "../engine/tabs/calls";
import { failureOf } from "../engine/failure";
import { connect, type Link } from "../engine/tabs/link";
import { startEngine } from "../engine";
import { sentence, t } from "../i18n";
import type { AskingDevice, Change, Connection, Durability, KeyNews, Message, Offer, Person, Presence, Snapshot, Thread, UnverifiedDevice } from "../model";
import { unreadReplies } from "../model";
import { groupTitle } from "../text/brief";
import { wanted, withNotifications } from "./notifications";
import { preference } from "./preferences";
import { EMPTY, trimmed, withChanges, withOlder, without, type Timeline } from "./timeline";

/** Messages that stay loaded when a conversation is left. */
const KEPT = 200;
/** How long a notice is displayed. A long one gets more time. */
const TOAST_MS = 5000;
const TOAST_MS_PER_CHARACTER = 60;

/** Which account this tab has open. */
export const account = signal<string | null>(null);
export const me = signal<Person | null>(null);
export const ready = signal(false);
export const durability = signal<Durability>("durable");
export const blocks = signal<readonly string[]>([]);
export const connection = signal<Connection>("connecting");
export const threads = signal<ReadonlyMap<string, Thread>>(new Map());
export const people = signal<ReadonlyMap<string, Person>>(new Map());
export const presence = signal<ReadonlyMap<string, Presence>>(new Map());
/** Until when somebody types, by thread and user. */
export const typing = signal<ReadonlyMap<string, ReadonlyMap<string, number>>>(new Map());
export const keyNews = signal<readonly KeyNews[]>([]);
export const offer = signal<Offer>(null);
/** Devices of this person that ask for messages. */
export const asking = signal<readonly AskingDevice[]>([]);
export const unverified = signal<readonly UnverifiedDevice[]>([]);
export const signedOut = signal<string | null>(null);
const timelines = new Map<string, Signal<Timeline>>();

/** The messages that the engine reported as new or changed most recently. */
export const changedMessages = signal<readonly Message[]>([]);

/** The threads of the latest `thread` frames. Pages that display their members or join requests load them again. */
export const threadEvents = signal<readonly string[]>([]);

let link: Link | null = null;

export function call<N extends CallName>(name: N, args: Args<N>): Promise<Result<N>> {
  if (link === null) return Promise.reject(new CallError("unauthenticated", "no account is selected"));
  return link.call(name, args);
}

export interface Toast {
  text: string;
  action?: { label: string; run(): void };
}
export const toast = signal<Toast | null>(null);
let toastEnds = 0;

export function say(text: string, action?: Toast["action"]): void {
  toast.value = action === undefined ? { text } : { text, action };
  clearTimeout(toastEnds);
  toastEnds = window.setTimeout(() => (toast.value = null), Math.max(TOAST_MS, text.length * TOAST_MS_PER_CHARACTER));
}

/** The sentence for an error. */
export function explain(error: unknown): string {
  const { code, field, message } = failureOf(error);
  return t().fields[field] ?? sentence(code) ?? t().failure(message);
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
  signedOut.value = null;
  account.value = id;
  const isInMemory = preference.accounts.peek().find((other) => other.id === id)?.isInMemory;
  link = connect(id, (push) => startEngine(id, push, isInMemory), take, () => void refresh());
}

export async function closeAccount(): Promise<void> {
  const left = link;
  link = null;
  await left?.close();
  batch(() => {
    account.value = null;
    me.value = null;
    ready.value = false;
    threads.value = new Map();
    people.value = new Map();
    presence.value = new Map();
    typing.value = new Map();
    keyNews.value = [];
    changedMessages.value = [];
    blocks.value = [];
    offer.value = null;
    asking.value = [];
    unverified.value = [];
    timelines.clear();
  });
}

function begin(known: Pick<Snapshot, "me" | "threads" | "people">): void {
  me.value = known.me;
  threads.value = new Map(known.threads.map((thread) => [thread.id, thread]));
  people.value = new Map(known.people.map((person) => [person.id, person]));
}

/** Takes everything anew: at the start, and when another tab's engine has taken over. */
async function refresh(): Promise<void> {
  let snapshot;
  try {
    snapshot = await call("snapshot", {});
  } catch (error) {
    if (link !== null) say(explain(error));
    return;
  }
  batch(() => {
    begin(snapshot);
    durability.value = snapshot.durability;
    blocks.value = snapshot.blocks;
    connection.value = snapshot.connection;
    presence.value = new Map(snapshot.presence);
    offer.value = snapshot.offer;
    asking.value = snapshot.asking;
    unverified.value = snapshot.unverified;
    keyNews.value = snapshot.keyNews;
    ready.value = true;
  });
  rename();
  withNotifications(({ closeRead }) => closeRead());
  // What is open may have missed something while nobody told.
  for (const [thread, timeline] of timelines) {
    if (timeline.peek().ready) void loadNewest(thread);
  }
}

/** For each thread whose messages are being read: what changed since. The reading may be older. */
const collected = new Map<string, Set<Message[]>>();

/** Reads messages of a thread, and gives what changed meanwhile with them. */
async function reading<T>(thread: string, read: Promise<T>): Promise<[T, Message[]]> {
  const changed: Message[] = [];
  const all = collected.get(thread) ?? new Set();
  collected.set(thread, all.add(changed));
  try {
    return [await read, changed];
  } finally {
    all.delete(changed);
    if (all.size === 0) collected.delete(thread);
  }
}

async function loadNewest(thread: string): Promise<void> {
  const timeline = timelineOf(thread);
  const oldest = timeline.peek().messages[0]?.id;
  const newest = call("history", oldest === undefined ? { thread, before: null } : { thread, before: null, downTo: oldest });
  const [page, changed] = await reading(thread, newest.catch(() => null));
  if (page !== null) timeline.value = withChanges({ messages: page.messages, more: page.more, ready: true }, changed);
}

export function timelineOf(thread: string): Signal<Timeline> {
  let timeline = timelines.get(thread);
  if (timeline === undefined) timelines.set(thread, (timeline = signal(EMPTY)));
  return timeline;
}

const loading = new Map<string, Promise<void>>();

/** Loads older messages: a page, or all from `downTo` on. */
export function loadOlder(thread: string, downTo?: string): Promise<void> {
  const running = loading.get(thread);
  if (running !== undefined) return downTo === undefined ? running : running.then(() => loadOlder(thread, downTo));
  const timeline = timelineOf(thread);
  const before = timeline.peek().messages[0]?.id ?? null;
  if (timeline.peek().ready && !timeline.peek().more) return Promise.resolve();
  if (downTo !== undefined && before !== null && before <= downTo) return Promise.resolve();
  const load = reading(thread, call("history", downTo === undefined ? { thread, before } : { thread, before, downTo }))
    .then(([page, changed]) => {
      timeline.value = withChanges(withOlder(timeline.peek(), page.messages, page.more), changed);
    })
    .finally(() => loading.delete(thread));
  loading.set(thread, load);
  return load;
}

export function leaveTimeline(thread: string): void {
  const timeline = timelines.get(thread);
  if (timeline !== undefined) timeline.value = trimmed(timeline.peek(), KEPT);
}

function change<K, V>(target: Signal<ReadonlyMap<K, V>>, alter: (map: Map<K, V>) => void): void {
  const map = new Map(target.peek());
  alter(map);
  target.value = map;
}

/** The list of accounts calls this one by its present name. */
function rename(): void {
  const accounts = preference.accounts.peek();
  const name = me.peek()?.name ?? "";
  const own = accounts.find((other) => other.id === account.peek());
  if (own === undefined || name === "" || own.name === name) return;
  preference.accounts.value = accounts.map((other) => (other === own ? { ...own, name } : other));
}

function take(changes: Change[]): void {
  const messages = new Map<string, Message[]>();
  const of = <T extends Change["t"]>(kind: T): Extract<Change, { t: T }>[] =>
    changes.filter((change): change is Extract<Change, { t: T }> => change.t === kind);
  let isRead = false;
  batch(() => {
    for (const known of of("known")) {
      if (!ready.peek()) begin(known);
    }
    const changedThreads = changes.filter((item) => item.t === "thread" || item.t === "thread_gone");
    if (changedThreads.length > 0) {
      change(threads, (map) => {
        for (const item of changedThreads) {
          if (item.t === "thread") {
            const before = map.get(item.thread.id);
            isRead ||= item.thread.read !== before?.read || unreadReplies(item.thread) < unreadReplies(before);
            // What was posted in a channel during the user's absence is not streamed.
            const isBack = item.thread.channel !== undefined && !item.thread.left && map.get(item.thread.id)?.left === true;
            if (isBack && timelines.get(item.thread.id)?.peek().ready) void loadNewest(item.thread.id);
            map.set(item.thread.id, item.thread);
          } else map.delete(item.id);
        }
      });
    }
    const persons = of("person");
    if (persons.length > 0) change(people, (map) => persons.forEach(({ person }) => map.set(person.id, person)));
    const seen = of("presence");
    if (seen.length > 0) change(presence, (map) => seen.forEach((item) => map.set(item.user, item.presence)));
    for (const item of of("typing")) {
      change(typing, (map) => {
        const users = new Map(map.get(item.thread));
        if (item.until > Date.now()) users.set(item.user, item.until);
        else users.delete(item.user);
        map.set(item.thread, users);
      });
      if (item.until > Date.now()) setTimeout(expireTyping, item.until - Date.now() + 50);
    }
    for (const { message } of of("message")) {
      const list = messages.get(message.thread);
      if (list === undefined) messages.set(message.thread, [message]);
      else list.push(message);
    }
    for (const [thread, changed] of messages) {
      for (const list of collected.get(thread) ?? []) list.push(...changed);
      const timeline = timelines.get(thread);
      if (timeline?.peek().ready === true) timeline.value = withChanges(timeline.peek(), changed);
    }
    for (const item of of("message_gone")) {
      for (const list of collected.get(item.thread) ?? []) list.splice(0, Infinity, ...list.filter(({ id }) => id !== item.id));
      const timeline = timelines.get(item.thread);
      if (timeline !== undefined) timeline.value = without(timeline.peek(), item.id);
    }
    if (of("event").length > 0) threadEvents.value = of("event").map(({ thread }) => thread);
    for (const item of of("keys")) keyNews.value = item.news;
    for (const item of of("offer")) offer.value = item.offer;
    for (const item of of("durability")) durability.value = item.durability;
    for (const item of of("blocks")) blocks.value = item.users;
    for (const item of of("asking")) asking.value = item.devices;
    for (const item of of("unverified")) unverified.value = item.devices;
    for (const item of of("connection")) connection.value = item.state;
    for (const item of of("wanted")) wanted.value = item.wanted;
    for (const item of of("signed_out")) signedOut.value = item.reason;
    const self = persons.find(({ person }) => person.id === me.peek()?.id);
    if (self !== undefined) me.value = self.person;
  });
  rename();
  const all = (changedMessages.value = [...messages.values()].flat());
  withNotifications(({ closeRead, closeWithdrawn, notifyOf }) => {
    notifyOf(all);
    if (isRead) closeRead();
    closeWithdrawn(changes);
  });
  if (of("restored").length > 0) void refresh();
  for (const { thread } of of("imported")) void showImported(thread);
}

async function showImported(thread: string): Promise<void> {
  // A page that is being loaded may predate the import.
  await loading.get(thread)?.catch(() => undefined);
  if (timelines.get(thread)?.peek().ready === true) await loadNewest(thread);
}

function expireTyping(): void {
  change(typing, (map) => {
    for (const [thread, users] of map) {
      const left = new Map([...users].filter(([, until]) => until > Date.now()));
      if (left.size === 0) map.delete(thread);
      else map.set(thread, left);
    }
  });
}

/** What to call somebody, also before their profile is known. */
export function nameOf(user: string): string {
  const person = people.value.get(user);
  return person?.deleted === true ? t().deletedAccount : (person?.name ?? user);
}

/** The other one of a 1:1 thread. */
export function partner(thread: Thread): string | null {
  if (thread.group) return null;
  return thread.members.find((member) => member.id !== me.value?.id)?.id ?? thread.members[0]?.id ?? null;
}

export function titleOf(thread: Thread): string {
  const other = partner(thread);
  if (other !== null) return nameOf(other);
  return groupTitle(thread, me.value?.id, nameOf, t());
}

/** Whether this user has blocked the other user of a direct conversation. */
export function isBlocked(thread: Thread): boolean {
  return blocks.value.includes(partner(thread) ?? "");
}

export function isMuted(thread: Thread): boolean {
  return thread.mutedUntil !== null && thread.mutedUntil > Date.now();
}

export function isUnread(thread: Thread): boolean {
  return thread.unread > 0 || thread.markedUnread === true || unreadReplies(thread) > 0;
}

/** Those to show, newest first; favourites do not jump the queue, they have a filter of their own. */
export const sorted = computed(() =>
  [...threads.value.values()].filter((thread) => !thread.hidden && thread.state !== "declined").sort((a, b) => b.active - a.active || (a.id < b.id ? 1 : -1)),
);

export const unreadTotal = computed(
  () => sorted.value.filter((thread) => thread.state === "accepted" && (thread.mentioned || (isUnread(thread) && !thread.archived && !isMuted(thread)))).length,
);
