// Unread counts that the server reports as lower bounds.

import { expect, test } from "vitest";
import { engineOf } from "../../../test/support/engine.js";
import type { LiveFrame } from "../../index.js";
import { isUnread } from "../model.js";
import { handlersOf } from "../tabs/handlers.js";
import { summaryOf } from "./summaries.js";

const AT = "2026-01-01T00:00:00Z";
const idOf = (number: number): string => String(number).padStart(26, "0");

/** Starts an engine with a readable group whose newest message is number 9. `list` applies the group's entry in the server's list. */
function start() {
  const engine = engineOf({ api: { get: () => Promise.resolve({ users: [] }), post: () => Promise.resolve() } });
  const participants = ["me", "ben"].map((user_id) => ({ user_id, role: "member", joined_at: AT }));
  const wire = { id: "town", type: "GROUP", encryption: "server", participants, me: { muted_until: null, state: "accepted" } };
  const position = { created_at: AT, updated_at: AT, last_seq: 9, last_msg_id: idOf(9), last_read_msg_id: idOf(1) };
  const list = (counts: object): void => engine.set(summaryOf({ ...wire, ...position, ...counts } as never, engine.threads.get("town")));
  return { engine, list, town: () => engine.thread("town"), take: (frame: object) => engine.take(frame as LiveFrame) };
}

test("a thread's count is partial until the server reports an exact one", () => {
  const { list, town } = start();
  list({ unread_count: 3, unread_partial: true });
  expect(town()).toMatchObject({ unread: 3, unreadPartial: true });
  list({ unread_count: 4 });
  expect([town().unread, town().unreadPartial]).toEqual([4, undefined]);
});

test("a thread with a partial count of 0 is unread until it is marked as read", async () => {
  const { engine, list, town } = start();
  list({ unread_count: 0, unread_partial: true });
  expect(isUnread(town())).toBe(true);
  await engine.reading.read("town", idOf(2));
  expect(isUnread(town())).toBe(true);
  await handlersOf(engine).markUnread({ thread: "town", on: false });
  expect([town().read, isUnread(town())]).toEqual([idOf(9), false]);
});

test("a thread that is read to its end is not unread because of a limit on its replies", () => {
  const { list, town } = start();
  list({ unread_count: 0, unread_partial: true, last_read_msg_id: idOf(9) });
  expect(isUnread(town())).toBe(false);
});

test("a reply thread's count stays partial as replies arrive, until the user replies", async () => {
  const { list, town, take } = start();
  list({ unread_count: 0 });
  const where = { thread_id: "town", root_id: idOf(1) };
  const counts = { unread_count: 100, unread_mentions: 0, unread_partial: true };
  await take({ t: "reply_thread", ...where, ...counts, following: true, last_reply_id: idOf(9) });
  const reply = (number: number, sender_id: string): Promise<void> => {
    const message = { id: idOf(number), seq: number, client_seq: number, sender_id, sender_device_id: "pc", created_at: AT };
    return take({ t: "msg", ...where, ...message, content: "reply", ciphertext: null, attachments: [], reactions: [] });
  };
  await reply(10, "ben");
  expect(town().followed?.[idOf(1)]).toMatchObject({ unread: 101, unreadPartial: true });
  await reply(11, "me");
  expect(town().followed?.[idOf(1)]).toEqual({ unread: 0, mentions: 0, read: idOf(11), last: idOf(11) });
});
