// Gathers the facts about a message for the cluster's notification decision. Pure.
//
// Must not contain: a rule about what notifies. All rules are in the generated table, which push and mail also follow.

import { decide, type NotificationDecision } from "../../generated/decisions.js";
import { matchesKeyword } from "../../text/keywords.js";
import { isMentioned, type Message, type Millis, type Thread } from "../model.js";
import { DEFAULT_LEVELS, isDisabled, kindOfThread, type Preferences } from "./preferences.js";
import { isInQuietHours } from "./quiet-hours.js";

/** Returns how a new message from another user notifies `user`. */
export function notificationOf(
  message: Message,
  thread: Thread,
  user: string,
  preferences: Preferences,
  now: Millis = Date.now(),
): NotificationDecision {
  if (message.system && message.notify === "silent") return "none";
  const kind = kindOfThread(thread);
  const mentioned = isMentioned(message, user);
  const searched = [message, ...(message.poll?.options ?? [])].map(({ text }) => text).join("\n");
  return decide({
    level: thread.level ?? (preferences.levels ?? DEFAULT_LEVELS)[kind],
    notify: message.notify ?? "normal",
    reply: message.rootId === undefined ? "no" : thread.followed?.[message.rootId] ? "followed" : "unfollowed",
    mentioned,
    keyword: thread.readable === true && matchesKeyword(searched, preferences.keywords ?? []),
    muted: (thread.mutedUntil ?? 0) > now,
    request: thread.state !== "accepted" && !(kind === "channel" && mentioned),
    disabled: isDisabled(preferences, kind),
    paused: Date.parse(preferences.paused_until ?? "") > now,
    quietHours: isInQuietHours(preferences.quiet_hours, now),
  });
}
