// The service worker's part in notifications: shows what the cluster pushes, and opens what is clicked.
//
// Owns: what a notification says where no page is open. A message is decrypted with a copy of the device's keys, so that the page takes
// the same message later.
// Must not: change anything on the cluster, or write to any store of the page, except to refresh the session.
// Invariant: every push shows a message or goes through `showIfRequired`, even if a step fails or hangs. Browsers end subscriptions otherwise.

import { textOf, unmarked, type KeptMessage, type Message } from "messenger-sdk";
import { peek } from "#sdk/encryption/peek";
import { Database, type StoredThread } from "#sdk/chat/storage/database";
import { messageOf } from "#sdk/chat/messages/messages";
import { briefIn, type Brief } from "../i18n/brief";
import { isSaid, type Person } from "messenger-sdk/chat";
import { format } from "../state/address";
import { authorOf, groupTitle, said } from "#react/text/brief";
import { wokenAccounts, type WokenAccount } from "./accounts";
import { readerOf, requestsEnded } from "./cluster";
import { cleanUpLater, showIfRequired, type Notice } from "./notice";
import { inTurn, tell, type About } from "./notification";
import { parsePush, type MessagePush, type ReadPush, type TestPush, type WithdrawnPush } from "./payload";
import { scope, type WindowClient } from "./scope";
import { databases } from "../account/databases";

/** The build's, as the service worker has it. */
declare const FILES: readonly string[];

/** A page that is looked at answers at once. */
const ANSWER_MS = 1_000;
/** Browsers end a service worker that takes much longer. */
const READ_MS = 8_000;
/** The timeout for a database lookup. All steps together must stay below the 30 seconds that WebKit allows for showing a notification. */
const LOOKUP_MS = 4_000;
/** Bytes of a store that a phone has room for twice. */
const STORE_MAX = 64 << 20;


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
  const database = new Database(databases, account);
  try {
    const [thread] = await database.tables.get<StoredThread>("threads", [id]);
    const named = [sender, ...(thread?.title ? [] : (thread?.members.slice(0, 5).map((member) => member.id) ?? []))];
    const people = (await database.tables.get<Person>("people", named)).filter((person) => person !== undefined);
    return { thread, people: new Map(people.map((person) => [person.id, person])) };
  } finally {
    database.close();
  }
}

/** Rejects if the work takes longer than `ms`. */
function inTime<T>(work: Promise<T>, ms: number): Promise<T> {
  return Promise.race([work, new Promise<never>((_, reject) => setTimeout(() => reject(new Error("timed out")), ms))]);
}

/** The account of a device, if it is still signed in and can be looked up. */
async function whose(device: string): Promise<WokenAccount | undefined> {
  const accounts = await inTime(wokenAccounts(), LOOKUP_MS).catch(() => []);
  return accounts.find((account) => account.device === device);
}

const en = briefIn("en");
const stringsOf = (owner: WokenAccount | undefined): Brief => briefIn(owner?.language ?? "en");

/** Null for what devices settle among themselves. */
async function decrypted(owner: WokenAccount, message: MessagePush["message"]): Promise<KeptMessage | null> {
  const wasm = FILES.find((file) => /messenger_bg.*\.wasm$/.test(file));
  if (message === null || wasm === undefined) throw new Error("there is nothing to decrypt");
  const file = caches.match(wasm, { ignoreVary: true }).then((kept) => kept ?? Promise.reject(new Error("the encryption module is not cached")));
  return inTime(peek({ userId: owner.user, deviceId: owner.device, tenant: owner.tenant, message, wasm: file, most: STORE_MAX, call: readerOf(owner) }), READ_MS);
}

/** Reads a pushed message. Rejects its `content` unless this device knows the thread as readable. */
async function read(owner: WokenAccount, thread: StoredThread | undefined, message: MessagePush["message"]): Promise<KeptMessage | null> {
  if (message?.content === undefined) return decrypted(owner, message);
  if (thread?.readable !== true) throw new Error("the thread is not known to be readable");
  return textOf(message as Message);
}

/** Shows a message. Returns a notice instead if there is nothing new to show. */
async function showMessage(push: MessagePush): Promise<Notice | null> {
  const { reminder_id: reminder } = push;
  const owner = await whose(push.device_id);
  const known = owner && (await inTime(knownOf(owner, push.thread_id, push.sender_id), LOOKUP_MS).catch(() => undefined));
  const about: Omit<About, "isWhole"> = { account: owner?.account ?? null, thread: push.thread_id, message: push.message_id, ...(reminder && { reminder }) };
  const strings = stringsOf(owner);
  const replacesUpTo = push.replaces_up_to_msg_id;
  const notice = (body: string): Notice => ({ title: strings.appName, body, ...(replacesUpTo !== null && { dismisses: { ...about, message: replacesUpTo } }) });
  const fallback = reminder ? strings.reminder : strings.newMessage;
  const show = async (title: string, text: string): Promise<Notice | null> => {
    const isShown = await tell(scope.registration, { ...about, isWhole: text !== "", title, body: text || fallback, silent: !push.sound }, replacesUpTo);
    return isShown ? null : { title, body: fallback };
  };
  if (owner === undefined || known === undefined) return show(strings.appName, "");

  const pages = await pagesOf(owner.account);
  if (pages.some((page) => page.visibilityState === "visible")) return notice(fallback);
  const kept = await read(owner, known.thread, push.message).catch(() => undefined);
  if (kept === null) return notice(strings.noticeUpdated);
  if (kept?.kind === "deleted") return notice(strings.noticeDeleted);
  const nameOf = (user: string): string => known.people.get(user)?.name ?? user;
  const message = kept && messageOf(unmarked(kept));
  // Without the message, a push that names the user as its sender comes from that user's key or webhook.
  const sender = (message || reminder || push.sender_id !== owner.user ? known.people.get(push.sender_id)?.name : undefined) ?? strings.appName;
  const from = authorOf(message ?? { sender: push.sender_id, ...push.author }, () => sender, strings);
  const title = known.thread?.group === true ? `${from} · ${groupTitle(known.thread, owner.user, nameOf, strings)}` : from;
  const text = message && isSaid(message) ? said(message, strings) : "";
  const result = await show(reminder ? strings.reminderFrom(title) : title, text);
  // A page in the background that receives the message later must not notify again.
  if (text !== "" && !reminder) for (const page of pages) page.postMessage({ t: "told", message: push.message_id });
  return result;
}

async function dismissal(push: ReadPush | WithdrawnPush): Promise<Notice> {
  const owner = await whose(push.device_id);
  const { appName, noticeRead, noticeDeleted, noticeUpdated } = stringsOf(owner);
  const body = push.type === "read" ? noticeRead : push.deleted ? noticeDeleted : noticeUpdated;
  return { title: appName, body, dismisses: { account: owner?.account ?? null, thread: push.thread_id, message: push.up_to_msg_id } };
}

/** A test is shown even while a page is visible. A click on it focuses any page. */
async function showTest(push: TestPush): Promise<null> {
  const { appName, testNotification } = stringsOf(await whose(push.device_id));
  await inTurn(() => scope.registration.showNotification(appName, { body: testNotification, icon: "icon-192.png" }));
  return null;
}

async function received(text: string): Promise<void> {
  const push = parsePush(text);
  try {
    if (push === null) throw new Error("the push is not readable");
    const notice = push.type === "other" ? { title: en.appName, body: en.noticeUpdated } : await (push.type === "message" ? showMessage(push) : push.type === "test" ? showTest(push) : dismissal(push));
    if (notice !== null) await showIfRequired(notice);
  } catch {
    const isMessage = push === null || push.type === "message";
    await scope.registration.showNotification(en.appName, { body: isMessage ? en.newMessage : en.noticeUpdated, silent: !isMessage, icon: "icon-192.png" });
  }
  cleanUpLater();
  if (push !== null && "badge" in push && push.badge !== null && "setAppBadge" in navigator) await navigator.setAppBadge(push.badge).catch(() => undefined);
  await requestsEnded();
}

/** Opens a conversation in the page that has its account, else in a new one. */
async function open(about: About | null): Promise<void> {
  const [page] = await (about?.account ? pagesOf(about.account) : about === null ? scope.clients.matchAll({ type: "window", includeUncontrolled: true }) : []);
  const message = about?.reminder === undefined ? {} : { message: about.message };
  if (page === undefined) {
    const account = about?.account ? `?account=${encodeURIComponent(about.account)}` : "";
    await scope.clients.openWindow(`./${account}${about === null ? "" : format({ page: "thread", thread: about.thread, ...message })}`);
    return;
  }
  if (about !== null) page.postMessage({ t: "open", thread: about.thread, ...message });
  // The browser may not let it come to the front.
  await page.focus().catch(() => undefined);
}

scope.addEventListener("push", (event) => event.waitUntil(received(event.data?.text() ?? "")));
scope.addEventListener("notificationclick", (event) => {
  event.notification.close();
  const about = event.notification.data as About | null;
  event.waitUntil(open(about?.isNotice === true || about?.thread === "" ? null : about));
});
scope.addEventListener("pushsubscriptionchange", (event) => {
  // Pages can tell the cluster; without one the next start does.
  const tellPages = async (): Promise<void> => {
    for (const page of await scope.clients.matchAll({ type: "window", includeUncontrolled: true })) page.postMessage({ t: "ended" });
  };
  event.waitUntil(tellPages());
});
