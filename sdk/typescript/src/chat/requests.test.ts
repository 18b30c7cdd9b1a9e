// The requests and frames of the stores, over real sockets. Each one is a cost to the server for every user, many times a day.

import { expect, onTestFinished, test, vi } from "vitest";
import { WebSocket } from "ws";
import { AccountModel } from "../../test/support/account-model.js";
import { FakeServer, token, type Peer } from "../../test/support/fake-server.js";
import { memoryStorage } from "../storage/memory.js";
import type { Chat } from "./chat.js";
import { createChat } from "./create.js";
import { inboxStore } from "./lists/inbox.js";
import { laterOf } from "./lists/later.js";
import { preferencesStore } from "./notifications/preferences.js";
import { keepLoaded } from "./stores/changes.js";

const BLOCKS = "GET /v1/users/me/blocks";
const PROFILES = "GET /v1/users?ids=ann,ben&presence=false";
const INBOX = "GET /v1/inbox?page_size=50&unread=true";
const LISTS = ["GET /v1/threads?page_size=100", "GET /v1/threads?state=requested&page_size=100", "GET /v1/reply-threads?page_size=100"];
const EMPTY = { pins: [], effective: {}, saved: [], reminders: [], scheduled_messages: [], next_cursor: null };
const LAST = "/v1/capabilities";

/** Opens a chat that has loaded a group `t0` and a direct thread `t1`. */
async function start() {
  vi.stubGlobal("WebSocket", WebSocket);
  const server = await FakeServer.start();
  onTestFinished(() => (vi.unstubAllGlobals(), server.close()));
  const model = new AccountModel("ann");
  const [group, direct] = [model.create("GROUP"), model.create("1_TO_1")];
  for (const thread of model.threads) thread.send("ben");
  model.replay();
  const inbox = { items: [] as object[], next_cursor: null, partial: false };
  server.answer = (_, url) => ({
    status: 200,
    body: url.pathname === "/v1/inbox" ? inbox : (model.get(url) ?? EMPTY),
  });
  const storage = memoryStorage();
  const chat = createChat({ server: server.url, storage, token: ({ deviceId }) => token("a", 900, deviceId) });
  onTestFinished(() => chat.close());

  /** Accepts the chat's next socket, and sends the replay. */
  async function accept(connect: (chat: Chat) => void): Promise<Peer> {
    const count = server.peers.length;
    connect(chat);
    const peer = await vi.waitUntil(() => server.peers[count]?.heard[0] && server.peers[count], { timeout: 15_000 });
    peer.greet();
    const frames = [...model.replay(), model.caughtUp()];
    for (const frame of frames) peer.say(frame);
    await vi.waitFor(() => expect(peer.of("client_ack").at(-1)?.frame_seq).toBe(frames.length + 1));
    await vi.waitFor(() => expect(chat.connection.value).toBe("online"));
    return peer;
  }
  async function wake(): Promise<Peer> {
    chat.suspend();
    await vi.waitFor(() => expect(chat.connection.value).toBe("offline"));
    return accept(() => chat.resume());
  }
  /** Checks the requests since the last call, in any order. A last round trip gives unexpected ones time to arrive. */
  async function expectRequests(...expected: string[]): Promise<void> {
    const sorted = (path: string) => decodeURIComponent(path).replace(/(?<=ids=)[^&]*/, (ids) => ids.split(",").sort().join());
    const received = () => server.requests.flatMap(({ method, path }) => (path === LAST ? [] : `${method} ${sorted(path)}`));
    await vi.waitFor(() => expect(received()).toEqual(expect.arrayContaining(expected)));
    await chat.api.get(LAST);
    expect(received().sort()).toEqual(expected.sort());
    server.requests.length = 0;
  }

  await accept(() => chat.open());
  await expectRequests(...LISTS, PROFILES, BLOCKS);
  return { chat, model, group, direct, inbox, accept, wake, expectRequests };
}

test("a reconnect requests nothing, and a start with the cache requests the lists", async () => {
  const { chat, group, accept, wake, expectRequests } = await start();
  group.send("ben");
  const peer = await wake();
  await expectRequests();
  expect([...new Set(peer.heard.map(({ t }) => t))]).toEqual(["auth", "client_ack"]);

  await chat.close();
  group.send("ben");
  await accept(() => chat.open());
  await expectRequests(...LISTS, PROFILES, BLOCKS);
  expect(chat.threads.value.get(group.id)?.unread).toBe(3);

  group.remove(group.messages[0]!);
  await wake();
  await expectRequests(`GET /v1/threads?ids=${group.id}&page_size=100`);
  await vi.waitFor(() => expect(chat.threads.value.get(group.id)?.unread).toBe(2));
});

test("the inbox is reloaded after a reconnect only if it may have changed", async () => {
  const { chat, group, inbox, wake, expectRequests } = await start();
  const store = inboxStore(chat, { unread: true });
  const ids = () => store.value.data?.items.map(({ id }) => id);
  onTestFinished(store.subscribe(() => undefined));
  await vi.waitFor(() => expect(ids()).toEqual([]));
  await expectRequests(INBOX);
  group.send("ben");
  await wake();
  await expectRequests();

  const item = { by: "ben", at: "2026-01-01T00:00:00Z", unread: true, message: group.wireMessage(group.send("ben", { mentions: true })) };
  inbox.items = [{ ...item, id: "mention", kind: "mention" }];
  await wake();
  await vi.waitFor(() => expect(ids()).toEqual(["mention"]));

  // The device does not have the message.
  inbox.items = [{ ...item, id: "reaction", kind: "reaction", emoji: "👍" }];
  group.missed.push({ kind: "reaction", frame: () => ({ t: "reaction", id: "0", seq: 9, by: "ben", emoji: "👍", op: "added" }) });
  await wake();
  await vi.waitFor(() => expect(ids()).toEqual(["reaction"]));

  // The user has seen the reaction on another device.
  inbox.items = [];
  await wake();
  await vi.waitFor(() => expect(ids()).toEqual([]));
});

test("collections and the account are reloaded after a reconnect only if their revision has changed", async () => {
  const { chat, model, wake, expectRequests } = await start();
  const { saved, reminders, scheduled } = laterOf(chat);
  const stores = [saved, reminders, scheduled, preferencesStore(chat)];
  const paths = [
    "users/me/saved?page_size=50",
    "users/me/reminders?page_size=100",
    "users/me/scheduled-messages?page_size=100",
    "notifications/preferences",
  ];
  const loads = paths.map((path) => `GET /v1/${path}`);
  const loadAccount = vi.fn(() => Promise.resolve());
  for (const store of stores) onTestFinished(store.subscribe(() => undefined));
  onTestFinished(keepLoaded(chat, "account", loadAccount));
  await vi.waitUntil(() => stores.every((store) => store.value.data));
  await expectRequests(...loads);
  await wake();
  await expectRequests();

  model.revisions!.collections = "1";
  await wake();
  await expectRequests(...loads);
  expect(loadAccount).toHaveBeenCalledTimes(1);

  model.blocks = ["eve"];
  await wake();
  await vi.waitFor(() => expect(chat.blocks.value).toEqual(["eve"]));
  expect(loadAccount).toHaveBeenCalledTimes(2);
});

test("opening, reading and writing in a conversation", async () => {
  const { chat, model, direct, wake, expectRequests } = await start();
  const thread = `/v1/threads/${direct.id}`;
  const [pins, limits] = [`GET ${thread}/pins`, `GET ${thread}/limits`];
  const partner = ["GET /v1/users/ben/presence", "GET /v1/users?ids=ben&presence=false"];
  const loaded = (limitsRevision: string) =>
    vi.waitFor(() => expect(chat.threads.value.get(direct.id)).toMatchObject({ hasLoadedPins: true, limitsRevision }));
  await wake();
  onTestFinished(chat.timeline(direct.id).subscribe(() => undefined));
  await expectRequests(`GET ${thread}/messages?page_size=100`, pins, limits, ...partner);
  await loaded("0");

  model.revisions!.limits = "1";
  await wake();
  await expectRequests(limits, ...partner);
  await loaded("1");
  direct.rename("Any change of the thread");
  await wake();
  await expectRequests(pins, limits, ...partner);
  await loaded("1");
  const peer = await wake();
  await expectRequests(...partner);

  await chat.call("read", { thread: direct.id, upTo: direct.messages[0]!.id });
  await chat.call("typing", { thread: direct.id, stop: false });
  await chat.send(direct.id, "hello");
  await vi.waitFor(() => expect(peer.heard.flatMap(({ t }) => (t === "client_ack" ? [] : t))).toEqual(["auth", "typing", "send"]));
  await expectRequests(`POST ${thread}/read`);
});
