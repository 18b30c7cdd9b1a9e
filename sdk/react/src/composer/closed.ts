// Why the user cannot write in a conversation.

import { may, type Thread } from "messenger-sdk/chat";
import type { Ui } from "../shared/context.js";
import people from "../strings/generated/people.js";
import { stringsOf } from "../strings/index.js";
import { wordsOf } from "../strings/words.js";

/** Returns the reason to display, or null if the user can write. It is empty for a message request, which has its own prompt. */
export function whyClosed(ui: Ui, thread: Thread): string | null {
  const { chat, t, me, partner, titleOf, isBlocked } = ui;
  if (chat.connection.peek() === "suspended") return stringsOf(t, people).cannotSendSuspended;
  if (thread.left) return thread.channel ? wordsOf(t).leftChannel : wordsOf(t).leftGroup;
  if (thread.continuedIn) return wordsOf(t).groupContinued;
  const other = chat.people.peek().get(partner(thread) ?? "");
  if (other?.deleted) return `${t.errors.user_deleted} ${wordsOf(t).cannotReply}`;
  if (other?.deactivated && thread.state === "accepted") return `${stringsOf(t, people).isDeactivated} ${wordsOf(t).cannotReply}`;
  if (thread.state !== "accepted") return "";
  if (isBlocked(thread)) return wordsOf(t).youBlocked(titleOf(thread));
  if (thread.channel?.archived) return wordsOf(t).channelReadOnly;
  return may(thread, me, "post") ? null : wordsOf(t).adminsPost;
}
