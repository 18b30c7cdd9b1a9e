// Why the user cannot write in a conversation.

import { t } from "../../i18n";
import { may, type Thread } from "messenger-sdk/chat";
import { isBlocked, me, partner, people, titleOf } from "../../state/store";

/** Returns the reason to display, or null if the user can write. It is empty for a message request, which has its own prompt. */
export function whyClosed(thread: Thread): string | null {
  if (thread.left) return thread.channel ? t().leftChannel : t().leftGroup;
  if (people.value.get(partner(thread) ?? "")?.deleted) return `${t().errors.user_deleted} ${t().cannotReply}`;
  if (thread.state !== "accepted") return "";
  if (isBlocked(thread)) return t().youBlocked(titleOf(thread));
  if (thread.channel?.archived) return t().channelReadOnly;
  return may(thread, me.value?.id, "post") ? null : t().adminsPost;
}
