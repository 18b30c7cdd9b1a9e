// A device that sleeps and wakes must have the same lists as a new one, and request them only if the replay is not enough.

import { afterEach, beforeAll, beforeEach, expect, test, vi } from "vitest";
import { AccountModel, type ModelThread } from "../../../test/support/account-model.js";
import { Device, settle } from "../../../test/support/model-device.js";
import { MessengerError } from "../../index.js";
import { historyOf } from "../messages/history.js";

const HOUR = 3_600_000;
const offline = new MessengerError("No response", { code: "unreachable", retryable: true });

// Fake timers do not wait for a module that is loaded on demand.
beforeAll(async () => void (await Promise.all([import("./followed-list.js"), import("./unlisted.js")])));
beforeEach(() => void vi.useFakeTimers({ now: Date.parse("2026-06-01T00:00:00Z") }));
afterEach(() => void vi.useRealTimers());

/** Returns a device that has connected once. Each thread has one unread message, and the first thread is the least recently active. */
async function synced(count = 3): Promise<{ device: Device; model: AccountModel; thread: ModelThread }> {
  const model = new AccountModel("me");
  for (let index = 0; index < count; index++) model.create(index % 3 === 1 ? "1_TO_1" : "GROUP").send("ben");
  const device = await new Device(model).start();
  await device.wake();
  return { device, model, thread: model.threads[0]! };
}

function randomOf(seed: number): (below: number) => number {
  let state = Math.imul(seed, 0x9e3779b1);
  return (below) => Math.floor((((state = Math.imul(state, 1664525) + 1013904223) >>> 0) / 2 ** 32) * below);
}

/** Makes a random change. Ordinary changes are those that frames describe completely. */
function change(model: AccountModel, random: (below: number) => number, isOrdinary: boolean): void {
  const pick = <T>(items: readonly T[]): T | undefined => items[random(items.length)];
  // Most changes are in a few threads, so that they interact.
  const thread = pick(random(4) === 0 ? model.threads : model.threads.slice(0, 3))!;
  const message = pick(thread.messages.filter(({ root, deleted }) => !root && !deleted));
  const root = thread.messages[0]?.id;
  const ordinary = [
    () => thread.send("ben"),
    () => thread.send("ben", { mentions: true }),
    () => thread.send("me"),
    () => thread.readUpTo(thread.messages.at(-1)?.id ?? ""),
    () => thread.type === "GROUP" && thread.rename(`Title ${random(100)}`),
    () => thread.type === "GROUP" && thread.toggleMember("ben2"),
  ];
  const others = [
    () => message && thread.readUpTo(message.id),
    () => message && thread.remove(message),
    () => message && thread.edit(message),
    () => thread.configure({ favourite: random(2) === 0 }),
    () => thread.configure({ archivedAt: random(3) === 0 ? null : thread.seq }),
    () => thread.configure({ mutedUntil: random(3) === 0 ? null : model.tick() + random(60) * 1000 }),
    () => thread.configure({ state: "accepted" }),
    () => model.create("GROUP", random(2) === 0 ? "accepted" : "requested").send("ben"),
    () => model.threads.at(-1)?.send("me"),
    () => root && thread.send(random(4) === 0 ? "me" : "ben", { root }),
    () => root && thread.follow(root),
    () => root && thread.followed.delete(root),
    () => thread.overflow(),
  ];
  pick(isOrdinary || random(3) > 0 ? ordinary : others)?.();
}

const seeds = (count: number): number[] => Array.from({ length: count }, (_, index) => index + 1);

test.each(seeds(10))("ordinary changes during sleep need no list: seed %i", async (seed) => {
  const random = randomOf(seed);
  const { device, model } = await synced(6);
  for (let round = 0; round < 10; round++) {
    for (let count = random(12); count > 0; count--) change(model, random, true);
    expect((await device.wake()).filter((path) => path !== "/v1/users")).toEqual([]);
    await device.expectCurrent(`round ${round}`);
  }
});

test.each(seeds(60))("any changes, interrupted replays and crashes leave the same lists as a fresh load: seed %i", async (seed) => {
  const random = randomOf(seed);
  // Some accounts have a second page.
  const { device, model } = await synced(seed % 20 === 0 ? 130 : 5);
  for (let round = 0; round < 15; round++) {
    for (let count = random(8); count > 0; count--) change(model, random, false);
    let frames = model.replay();
    if (random(3) === 0) {
      const taken = random(frames.length + 1);
      device.connect();
      await device.take(frames.slice(0, taken));
      // The server replays some frames again if it has not recorded their acknowledgement.
      frames = frames.slice(Math.max(0, taken - random(2)));
      if (random(2) === 0) await device.restart(random(2) === 0);
    }
    await device.wake(frames);
    await device.expectCurrent(`round ${round}`);
  }
});

test("a doubt about a thread on the second page survives a restart, and causes one list", async () => {
  const { device, thread } = await synced(130);
  thread.remove(thread.messages[0]!);
  await device.take(device.model.replay());
  await device.restart();
  await device.wake();
  expect(device.engine.thread(thread.id).unread).toBe(0);
  expect(await device.wake()).toEqual([]);
});

test.each(["send", "remove"] as const)("a list that a frame overtakes is requested again by the next connection: %s", async (action) => {
  const { device, model, thread } = await synced();
  thread.configure({ favourite: true });
  device.beforeResponse = async (path) => {
    if (path !== "/v1/threads") return;
    device.beforeResponse = () => undefined;
    if (action === "send") thread.send("ben");
    else thread.remove(thread.messages[0]!);
    await device.take(model.replay());
  };
  await device.wake();
  await device.wake();
  expect(device.engine.thread(thread.id).unread).toBe(action === "send" ? 2 : 0);
});

test.each(["is past the mention", "is before a gap"])("a partial read on another device that %s is counted by the list", async (when) => {
  const { device, model, thread } = await synced();
  const first = thread.send("ben", { mentions: when === "is past the mention" });
  for (let count = 0; count < 3; count++) thread.send("ben");
  // The device learns of these messages from a list, and stores only the last one.
  model.replay();
  await device.engine.lists.list();
  if (when === "is past the mention") await device.take(thread.messages.map((it) => ({ t: "msg", ...thread.wireMessage(it) })));
  thread.readUpTo(first.id);
  await device.wake();
  expect(device.list()[0]).toMatchObject({ unread: 3, mentioned: false });
});

test("a new thread that cannot be fetched is found by the list", async () => {
  const { device, model } = await synced();
  const { id } = model.create();
  device.beforeResponse = (path) => path === `/v1/threads/${id}` && Promise.reject(offline);
  await device.wake();
  expect(device.engine.threads.has(id)).toBe(true);
});

test("a thread that the server no longer lists does not cause a list on every connection", async () => {
  const { device, model, thread } = await synced();
  thread.remove(thread.messages[0]!);
  const frames = model.replay();
  model.threads.shift();
  expect(await device.wake(frames)).toContain("/v1/threads");
  expect(await device.wake()).toEqual([]);
});

const REFRESHES: Record<string, (device: Device) => Promise<unknown>> = {
  "the last refresh is six hours old": (device) => (vi.setSystemTime(Date.now() + 6 * HOUR), device.wake()),
  "the clock was set back": (device) => (vi.setSystemTime(Date.now() - 7 * HOUR), device.wake()),
  "the connection has lasted five minutes": () => settle(300_000),
  "the blocks have changed": (device) => ((device.model.blocks = ["eve"]), device.wake()),
  "another client has replaced the connection": (device) => (device.engine.setConnection("replaced"), device.wake()),
  "the resume id is not confirmed": (device) => ((device.model.revisions!.resume_id = "2"), device.wake()),
};

test.each(Object.entries(REFRESHES))("changes without a frame are fetched once %s", async (_, cause) => {
  const { device, model, thread } = await synced();
  const root = thread.messages[0]!.id;
  const state = () => [device.engine.thread(thread.id).favourite, root in (device.engine.thread(thread.id).followed ?? {})];
  thread.favourite = true;
  thread.follow(root);
  model.names.set("ben", "Ben Okafor");
  await device.wake();
  expect(state()).toEqual([false, false]);
  await cause(device);
  expect([...state(), device.engine.people.known.get("ben")?.name]).toEqual([true, true, "Ben Okafor"]);
  expect(await device.wake()).toEqual([]);
});

test.each([false, true])("an unconfirmed resume id causes a complete list; after a restart: %s", async (restarts) => {
  const { device, model, thread } = await synced(130);
  // Another client has acknowledged this change, which does not move the thread to the first page.
  thread.readUpTo(thread.messages[0]!.id);
  model.replay();
  model.revisions!.resume_id = "2";
  if (restarts) await device.restart();
  await device.wake();
  await device.expectCurrent();
  expect(await device.wake()).toEqual([]);
});

const textsOf = (thread: ModelThread): unknown[] => thread.messages.map((it) => thread.wireMessage(it)["content"] ?? "");
const isThreadRequest = (path: string): boolean => /^\/v1\/threads\/\w+$/.test(path);

test.each(["not_a_member", "not_found"] as const)("a new resume id marks an unlisted thread as left: %s", async (code) => {
  const { device, model, thread } = await synced();
  model.threads.shift();
  const error = new MessengerError("Rejected", { code, status: code === "not_found" ? 404 : 403 });
  device.beforeResponse = (path) => isThreadRequest(path) && Promise.reject(error);
  expect((await device.wakeWithNewId()).filter(isThreadRequest)).toEqual([`/v1/threads/${thread.id}`]);
  expect(device.engine.thread(thread.id)).toMatchObject({ left: true, members: [{ id: "ben" }] });
  expect((await device.wakeWithNewId()).filter(isThreadRequest)).toEqual([]);

  model.threads.push(thread);
  await device.wakeWithNewId();
  expect(device.engine.thread(thread.id).left).toBe(false);
  await device.expectCurrent();
});

test("unlisted threads that are hidden are not marked as left, and are requested together", async () => {
  const { device, model } = await synced(20);
  for (const thread of model.threads) thread.hidden = true;
  expect((await device.wakeWithNewId()).filter(isThreadRequest)).toEqual([]);
  expect(device.engine.snapshot().threads.filter(({ hidden, left }) => hidden && !left)).toHaveLength(20);
  expect(await device.wake()).toEqual([]);
});

test("the threads that the user has left are confirmed four at a time", async () => {
  const { device, model } = await synced(20);
  model.threads.length = 0;
  let [running, most] = [0, 0];
  device.beforeResponse = async (path) => {
    if (!isThreadRequest(path)) return;
    most = Math.max(most, ++running);
    await new Promise((resolve) => setTimeout(resolve, 10));
    running--;
  };
  await device.wakeWithNewId();
  await vi.waitFor(() => expect(device.engine.snapshot().threads.filter(({ left }) => left)).toHaveLength(20));
  expect(most).toBe(4);
  expect(await device.wake()).toEqual([]);
});

test.each([false, true])("a failed request for an unlisted thread is retried; after a restart: %s", async (restarts) => {
  const { device, model, thread } = await synced();
  const [, other] = model.threads.splice(0, 2);
  device.beforeResponse = (path) => path === `/v1/threads/${thread.id}` && Promise.reject(offline);
  await device.wakeWithNewId();
  expect([thread, other!].map(({ id }) => device.engine.thread(id).left)).toEqual([false, true]);
  device.beforeResponse = () => undefined;
  device.requests = [];
  if (restarts) await device.restart(true).then(() => device.wake());
  else expect(await settle(10_000).then(() => device.requests)).toEqual([`/v1/threads/${thread.id}`]);
  expect(device.engine.thread(thread.id).left).toBe(true);
});

test("a user who is added again while an unlisted thread is requested stays a member", async () => {
  const { device, model, thread } = await synced();
  thread.toggleMember("me");
  model.threads.shift();
  device.beforeResponse = async (path) => {
    if (!isThreadRequest(path)) return;
    device.beforeResponse = () => undefined;
    thread.missed = [];
    model.threads.push(thread);
    thread.toggleMember("me");
    await device.take(model.replay());
  };
  await device.wakeWithNewId();
  await settle(10_000);
  expect(device.engine.thread(thread.id)).toMatchObject({ left: false, members: [{ id: "ben" }, { id: "me" }] });
});

test.each([false, true])("a new resume id updates stored messages when they are displayed; after a crash: %s", async (crashes) => {
  const { device, thread } = await synced();
  for (let count = 0; count < 250; count++) thread.send("ben");
  await device.wake();
  await device.texts(thread.id);
  for (const index of [1, 240]) thread.edit(thread.messages[index]!);
  for (const index of [2, 241]) thread.remove(thread.messages[index]!);
  thread.send("ben");
  thread.send("ben");
  device.changes.length = 0;
  expect((await device.wakeWithNewId()).filter((path) => path.endsWith("/messages"))).toEqual([]);
  // Open timelines reload on this change.
  expect(device.changes).toContainEqual({ t: "restored" });
  if (crashes) await device.restart(true);
  thread.send("ben");
  await device.wake();
  device.requests = [];
  await historyOf(device.engine, thread.id, null);
  expect(device.requests).toEqual([`/v1/threads/${thread.id}/messages`]);
  expect(await device.texts(thread.id)).toEqual(textsOf(thread));
  await device.wake();
  await device.texts(thread.id);
  expect(device.requests).toEqual([]);
});

test("a page that was requested before the resume id changed is requested again", async () => {
  const { device, model, thread } = await synced();
  thread.send("ben");
  await device.wakeWithNewId();
  device.beforeResponse = async () => {
    device.beforeResponse = () => undefined;
    thread.edit(thread.messages[0]!);
    model.revisions!.resume_id = "2";
    await device.take([model.caughtUp()]);
  };
  expect(await device.texts(thread.id)).toEqual(textsOf(thread));
});

test("the stored messages of a lost thread can still be read to their start", async () => {
  const { device, model, thread } = await synced();
  const texts = await device.texts(thread.id);
  model.threads.shift();
  await device.wakeWithNewId();
  expect(await device.texts(thread.id)).toEqual(texts);
});

test("a complete list includes every page of message requests", async () => {
  const { device, model } = await synced();
  for (let count = 0; count < 230; count++) model.create("GROUP", "requested").send("ben");
  await device.wakeWithNewId();
  expect(device.list().filter(({ state }) => state === "requested")).toHaveLength(230);
});

test("the threads that are in doubt after a replay are requested in batches of 100, wherever they are listed", async () => {
  const { device, model } = await synced();
  const requests = Array.from({ length: 230 }, () => model.create("GROUP", "requested"));
  for (const request of requests) request.send("ben");
  await device.wakeWithNewId();
  for (const request of requests.slice(0, 101)) request.remove(request.messages[0]!);
  expect(await device.wake()).toEqual(["/v1/threads", "/v1/threads"]);
  await device.expectCurrent();
});

test("a live deletion needs a request only if the server has counted the message", async () => {
  const { device, model, thread } = await synced();
  await device.wake();
  for (const [message, requests, unread] of [
    [thread.send("ben"), [], 1],
    [thread.messages[0]!, ["/v1/threads"], 0],
  ] as const) {
    thread.remove({ ...message });
    await device.take(model.replay().map((frame) => ((message.deleted = true), frame)));
    await settle();
    expect([device.requests, device.engine.thread(thread.id).unread]).toEqual([requests, unread]);
  }
});

test("a thread moves down when the server no longer counts its newest message", async () => {
  const { device, thread } = await synced();
  const { active } = device.engine.thread(thread.id);
  device.engine.set({ ...device.engine.thread(thread.id), active: active + HOUR });
  await device.engine.lists.list();
  expect(device.engine.thread(thread.id).active).toBe(active);
});

test("a list that reaches its end reveals a removal that was not replayed", async () => {
  const { device, model, thread } = await synced();
  model.threads.shift();
  await device.engine.lists.list();
  expect(device.engine.thread(thread.id).doubts).toBe(1);
});

test("a mention that overtakes the response of the list stays counted", async () => {
  const { device, model, thread } = await synced();
  device.beforeResponse = async () => {
    device.beforeResponse = () => undefined;
    thread.send("ben", { mentions: true });
    await device.take(model.replay());
  };
  await device.engine.lists.list();
  expect(device.engine.thread(thread.id)).toMatchObject({ unread: 2, mentioned: true });
});

test("every connection to a server without revisions requests the lists and the blocks", async () => {
  const { device, model } = await synced();
  model.revisions = null;
  for (let count = 0; count < 2; count++)
    expect(await device.wake()).toEqual(expect.arrayContaining(["/v1/threads", "/v1/users/me/blocks"]));
});

test("profiles whose refresh has failed are requested by the next connection", async () => {
  const { device, model } = await synced();
  await device.wake();
  model.names.set("ben", "Ben Okafor");
  device.beforeResponse = (path) => path === "/v1/users" && Promise.reject(offline);
  await settle(301_000);
  device.beforeResponse = () => undefined;
  expect(await device.wake()).toEqual(["/v1/users"]);
  expect(device.engine.people.known.get("ben")?.name).toBe("Ben Okafor");
});

test("a refresh that fails on its second page is completed, even after a restart", async () => {
  const { device, model, thread } = await synced(130);
  thread.favourite = true;
  model.blocks = ["eve"];
  device.beforeResponse = () => device.requests.filter((path) => path === "/v1/threads").length > 1 && Promise.reject(offline);
  await device.wake();
  expect(device.engine.thread(thread.id).favourite).toBe(false);
  device.beforeResponse = () => undefined;
  await device.restart();
  await device.wake();
  expect(device.engine.thread(thread.id).favourite).toBe(true);
});

test("the first live reply of a connection loads the roots that were followed on another device", async () => {
  const { device, model, thread } = await synced();
  const root = thread.messages[0]!.id;
  thread.follow(root);
  await device.wake();
  for (const unread of [1, 2]) {
    thread.send("ben", { root });
    await device.take(model.replay());
    await settle();
    expect(device.engine.thread(thread.id).followed?.[root]?.unread).toBe(unread);
  }
  expect(device.requests).toEqual(["/v1/reply-threads"]);
});
