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
    // A profile reports a reactivation immediately, which this flag would override.
    const passive = recipient.passive === true && !engine.people.known.get(recipient.recipient_id)?.deactivated;
    const mark = thread.marks[recipient.recipient_id] ?? { delivered: "", read: "" };
    if (passive !== (mark.passive ?? false))
      thread = { ...thread, marks: { ...thread.marks, [recipient.recipient_id]: { ...mark, passive } } };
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
