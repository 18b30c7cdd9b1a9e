// Applies a thread's limits to what the user may do. The server enforces them.

import type { Limits, Message, Thread } from "../model.js";

/** As a number of seconds, this means that there is no time limit. */
export const UNLIMITED_SECONDS = 2_147_483_647;

/** The limits of a thread whose own limits are not known. */
const DEFAULTS: Limits = { editSeconds: 900, deleteSeconds: 900, maxPins: 3, slowModeSeconds: 0 };

export function limitsOf(thread: Thread | undefined): Limits {
  return thread?.limits ?? DEFAULTS;
}

/** Whether a user sent a message recently enough to edit or delete it. */
export function mayChange(thread: Thread, message: Message, user: string | undefined, action: "edit" | "delete"): boolean {
  // An edit of the text would remove the card, and the server rejects an edit of an open stream. An edit would also turn the
  // post of a webhook into a message of its creator.
  if (message.system || message.lost || (action === "edit" && (message.card || message.webhook || message.stream === "open"))) return false;
  // A group that was continued is closed.
  if (action === "edit" && (thread.continuedIn || (thread.continues && message.thread !== thread.id))) return false;
  const seconds = limitsOf(thread)[`${action}Seconds`];
  // The device's clock may be behind the server's, which makes the age negative.
  return message.sender === user && seconds > 0 && Date.now() - message.at < seconds * 1000;
}

/** The seconds that a user must wait between messages. Admins are exempt. */
export function slowModeOf(thread: Thread, user: string | undefined): number {
  return thread.members.some(({ id, admin }) => admin && id === user) ? 0 : limitsOf(thread).slowModeSeconds;
}
