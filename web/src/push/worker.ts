// The service worker's part in notifications: shows what the cluster pushes, and opens what is clicked.
//
// Owns: what a notification says where no page is open. A message is decrypted with a copy of the device's keys, so that the page takes
// the same message later.
// Must not: ask the cluster, or write to any store of the page.
// Invariant: every push of a message shows something, unless its account is looked at. Browsers end subscriptions that don't.

import type { KeptMessage } from "messenger-sdk";
import { peek } from "../../../sdk/typescript/src/encryption/peek";
import { Database, type StoredThread } from "../engine/database";
import { messageOf } from "../engine/messages";
import { brief as de } from "../i18n/brief.de";
import { brief as en, type Brief } from "../i18n/brief.en";
import { isSaid, type Person } from "../model";
import { format } from "../state/address";
import { groupTitle, said } from "../text/brief";
import { wokenAccounts, type WokenAccount } from "./accounts";
import { closeThose, inTurn, tell, type About } from "./notification";
import { parsePush, type MessagePush, type ReadPush } from "./payload";
import { scope, type WindowClient } from "./scope";

/** The build's, as the service worker has it. */
declare const FILES: readonly string[];

/** A page that is looked at answers at once. */
const ANSWER_MS = 1_000;
/** Browsers end a service worker that takes much longer. */
const READ_MS = 8_000;
/** Bytes of a store that a phone has room for twice. */
const STORE_MAX = 64 << 20;

const LANGUAGES: Readonly<Record<string, Brief>> = { en, de };

/** Pages that have an account open. They are asked, and one that does not answer is asleep. */
async function pagesOf(account: string): Promise<WindowClient[]> {
  const pages = await scope.clients.matchAll({ type: "window", includeUncontrolled: true });
  const accounts = await Promise.all(
    pages.map((page) => {
      const { port1, port2 } = new MessageChannel();
      return new Promise<unknown>((resolve) => {
        port1.onmessage = ({ data }: MessageEvent<unknown>) => resolve(data);
        setTimeout(resolve, ANSWER_MS);
        page.postMessage({ t: "whose" }, [port2]);
      }).finally(() => port1.close());
    }),
  );
  return pages.filter((_, at) => accounts[at] === account);
}

/** What the page of an account has stored about a conversation and the people in it. */
interface Known {
  thread: StoredThread | undefined;
  people: ReadonlyMap<string, Person>;
}

async function knownOf({ account }: WokenAccount, id: string, sender: string): Promise<Known> {
  const database = await Database.open(`messenger.${account}`);
  try {
    const thread = await database.run(["threads"], "readonly", (tables) => tables.threads.get(id) as IDBRequest<StoredThread | undefined>);
    const named = [sender, ...(thread?.title ? [] : (thread?.members.slice(0, 5).map((member) => member.id) ?? []))];
    const find = (user: string): Promise<Person | undefined> =>
      database.run(["people"], "readonly", (tables) => tables.people.get(user) as IDBRequest<Person | undefined>);
    const people = (await Promise.all(named.map(find))).filter((person) => person !== undefined);
    return { thread, people: new Map(people.map((person) => [person.id, person])) };
  } finally {
    database.close();
  }
}

/** Whose push it is, if that account is still here. */
async function whose({ device_id }: MessagePush | ReadPush): Promise<WokenAccount | undefined> {
  return (await wokenAccounts()).find(({ device }) => device === device_id);
}

/** Rejects what takes too long. */
function inTime<T>(work: Promise<T>): Promise<T> {
  return Promise.race([work, new Promise<never>((_, reject) => setTimeout(() => reject(new Error("timed out")), READ_MS))]);
}

/** Null for what devices settle among themselves. */
async function decrypted({ user, device }: WokenAccount, message: MessagePush["message"]): Promise<KeptMessage | null> {
  const wasm = FILES.find((file) => /messenger_bg.*\.wasm$/.test(file));
  if (message === null || wasm === undefined) throw new Error("there is nothing to decrypt");
  const file = caches.match(wasm, { ignoreVary: true }).then((kept) => kept ?? Promise.reject(new Error("the encryption module is not cached")));
  return inTime(peek({ userId: user, deviceId: device, message, wasm: file, most: STORE_MAX }));
}

async function tellOf(push: MessagePush): Promise<void> {
  const owner = await whose(push).catch(() => undefined);
  const known = owner && (await knownOf(owner, push.thread_id, push.sender_id).catch(() => undefined));
  const about: Omit<About, "isWhole"> = { account: owner?.account ?? null, thread: push.thread_id, message: push.message_id };
  const strings = LANGUAGES[owner?.language ?? ""] ?? en;
  if (owner === undefined || known === undefined) return tell(scope.registration, { ...about, isWhole: false, title: strings.appName, body: strings.newMessage, silent: !push.sound });

  const pages = await pagesOf(owner.account);
  if (pages.some((page) => page.visibilityState === "visible")) return;
  const nameOf = (user: string): string => known.people.get(user)?.name ?? user;
  const from = known.people.get(push.sender_id)?.name ?? strings.appName;
  const title = known.thread?.group === true ? `${from} · ${groupTitle(known.thread, owner.user, nameOf, strings)}` : from;
  const kept = await decrypted(owner, push.message).catch(() => undefined);
  const message = kept && messageOf(kept);
  const text = message && isSaid(message) ? said(message, strings) : "";
  const told = { ...about, isWhole: text !== "", title, body: text || strings.newMessage };
  if (kept !== null && kept?.kind !== "deleted") {
    await tell(scope.registration, { ...told, silent: !push.sound });
    // A page in the background that gets it later has nothing to add.
    if (told.isWhole) for (const page of pages) page.postMessage({ t: "told", message: push.message_id });
    return;
  }
  // There is nothing to read, but something has to be shown.
  if ((await inTurn(() => scope.registration.getNotifications())).length > 0) return;
  await tell(scope.registration, { ...told, silent: true });
  await closeThose(scope.registration, ({ message }) => message === push.message_id);
}

async function received(text: string): Promise<void> {
  const push = parsePush(text);
  if (push === null) {
    await inTurn(() => scope.registration.showNotification(en.appName, { body: en.newMessage, icon: "icon-192.png" }));
    return;
  }
  if (push.type === "other") return;
  if (push.type === "message") await tellOf(push);
  else {
    const owner = await whose(push).catch(() => undefined);
    const isIts = ({ account }: About): boolean => account === null || account === owner?.account;
    await closeThose(scope.registration, (about) => isIts(about) && about.thread === push.thread_id && about.message <= push.up_to_msg_id);
  }
  if (push.badge !== null && "setAppBadge" in navigator) await navigator.setAppBadge(push.badge).catch(() => undefined);
}

/** Opens a conversation in the page that has its account, else in a new one. */
async function open(about: About | null): Promise<void> {
  const [page] = about?.account ? await pagesOf(about.account) : [];
  if (about === null || page === undefined) {
    const account = about?.account ? `?account=${encodeURIComponent(about.account)}` : "";
    await scope.clients.openWindow(`./${account}${about === null ? "" : format({ page: "thread", thread: about.thread })}`);
    return;
  }
  page.postMessage({ t: "open", thread: about.thread });
  // The browser may not let it come to the front.
  await page.focus().catch(() => undefined);
}

scope.addEventListener("push", (event) => event.waitUntil(received(event.data?.text() ?? "")));
scope.addEventListener("notificationclick", (event) => {
  event.notification.close();
  event.waitUntil(open(event.notification.data as About | null));
});
scope.addEventListener("pushsubscriptionchange", (event) => {
  // Pages can tell the cluster; without one the next start does.
  const tellPages = async (): Promise<void> => {
    for (const page of await scope.clients.matchAll({ type: "window", includeUncontrolled: true })) page.postMessage({ t: "ended" });
  };
  event.waitUntil(tellPages());
});
