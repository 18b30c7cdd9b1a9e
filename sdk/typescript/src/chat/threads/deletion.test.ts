import { expect, test } from "vitest";
import { engineOf } from "../../../test/support/engine.js";
import type { LiveFrame } from "../../index.js";
import { threadOf } from "./threads.js";

const AT = "2026-01-01T00:00:00Z";
const participant = (user_id: string): object => ({ user_id, role: "member", joined_at: AT });
const frame = (seq: number, change: object) => ({ t: "thread", thread_id: "t", seq, by: "ann", at: AT, ...change }) as LiveFrame;
const removal = (seq: number, user_id: string) => frame(seq, { op: "participant_removed", user_id, thread_deleted: true });

function device(type: string) {
  const wire = (last_seq: number) =>
    ({
      id: "t",
      type,
      encryption: "server",
      participants: ["ann", "me"].map(participant),
      updated_at: AT,
      last_seq,
      last_msg_id: null,
      me: { muted_until: null, state: "accepted" },
    }) as unknown as Parameters<typeof threadOf>[0];
  const get = (path: string): Promise<unknown> => Promise.resolve(path === "/v1/threads/{thread_id}" ? wire(7) : { users: [] });
  const engine = engineOf({ api: { get } });
  engine.set(threadOf(wire(3), undefined));
  return { engine, wire };
}

test.each(["GROUP", "1_TO_1"])("a deleted %s is dropped without notes, and returns when it is restored", async (type) => {
  const { engine, wire } = device(type);
  await engine.take(removal(4, "ann"));
  expect(engine.thread("t").isDeleted).toBeUndefined();
  await engine.take(removal(5, "me"));
  // A response from before the deletion does not undo it.
  engine.set(threadOf(wire(3), engine.thread("t")));
  expect(engine.thread("t")).toMatchObject({ isDeleted: true, left: true, notes: [] });

  await engine.take(frame(7, { op: "participant_added", participant: participant("me") }));
  // Nor does a repeated frame undo the restore.
  await engine.take(removal(5, "me"));
  const { isDeleted, left, members } = engine.thread("t");
  expect([isDeleted, left, members.map(({ id }) => id)]).toEqual([undefined, false, ["ann", "me"]]);
});
