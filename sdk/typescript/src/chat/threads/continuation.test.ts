import { signal } from "@preact/signals-core";
import { expect, test } from "vitest";
import { engineOf } from "../../../test/support/engine.js";
import type { Chat } from "../chat.js";
import type { StoredThread } from "../storage/database.js";
import { historyStore } from "../stores/history.js";
import { NO_UNREAD } from "./counts.js";
import { linkContinuations } from "./continuation.js";
import { managementHandlers } from "./management.js";

/** The first user is the admin. */
function group(id: string, users: string[], fields: Partial<StoredThread> = {}): StoredThread {
  const members = users.map((user, index) => ({ id: user, admin: index === 0, joined: 0 }));
  const metadata = id === "old" ? {} : { continues: "old" };
  return {
    id,
    group: true,
    members,
    metadata,
    notes: [],
    tally: NO_UNREAD,
    last: null,
    mutedUntil: null,
    ttl: 0,
    draft: "",
    ...fields,
  } as StoredThread;
}

/** Links groups that all claim to continue `old`. The encryption rejects the claim of `forged`. */
async function linked(...groups: StoredThread[]): Promise<(id: string) => StoredThread> {
  const groupStatus = (id: string): Promise<object> =>
    Promise.resolve({ continues: id === "forged" ? null : "old", continuedIn: groups.find((it) => it.id === "named")?.id });
  const engine = engineOf({ encryption: { groupStatus, close: () => Promise.resolve() } });
  engine.people.want = () => undefined;
  for (const thread of [group("old", ["ann", "ben", "me"], { ttl: 60, draft: "typed" }), ...groups]) engine.threads.set(thread.id, thread);
  await linkContinuations(engine);
  return (id) => engine.thread(id);
}

test("neither metadata nor an ordinary member can close a group", async () => {
  const thread = await linked(group("forged", ["ann", "me"]), group("by-member", ["ben", "me"]));
  expect([thread("old").continuedIn, thread("forged").continues, thread("by-member").draft]).toEqual([undefined, undefined, ""]);
});

test("a continuation keeps the draft and the lifetime of messages, and announces additional members", async () => {
  const thread = await linked(group("next", ["ann", "me", "eve"]));
  const notes = [{ kind: "continued" }, { kind: "added", who: "eve" }];
  expect(thread("next")).toMatchObject({ continues: "old", ttl: 60, draft: "typed", notes });
  expect(thread("old")).toMatchObject({ continuedIn: "next", draft: "" });
});

test("devices agree on the earlier of two continuations", async () => {
  const both = [1, 2].map((created) => group(`at ${created}`, ["ann", "me"], { created }));
  for (const order of [both, [...both].reverse()]) expect((await linked(...order))("old").continuedIn).toBe("at 1");
});

test("the group that the closing names is the continuation, whoever its admins are now", async () => {
  const thread = await linked(group("earlier", ["ann", "me"], { created: 1 }), group("named", ["ben", "me"], { created: 2 }));
  expect(thread("old").continuedIn).toBe("named");
});

test("the joint history omits what a removed member writes to the old group", () => {
  const message = (id: string, sender: string) => ({ id, sender, thread: "old", at: Number(id) });
  const timelines = { old: [message("1", "eve"), message("3", "ben"), message("4", "eve")], next: [] };
  const groups = [group("old", ["ben", "eve"]), group("next", ["ben"], { continues: "old", created: 2 })];
  const timeline = (id: "old" | "next") => signal({ messages: timelines[id], more: false, ready: true });
  const store = historyStore({ threads: signal(new Map(groups.map((it) => [it.id, it]))), timeline } as unknown as Chat, "next");
  expect(store.value.messages.map(({ id }) => id)).toEqual(["1", "3"]);
});

test("the joint history has no holes while its pages are loaded", async () => {
  const paged = (ids: string): object => {
    const page = (count: number) => ({
      messages: ids
        .slice(-count)
        .split("")
        .map((id) => ({ id, at: 0 })),
      more: count < ids.length,
      ready: true,
    });
    const store = signal(page(2));
    return Object.assign(store, { loadOlder: () => (store.value = page(store.value.messages.length + 2)) });
  };
  const timelines = { old: paged("1237"), next: paged("45689") };
  const threads = signal(new Map([group("old", []), group("next", [], { continues: "old" })].map((thread) => [thread.id, thread])));
  const store = historyStore({ threads, timeline: (id: "old" | "next") => timelines[id] } as unknown as Chat, "next");
  for (const expected of ["89", "56789", "3456789", "123456789"]) {
    expect([store.value.messages.map(({ id }) => id).join(""), store.value.more]).toEqual([expected, expected.length < 9]);
    await store.loadOlder();
  }
});

test("only the grant of an absent user can be revoked", async () => {
  const removed: string[] = [];
  const encryption = {
    groupStatus: () => Promise.resolve({ absent: ["eve"] }),
    signMembership: (_thread: string, _action: string, users: string[]) => Promise.resolve(removed.push(...users)),
    close: () => Promise.resolve(),
  };
  const { revokeGrant } = managementHandlers(engineOf({ encryption }));
  await expect(revokeGrant({ thread: "old", user: "ann" })).rejects.toMatchObject({ code: "conflict" });
  await revokeGrant({ thread: "old", user: "eve" });
  expect(removed).toEqual(["eve"]);
});
