// Finds out why a thread cannot be displayed, in terms that the developer of the host page can act on.

import { failureOf, type Chat } from "messenger-sdk/chat";
import type { Problem } from "#react/problems";

export async function threadProblem(chat: Chat, thread: string, hasEncryption: boolean): Promise<Problem | undefined> {
  if (chat.threads.peek().get(thread)?.readable) return undefined;
  try {
    const { encryption } = await chat.api.get("/v1/threads/{thread_id}", { path: { thread_id: thread } });
    if (hasEncryption || encryption === "server") return undefined;
    return { code: "encryption_required", message: `Thread "${thread}" is end-to-end encrypted. Add the encryption attribute.` };
  } catch (error) {
    // Other failures are temporary, and the check runs again after a reconnect.
    if (!["not_found", "not_a_member", "forbidden", "invalid_request"].includes(failureOf(error).code)) return undefined;
    return { code: "thread_not_found", message: `Thread "${thread}" does not exist, or the user is not a member of it.` };
  }
}
