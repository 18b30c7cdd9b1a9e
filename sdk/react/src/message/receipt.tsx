// How far an own message got: a clock, one tick, two ticks, two coloured ticks.

import type { Message, Person, Thread } from "messenger-sdk/chat";
import type { ReactElement } from "react";
import { useUi } from "../shared/context.js";
import { Icon } from "../shared/icons.js";
import { replaceable } from "../shared/parts.js";

interface Reached {
  of: number;
  delivered: number;
  read: number;
}

/**
 * Counts only current members, unlike the server's `receipts`. Bots and members who cannot sign in count only if they have read the message
 * or are its only recipients.
 */
function reached(
  thread: Thread,
  { id, at }: Pick<Message, "id" | "at">,
  me: string | undefined,
  people: ReadonlyMap<string, Person>,
): Reached {
  const count = { of: 0, delivered: 0, read: 0 };
  let passiveDeliveries = 0;
  for (const member of thread.members) {
    // A group's earlier messages are not available to a member who joined later.
    if (member.id === me || (thread.group && !thread.channel && member.joined > at)) continue;
    const { delivered = "", read = "", passive } = thread.marks[member.id] ?? {};
    const { bot, deactivated, deleted } = people.get(member.id) ?? {};
    if (read >= id || ![passive, bot, deactivated, deleted].includes(true)) {
      count.of++;
      if (delivered >= id) count.delivered++;
      if (read >= id) count.read++;
    } else if (delivered >= id) passiveDeliveries++;
  }
  return count.of > 0 ? count : { of: passiveDeliveries, delivered: passiveDeliveries, read: 0 };
}

export const Receipt = /* @__PURE__ */ replaceable("Receipt", function Receipt({ thread, message }): ReactElement {
  const { t, me, chat } = useUi();
  if (message.lost) return <Icon name="alert" size={14} label={t.lost} />;
  if (message.outgoing === "waiting") return <Icon name="clock" size={14} label={t.waiting} />;
  if (message.outgoing === "failed")
    return (
      <span className="failed">
        <Icon name="alert" size={14} label={t.failed} />
      </span>
    );
  const { of, delivered, read } = reached(thread, message, me, chat.people.peek());
  if (of > 0 && read === of)
    return (
      <span className="read">
        <Icon name="checks" size={16} label={t.read} />
      </span>
    );
  if (of > 1 && read > 0) return <Icon name="checks" size={16} label={t.readByOf(read, of)} />;
  if (of > 0 && delivered === of) return <Icon name="checks" size={16} label={t.delivered} />;
  return <Icon name="check" size={15} label={t.sent} />;
});
