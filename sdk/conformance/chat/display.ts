/**
 * Owns: deriving the runner's events from the successive states of one timeline.
 * Must not know: the chat, and the standard streams.
 * Invariant: every state is checked, so a row that is duplicated, missing or out of order fails even if a later state corrects it.
 */
import type { Message } from "messenger-sdk/chat";
import type { DriverEvent } from "../runner/protocol.js";

export type Row = Pick<Message, "id" | "key" | "thread" | "sender" | "text" | "outgoing" | "error">;

/** The key of a text message ends with its `client_seq`. The runner compares the result with what the cluster stored. */
export function clientSeqOf({ key }: Row): number {
  return Number(key.slice(key.lastIndexOf(".") + 1));
}

function check(before: readonly Row[], after: readonly Row[]): void {
  const fail = (problem: string): never => {
    throw new Error(`${problem}: ${JSON.stringify(after.map(({ text }) => text))}`);
  };
  // The texts of a scenario are unique.
  for (const field of ["key", "text"] as const) {
    if (new Set(after.map((row) => row[field])).size < after.length) fail("a message is displayed twice");
  }
  for (const { key, text, outgoing } of before) {
    const row = after.find((other) => other.key === key);
    if (row?.text !== text) fail(`"${text}" is no longer displayed`);
    if (outgoing === null && row?.outgoing !== null) fail(`"${text}" is displayed as unsent again`);
  }
  if (after.some(({ id }, index) => id <= (after[index - 1]?.id ?? ""))) fail("the messages are out of order");
}

/** Returns an event for each row that is newly displayed as committed or failed, from top to bottom. Throws if the change is invalid. */
export function eventsOf(before: readonly Row[], after: readonly Row[], user: string): DriverEvent[] {
  check(before, after);
  return after.flatMap((row): DriverEvent[] => {
    const { id, key, thread, sender, text, outgoing, error } = row;
    if (outgoing === "waiting" || before.some((other) => other.key === key && other.outgoing === outgoing)) return [];
    if (outgoing === "failed") return [{ event: "failed", client_seq: clientSeqOf(row), code: error ?? "unknown" }];
    const message = { event: "message", thread, id, text, own: sender === user } as const;
    return message.own ? [{ event: "sent", client_seq: clientSeqOf(row) }, message] : [message];
  });
}
