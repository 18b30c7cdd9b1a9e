// Why the user cannot write in a conversation.

import { may, type Thread } from "messenger-sdk/chat";
import type { Ui } from "../shared/context.js";
import people from "../strings/generated/people.js";
import { stringsOf } from "../strings/index.js";
import { conversationWords } from "../strings/conversation.js";

/** Returns the reason to display, or null if the user can write. It is empty for a message request, which has its own prompt. */
export function whyClosed(ui: Ui, thread: Thread): string | null {
  const { chat, t, me, partner, titleOf, isBlocked } = ui;
  if (chat.connection.peek() === "suspended") return stringsOf(t, people).cannotSendSuspended;
  if (thread.left) return thread.channel ? conversationWords(t).leftChannel : conversationWords(t).leftGroup;
  if (thread.continuedIn) return conversationWords(t).groupContinued;
  const other = chat.people.peek().get(partner(thread) ?? "");
  if (other?.deleted) return `${t.errors.user_deleted} ${conversationWords(t).cannotReply}`;
  if (other?.deactivated && thread.state === "accepted") return `${stringsOf(t, people).isDeactivated} ${conversationWords(t).cannotReply}`;
  if (thread.state !== "accepted") return "";
  if (isBlocked(thread)) return conversationWords(t).youBlocked(titleOf(thread));
  if (thread.channel?.archived) return conversationWords(t).channelReadOnly;
  return may(thread, me, "post") ? null : conversationWords(t).adminsPost;
}
