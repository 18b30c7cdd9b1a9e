// Loads the notifications of an open page, and tracks whether the cluster notifies without one, and the count in the window's title.

import { effect, signal } from "@preact/signals";
import { language, t } from "../i18n";
import { preference } from "./preferences";
import { dialogs, go } from "./route";
import { account, call, connection, unreadTotal } from "./store";
import { workspaceName } from "./workspace";

/** The messages that already had a notification. */
export const told = new Set<string>();

/** Whether the cluster notifies this device while no page is open; null until that is known. */
export const isWoken = signal<boolean | null>(null);

/** Counts subscriptions that the browser ended: the next one has to be registered. */
const ended = signal(0);

export const worker = navigator.serviceWorker as ServiceWorkerContainer | undefined;
const isAllowed = (): boolean => "Notification" in window && Notification.permission === "granted";

export function open(thread: string, message?: string): void {
  dialogs.value = [];
  go({ page: "thread", thread, ...(message && { message }) });
}

type PageNotifications = typeof import("./page-notifications");
let loading: Promise<PageNotifications> | undefined;

/** Does nothing unless the browser allows notifications. Calls run in order. */
export function withNotifications(use: (notifications: PageNotifications) => void): void {
  if (isAllowed()) (loading ??= import("./page-notifications")).then(use, () => (loading = undefined));
}

/** Has the cluster notify this device while no page is open, for as long as notifications are on. */
export function keepWoken(): void {
  effect(() => {
    const on = preference.notify.value && isAllowed();
    const args = { on, language: language.value };
    void ended.value;
    isWoken.value = null;
    if (account.value === null || connection.value !== "online") return;
    call("wake", args).then((is) => (isWoken.value = is), () => undefined);
  });
}

/** The service worker asks whose page this is, and says what was clicked and what it has told of. */
export function hearWorker(): void {
  worker?.addEventListener("message", ({ data, ports: [port] }: MessageEvent<{ t: string; thread: string; message: string }>) => {
    if (data.t === "whose") port?.postMessage(account.peek());
    if (data.t === "open") open(data.thread, data.message);
    if (data.t === "told") told.add(data.message);
    if (data.t === "ended") ended.value++;
  });
}

/** Keeps the number of unread conversations in the window's title. */
export function countInTitle(): void {
  effect(() => {
    const count = unreadTotal.value;
    const name = workspaceName.value || t().appName;
    document.title = count > 0 ? `(${count}) ${name}` : name;
    if ("setAppBadge" in navigator) void navigator.setAppBadge(count).catch(() => undefined);
  });
}
