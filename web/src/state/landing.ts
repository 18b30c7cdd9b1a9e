// Chooses the first page after a sign-in: the default channel for a new member, and the setup guide for the first admin.
//
// Invariant: a user who has started to do something else is not interrupted.

import { effect } from "@preact/signals";
import type { Route } from "./address";
import { invite } from "./invite";
import { dialogs, go, route } from "./route";
import { sharing } from "./share";
import { chat, isGuest, sorted } from "./store";
import { defaultChannels } from "./workspace";

/** How long the server's job may take to add a new account to its channels. */
const JOIN_MS = 30_000;

async function isFirstAdmin(): Promise<boolean> {
  const { api } = chat.peek();
  const query = { page_size: 1 };
  if ((await api.get("/v1/threads", { query })).threads.length > 0) return false;
  // The server rejects this request unless the user is an admin.
  return (await api.get("/v1/admin/channels", { query })).channels.length === 0;
}

export function land(isInvited: boolean): void {
  if (invite.peek() !== null || sharing.peek() !== null) return;
  const [opened, start] = [chat.peek(), route.peek()];
  const open = (to: Route): void => {
    const isBusy = dialogs.peek().length > 0 || document.activeElement?.matches(".shell input");
    if (chat.peek() === opened && route.peek() === start && !isBusy) go(to);
  };
  const stop = effect(() => {
    // A guest joins the threads of the invitation instead.
    const first = defaultChannels.value[0] ?? (isInvited && isGuest.value ? sorted.value[0] : undefined);
    if (first && (isInvited || sorted.value.length === defaultChannels.value.length)) open({ page: "thread", thread: first.id });
  });
  setTimeout(stop, JOIN_MS);
  if (!isInvited)
    isFirstAdmin().then(
      (is) => is && open({ page: "admin", section: "start" }),
      () => undefined,
    );
}
