// Shows and closes the notifications of an open page. Loaded only if the browser allows notifications.
//
// Owns: the notifications that the page shows without the service worker.
// Must not know: push subscriptions.

import { isMentioned, isSaid, type Change, type Message, type Thread } from "messenger-sdk/chat";
import { closeThose, tell, type About, type Told } from "../push/notification";
import { isQuiet } from "../push/quiet";
import { open, told, wanted, worker } from "./notifications";
import { preference } from "./preferences";
import { preview } from "#react/text/preview";
import { account, isMuted, me, nameOf, threads, titleOf, ui } from "./store";

/** An older message is catching up, and no news. */
const NEWS_MS = 60_000;
/** The key of an imported message starts with this device id. */
const IMPORTED = "~import.";
/** Those that the page shows by itself, by thread, with their messages. */
const shown = new Map<string, { notification: Notification; message: string }>();

/** A mention notifies even in a muted chat. Otherwise a reply notifies only its followers, and a channel's message does not notify. */
function isNotable(thread: Thread, message: Message): boolean {
  if (isMentioned(message, me.peek()?.id)) return true;
  return !isMuted(thread) && (message.rootId === undefined ? thread.channel === undefined : thread.followed?.[message.rootId] !== undefined);
}

function isWanted(thread: Thread, message: Message): boolean {
  const { all, direct, groups } = wanted.peek();
  return all && (thread.group ? groups : direct) && isNotable(thread, message) && thread.state === "accepted";
}

export function notifyOf(messages: readonly Message[]): void {
  if (!preference.notify.value || !document.hidden) return;
  for (const message of messages) {
    const thread = threads.peek().get(message.thread);
    const isNews = message.at > Date.now() - NEWS_MS && !message.key.startsWith(IMPORTED) && message.sender !== me.peek()?.id && !told.has(message.id);
    if (thread === undefined || !isNews || !isWanted(thread, message) || !isSaid(message)) continue;
    told.add(message.id);
    const from = nameOf(message.sender);
    const title = thread.group ? `${from} · ${titleOf(thread)}` : from;
    const silent = isQuiet(wanted.peek().quiet_hours, Date.now());
    show({ account: account.peek(), thread: thread.id, message: message.id, isWhole: true, title, body: preview(ui.value, message), silent }).catch(() => undefined);
  }
}

/** The service worker, if pushes reach it. */
async function pushedTo(): Promise<ServiceWorkerRegistration | undefined> {
  const registration = await worker?.getRegistration();
  const subscription = await registration?.pushManager?.getSubscription();
  return subscription ? registration : undefined;
}

/** Every open tab tells, and the service worker may; the same tag makes it one. */
async function show(about: Told): Promise<void> {
  const registration = await pushedTo().catch(() => undefined);
  if (registration !== undefined) return void (await tell(registration, about));
  const { thread, message, title, body, silent } = about;
  let notification: Notification;
  try {
    notification = new Notification(title, { body, tag: thread, icon: "icon-192.png", silent });
  } catch {
    // On Android only service workers have them.
    const any = await worker?.getRegistration();
    if (any !== undefined) await tell(any, about);
    return;
  }
  shown.set(thread, { notification, message });
  notification.onclick = () => {
    window.focus();
    open(thread);
    notification.close();
  };
}

/** Closes this account's notifications that are outdated, and the service worker's temporary notices. */
function closeOutdated(isOutdated: (thread: string, message: string) => boolean): void {
  for (const [thread, { notification, message }] of shown) {
    if (!isOutdated(thread, message)) continue;
    notification.close();
    shown.delete(thread);
  }
  const close = async (): Promise<void> => {
    const registration = await worker?.getRegistration();
    // While the page is hidden, the browser may still need the notice (see push/notice.ts).
    const isOver = (about: About): boolean => (about.isNotice === true ? !document.hidden : about.account === account.peek() && isOutdated(about.thread, about.message));
    if (registration !== undefined) await closeThose(registration, isOver);
  };
  void close().catch(() => undefined);
}

/** Closes the notifications of messages that the user has read, here or elsewhere. */
export function closeRead(): void {
  closeOutdated((id, message) => {
    const { read = "", followed = {} } = threads.peek().get(id) ?? {};
    return read >= message || Object.values(followed).some((state) => state.read === message);
  });
}

/** Closes the notifications of messages that were deleted or have expired, and of threads that the user hid, declined or left. */
export function closeWithdrawn(changes: readonly Change[]): void {
  const ids = new Set<string>();
  for (const change of changes) {
    if (change.t === "message_gone") ids.add(change.id);
    if (change.t === "message" && (change.message.content === "deleted" || change.message.content === "expired")) ids.add(change.message.id);
    if (change.t === "thread" && (change.thread.hidden || change.thread.left || change.thread.state === "declined")) ids.add(change.thread.id);
  }
  if (ids.size > 0) closeOutdated((thread, message) => ids.has(thread) || ids.has(message));
}
