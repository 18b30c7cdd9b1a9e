// Fetches who has received and read a message, and updates the thread's markers. Loaded on demand.

import type { Engine } from "../engine.js";
import type { RecipientInfo } from "../tabs/calls.js";
import { withMark } from "../threads/threads.js";

export async function loadRecipients(engine: Engine, id: string, message: string): Promise<RecipientInfo[]> {
  const answer = await engine.api.get("/v1/messages/{message_id}/recipients", { path: { message_id: message } });
  let thread = engine.thread(id);
  for (const recipient of answer.recipients) {
    if (recipient.state === "READ") thread = withMark(thread, recipient.recipient_id, "read", message);
    if (recipient.state === "DELIVERED") thread = withMark(thread, recipient.recipient_id, "delivered", message);
  }
  engine.set(thread);
  engine.people.want(answer.recipients.map((recipient) => recipient.recipient_id));
  return answer.recipients.map((recipient) => {
    const at = recipient.read_at ?? recipient.delivered_at;
    return {
      user: recipient.recipient_id,
      state: recipient.state.toLowerCase() as RecipientInfo["state"],
      at: at === null ? null : Date.parse(at),
    };
  });
}
