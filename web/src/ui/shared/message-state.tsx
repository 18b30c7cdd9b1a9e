// How far an own message got: a clock, one tick, two ticks, two coloured ticks.

import type { JSX } from "preact";
import { t } from "../../i18n";
import type { Message, Thread } from "messenger-sdk/chat";
import { me } from "../../state/store";
import { Icon } from "./icons";

export interface Reached {
  of: number;
  delivered: number;
  read: number;
}

export function reached(thread: Thread, id: string): Reached {
  const count = { of: 0, delivered: 0, read: 0 };
  for (const member of thread.members) {
    if (member.id === me.value?.id) continue;
    count.of++;
    const mark = thread.marks[member.id];
    if (mark === undefined) continue;
    if (mark.delivered >= id) count.delivered++;
    if (mark.read >= id) count.read++;
  }
  return count;
}

export function MessageState({ thread, message }: { thread: Thread; message: Message }): JSX.Element {
  if (message.outgoing === "waiting") return <Icon name="clock" size={14} label={t().waiting} />;
  if (message.outgoing === "failed") return <span class="failed"><Icon name="alert" size={14} label={t().failed} /></span>;
  const { of, delivered, read } = reached(thread, message.id);
  if (of > 0 && read === of) return <span class="read"><Icon name="checks" size={16} label={t().read} /></span>;
  if (of > 1 && read > 0) return <Icon name="checks" size={16} label={t().readByOf(read, of)} />;
  if (of > 0 && delivered === of) return <Icon name="checks" size={16} label={t().delivered} />;
  return <Icon name="check" size={15} label={t().sent} />;
}
