// Lets the server's admins and moderators delete any message from its menu.
//
// Invariant: the role only decides whether the menu has the entry; the server checks it for every deletion.

import { signal } from "@preact/signals";
import { failureOf, type Message } from "messenger-sdk/chat";
import { useEffect } from "preact/hooks";
import { rest } from "../../state/api";
import { account, connection, explain, isGuest, say } from "../../state/store";

/** How long a role is used before opening a chat requests it again. */
const ROLE_VALID_MS = 5 * 60_000;

/** The account that is known to be an admin or a moderator. */
const staff = signal<string | null>(null);
let checked: { account: string | null; at: number } | undefined;

function checkRole(): void {
  const current = account.peek();
  if (isGuest.peek() || (checked?.account === current && Date.now() - checked.at < ROLE_VALID_MS)) return;
  checked = { account: current, at: Date.now() };
  rest("GET", "/v1/admin").then(
    () => (staff.value = current),
    (error: unknown) => (failureOf(error).code === "forbidden" ? (staff.value = null) : (checked = undefined)),
  );
}

function moderate({ id }: Message): void {
  rest("DELETE", "/v1/moderation/messages/{id}", { path: { id } }).catch((error: unknown) => {
    if (failureOf(error).code === "forbidden") staff.value = null;
    say(explain(error));
  });
}

/** The handler for `onModerate`, if the user has the role. */
export function useModeration(): typeof moderate | undefined {
  const isOnline = connection.value === "online";
  useEffect(() => void (isOnline && checkRole()), [isOnline]);
  return staff.value !== null && staff.value === account.value ? moderate : undefined;
}
