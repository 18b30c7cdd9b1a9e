import { afterEach, beforeAll, beforeEach, expect, test, vi } from "vitest";
import { engineOf, goOnline } from "../../../test/support/engine.js";
import { randomOf } from "../../../test/support/proxy.js";
import type { LiveFrame } from "../../index.js";
import type { Message } from "../model.js";
import { withNote } from "./members.js";
import { threadOf } from "./threads.js";

const OTHERS = ["bob", "eve"];
const participant = (user_id: string): object => ({ user_id, role: "member", joined_at: "2026-01-01T00:00:00Z" });

/** A device in a group of an honest server. Frames arrive in order, but the encryption's reports and the responses can overtake them. */
async function group() {
  let [seq, members] = [3, ["me", "ann", "eve"]];
  let unread: string | null = null;
  const frames: LiveFrame[] = [];
  const delayed: (() => void)[] = [];
  const wire = () =>
    ({
      id: "t1",
      type: "GROUP",
      participants: members.map(participant),
      updated_at: "2026-01-01T00:00:00Z",
      last_seq: seq,
      last_msg_id: unread,
      unread_count: unread ? 1 : 0,
      me: { muted_until: null, state: "accepted" },
    }) as unknown as Parameters<typeof threadOf>[0];
  const get = (path: string): Promise<unknown> => {
    const response = path === "/v1/threads/{thread_id}" ? wire() : undefined;
    if (response) return new Promise((resolve) => delayed.push(() => resolve(response)));
    return Promise.resolve({ threads: path === "/v1/threads" ? [wire()] : [], next_cursor: null, users: [], blocks: [] });
  };
  const engine = engineOf({ api: { get } });
  engine.set(threadOf(wire(), undefined));
  goOnline(engine);
  await engine.take({ t: "caught_up" } as LiveFrame);
  await vi.advanceTimersByTimeAsync(0);
  return {
    engine,
    frames,
    delayed,
    listed: () => members.toSorted(),
    displayed: () =>
      engine
        .thread("t1")
        .members.map(({ id }) => id)
        .toSorted(),
    toggle(user: string): void {
      const isAdded = !members.includes(user);
      members = isAdded ? [...members, user] : members.filter((other) => other !== user);
      const change = isAdded ? { op: "participant_added", participant: participant(user) } : { op: "participant_removed", user_id: user };
      frames.push({ t: "thread", thread_id: "t1", seq: ++seq, by: "ann", at: new Date().toISOString(), ...change } as unknown as LiveFrame);
      delayed.push(() => engine.heard({ type: isAdded ? "recipient_added" : "recipient_removed", userId: user, threadId: "t1" }));
    },
    /** Stores a message whose frame has not arrived yet. */
    post(): void {
      unread = "m1";
    },
    async settle(): Promise<void> {
      do {
        for (const frame of frames.splice(0)) await engine.take(frame);
        for (const deliver of delayed.splice(0)) deliver();
        await vi.advanceTimersByTimeAsync(10_000);
      } while (delayed.length > 0);
    },
  };
}

// Fake timers do not wait for modules that load on demand.
beforeAll(() => Promise.all([import("./unlisted.js"), import("./followed-list.js")]));
beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

test("a late report of a removal does not hide a member who was added again", async () => {
  const { toggle, delayed, settle, displayed } = await group();
  toggle("eve");
  toggle("eve");
  // The encryption did not read the members after the second change.
  delayed.pop();
  await settle();
  expect(displayed()).toEqual(["ann", "eve", "me"]);
});

test("an unverified member whom the server omits from the group causes one request, and then stays displayed", async () => {
  const { engine, delayed, settle, displayed } = await group();
  const report = (): void => engine.heard({ type: "member_unverified", userId: "bob", threadId: "t1" });
  report();
  await settle();
  expect(displayed()).toEqual(["ann", "eve", "me"]);
  // A view fetches the recipients again after each change of the members.
  report();
  await vi.advanceTimersByTimeAsync(10_000);
  expect(delayed).toHaveLength(0);
  expect(displayed()).toEqual(["ann", "bob", "eve", "me"]);
});

test("a message is counted as unread if the response about the members overtakes its frame", async () => {
  const { engine, toggle, post, settle, delayed } = await group();
  toggle("bob");
  post();
  delayed.pop()?.();
  await settle();
  expect(engine.thread("t1")).toMatchObject({ newest: "m1", unread: 1 });
});

test("the displayed members become the server's in any order of frames, reports and responses", async () => {
  for (let seed = 1; seed <= 100; seed++) {
    const random = randomOf(seed);
    const below = (count: number): number => Math.floor(random() * count);
    const { engine, frames, delayed, toggle, settle, listed, displayed } = await group();
    for (let step = 0; step < 20; step++) {
      const choice = below(3);
      if (choice === 0) toggle(OTHERS[below(OTHERS.length)]!);
      else if (choice === 1 && frames.length > 0) await engine.take(frames.shift()!);
      else delayed.splice(below(delayed.length), 1)[0]?.();
      await vi.advanceTimersByTimeAsync(0);
    }
    delayed.reverse();
    await settle();
    expect(displayed(), `seed ${String(seed)}`).toEqual(listed());
    vi.clearAllTimers();
  }
});

test.each([
  ["replayed", { seq: 3, readable: false }, 10],
  ["in a readable thread", { seq: 4, readable: true }, 10],
  ["new in an encrypted group", { seq: 4, readable: false }, 50],
])("the time of a join that is %s", async (_, { seq, readable }, at) => {
  const thread = { ...(await group()).engine.thread("t1"), readable, last: { at: 50 } as Message };
  expect(withNote(thread, { seq, at: 10, kind: "added", by: "ann", who: "bob", title: "" }).notes).toMatchObject([{ at }]);
});

test("a channel takes its number of members from the latest frame that has one", async () => {
  const engine = engineOf({ api: { get: () => Promise.resolve({ users: [] }) } });
  const wire = {
    id: "c",
    type: "CHANNEL",
    encryption: "server",
    participants: [],
    last_seq: 5,
    member_count: 300,
    channel: {},
    me: {},
    updated_at: "2026-01-01T00:00:00Z",
  };
  engine.set(threadOf(wire as unknown as Parameters<typeof threadOf>[0], undefined));
  const counts = [];
  for (const frame of [
    { t: "members", seq: 4, member_count: 299 },
    { t: "members", seq: 50, member_count: 345 },
    { t: "thread", op: "participant_removed", seq: 60, member_count: 350, user_id: "ann", by: "ann" },
  ]) {
    await engine.take({ thread_id: "c", at: "2026-01-01T00:00:00Z", ...frame } as unknown as LiveFrame);
    counts.push(engine.thread("c").channel?.count);
  }
  expect(counts).toEqual([300, 345, 350]);
});
