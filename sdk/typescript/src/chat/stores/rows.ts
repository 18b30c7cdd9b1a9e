// What a conversation shows, row by row: messages, what happened to a group between them, and one row for each run of messages that
// this device never could read. Pure.

import { isPending, isSaid, type Message, type Millis, type Note, type PrivateMessage } from "../model.js";
import type { Timeline } from "./timeline.js";

interface Common {
  key: string;
  at: Millis;
  /** The newest message that was seen with this row. */
  upTo: string;
}

export type Row =
  | (Common & { kind: "message"; message: Message })
  /** Messages sent before this device was added; `from` is the oldest. */
  | (Common & { kind: "before"; from: string; count: number })
  /** Stands in for a root that is not displayed, for example because it was sent before the user joined. */
  | (Common & { kind: "replies"; root: string })
  | (Common & { kind: "note"; note: Note });

export type PrivateRow = Common & { kind: "private"; message: PrivateMessage };

/** Inserts private messages among the rows, by time. */
export function withPrivate<R extends Row>(rows: readonly R[], messages: readonly PrivateMessage[]): readonly (R | PrivateRow)[] {
  if (messages.length === 0) return rows;
  const all: (R | PrivateRow)[] = [...rows];
  for (const message of messages) {
    const index = all.findLastIndex(({ at }) => at <= message.at) + 1;
    all.splice(index, 0, { kind: "private", key: `private.${message.id}`, at: message.at, upTo: all[index - 1]?.upTo ?? "", message });
  }
  return all;
}

/** Moves failed messages from the end, where all unsent messages are, to the time at which they were written. */
function inOrder(messages: readonly Message[]): readonly Message[] {
  const unsent = messages.findLastIndex(({ outgoing }) => outgoing === null) + 1;
  if (!messages.slice(unsent).some(({ outgoing }) => outgoing === "failed")) return messages;
  const ordered = messages.slice(0, unsent);
  for (const message of messages.slice(unsent)) {
    const index = message.outgoing === "failed" ? ordered.findLastIndex(({ at }) => at <= message.at) + 1 : ordered.length;
    ordered.splice(index, 0, message);
  }
  return ordered;
}

/** The number of replies under each root. A timeline has no holes, so it has all replies of the roots that it has. */
export function replyCounts(messages: readonly Message[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const message of messages) if (message.rootId !== undefined && isSaid(message)) counts.set(message.rootId, (counts.get(message.rootId) ?? 0) + 1);
  return counts;
}

export function rowsOf({ messages, more }: Timeline, notes: readonly Note[]): Row[] {
  const rows: Row[] = [];
  const oldest = messages[0]?.at ?? 0;
  // What is older than all that is loaded comes with its messages.
  const waiting = notes.filter((note) => !more || note.at >= oldest);
  let next = 0;
  let upTo = "";
  const addNotes = (isDue: (note: Note) => boolean): void => {
    for (let note = waiting[next]; note !== undefined && isDue(note); note = waiting[++next]) {
      rows.push({ kind: "note", key: `note.${note.seq}.${note.kind}.${note.who}.${note.at}`, at: note.at, upTo, note });
    }
  };
  const displayed = new Set<string>();
  for (const message of inOrder(messages)) {
    const { rootId: root } = message;
    if (root !== undefined && !message.broadcast) {
      if (displayed.has(root) || !isSaid(message) || (more && root < (messages[0]?.id ?? ""))) continue;
      displayed.add(root);
      rows.push({ kind: "replies", key: `replies.${root}`, at: rows.at(-1)?.at ?? message.at, upTo, root });
      continue;
    }
    if (message.hidden) {
      // The read marker must be able to pass it.
      const last = rows.at(-1);
      if (last !== undefined) last.upTo = message.id;
      continue;
    }
    if (message.content !== "absent") displayed.add(message.id);
    addNotes((note) => note.at < message.at || (note.at === message.at && note.seq < message.seq));
    // One that waits to be sent has no place among them yet.
    if (!isPending(message.id)) upTo = message.id;
    const last = rows.at(-1);
    // Its key is that of its newest message, which stays when older ones are loaded.
    if (message.content !== "absent") rows.push({ kind: "message", key: message.key, at: message.at, upTo, message });
    else if (last?.kind !== "before") rows.push({ kind: "before", key: `before.${message.key}`, at: message.at, upTo, from: upTo, count: 1 });
    else rows[rows.length - 1] = { ...last, key: `before.${message.key}`, at: message.at, upTo, count: last.count + 1 };
  }
  addNotes(() => true);
  return rows;
}

/** The row of a message. */
export function rowOf(rows: readonly Row[], id: string): Row | undefined {
  return rows.find((row) => (row.kind === "message" ? row.message.id === id : row.kind === "before" && row.from <= id && id <= row.upTo));
}

export interface Place {
  /** The first of its day. */
  newDay: boolean;
  /** The first of a run by one person. */
  first: boolean;
  last: boolean;
}

const RUN_MS = 5 * 60_000;
const DAY_MS = 86_400_000;

function isSameDay(before: Millis, after: Millis): boolean {
  return Math.abs(after - before) < 2 * DAY_MS && new Date(before).getDate() === new Date(after).getDate();
}

function isRun(before: Row | PrivateRow | undefined, after: Row | PrivateRow | undefined): boolean {
  return (
    before?.kind === "message" &&
    after?.kind === "message" &&
    before.message.sender === after.message.sender &&
    before.message.system === after.message.system &&
    before.message.webhook?.id === after.message.webhook?.id &&
    JSON.stringify(before.message.persona) === JSON.stringify(after.message.persona) &&
    after.at - before.at < RUN_MS &&
    isSameDay(before.at, after.at)
  );
}

/** Returns a row's grouping by day and sender. A `before` row has no day, because it can span several. */
export function place(rows: readonly (Row | PrivateRow)[], index: number): Place {
  const row = rows[index];
  let dated = index - 1;
  while (rows[dated]?.kind === "before" || rows[dated]?.kind === "replies") dated--;
  const before = rows[dated];
  const newDay = row !== undefined && row.kind !== "before" && (before === undefined || !isSameDay(before.at, row.at));
  return { newDay, first: !isRun(rows[index - 1], row), last: !isRun(row, rows[index + 1]) };
}
