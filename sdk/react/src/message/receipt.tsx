// How far an own message got: a clock, one tick, two ticks, two coloured ticks.

import type { Message, Thread } from "messenger-sdk/chat";
import type { ReactElement } from "react";
import { useUi } from "../shared/context.js";
import { Icon } from "../shared/icons.js";
import { replaceable } from "../shared/parts.js";

export interface Reached {
  of: number;
  delivered: number;
  read: number;
}

export function reached(thread: Thread, { id, at }: Pick<Message, "id" | "at">, me: string | undefined): Reached {
  const count = { of: 0, delivered: 0, read: 0 };
  for (const member of thread.members) {
    // A group's earlier messages are not available to a member who joined later.
    if (member.id === me || (thread.group && !thread.channel && member.joined > at)) continue;
    count.of++;
    const mark = thread.marks[member.id];
    if (mark === undefined) continue;
    if (mark.delivered >= id) count.delivered++;
    if (mark.read >= id) count.read++;
  }
  return count;
}

export const Receipt = /* @__PURE__ */ replaceable("Receipt", function Receipt({ thread, message }): ReactElement {
  const { t, me } = useUi();
  if (message.outgoing === "waiting") return <Icon name="clock" size={14} label={t.waiting} />;
  if (message.outgoing === "failed")
    return (
      <span className="failed">
        <Icon name="alert" size={14} label={t.failed} />
      </span>
    );
  const { of, delivered, read } = reached(thread, message, me);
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
