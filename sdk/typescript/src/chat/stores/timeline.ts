// The loaded part of a conversation: always without holes, from some message to the newest. Pure.

import type { Message } from "../model.js";
import type { CallError } from "../tabs/calls.js";

export interface Timeline {
  /** By id, which is the thread's order. */
  messages: readonly Message[];
  /** Whether older messages exist. */
  more: boolean;
  /** Whether anything was loaded yet. */
  ready: boolean;
  /** Why the last page failed to load. */
  error?: CallError | undefined;
}

export const EMPTY: Timeline = { messages: [], more: true, ready: false };

/** Where `id` is, or would be. */
export function position(messages: readonly { id: string }[], id: string): number {
  let from = 0;
  let to = messages.length;
  while (from < to) {
    const middle = (from + to) >>> 1;
    if ((messages[middle] as { id: string }).id < id) from = middle + 1;
    else to = middle;
  }
  return from;
}

/** Puts older messages before what is loaded. Some may be there already. */
export function withOlder(timeline: Timeline, older: readonly Message[], more: boolean): Timeline {
  const first = timeline.messages[0]?.id;
  const added = first === undefined ? older : older.slice(0, position(older, first));
  return { messages: [...added, ...timeline.messages], more, ready: true };
}

/** Takes in new and changed messages. One that was sent takes the place of what waited under the same key. */
export function withChanges(timeline: Timeline, changed: readonly Message[]): Timeline {
  if (changed.length === 0) return timeline;
  const messages = [...timeline.messages];
  const first = messages[0]?.id;
  for (const message of changed) {
    // What is older than all that is loaded comes with its page.
    if (first !== undefined && timeline.more && message.id < first) continue;
    if (message.outgoing === null) {
      // Only the end can have messages that wait.
      for (let index = messages.length - 1; index >= 0; index--) {
        const other = messages[index] as Message;
        if (other.outgoing === null) break;
        if (other.key === message.key) messages.splice(index, 1);
      }
    } else if (messages.findLast(({ key }) => key === message.key)?.outgoing === null) continue;
    const index = position(messages, message.id);
    if (messages[index]?.id === message.id) messages[index] = message;
    else messages.splice(index, 0, message);
  }
  return { ...timeline, messages };
}

export function without(timeline: Timeline, id: string): Timeline {
  const index = position(timeline.messages, id);
  if (timeline.messages[index]?.id !== id) return timeline;
  return { ...timeline, messages: timeline.messages.filter((_, at) => at !== index) };
}

/** Forgets all but the newest, so that a long look back does not stay in memory. */
export function trimmed(timeline: Timeline, keep: number): Timeline {
  if (timeline.messages.length <= keep * 2) return timeline;
  return { messages: timeline.messages.slice(-keep), more: true, ready: timeline.ready };
}
