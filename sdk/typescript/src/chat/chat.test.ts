// The stores, on a scripted engine.

import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { Servers } from "../servers.js";
import { Chat } from "./chat.js";
import { identify } from "./identity.js";
import type { Change, Message } from "./model.js";
import { repliesStore } from "./stores/paged.js";
import type { TimelineStore } from "./stores/store.js";
import { CallError, type Handlers } from "./tabs/calls.js";
import type { Start } from "./tabs/link.js";

const message = (id: string, more = {}) => ({ id, key: id, thread: "t", text: id, outgoing: null, ...more }) as Message;
const texts = (store: TimelineStore) => store.peek().messages.map(({ text }) => text);
const settle = (ms = 0) => vi.advanceTimersByTimeAsync(ms);

function scripted() {
  const handlers = {
    snapshot: () => ({ me: { id: "me" }, threads: [], people: [], presence: [] }),
    history: vi.fn<Handlers["history"]>(() => ({ messages: [message("5")], more: true })),
    members: vi.fn<Handlers["members"]>(() => []),
    replies: vi.fn<Handlers["replies"]>(() => ({ messages: [message("2", { rootId: "1" })], cursor: null })),
  };
  const stop = vi.fn(() => Promise.resolve());
  const start = vi.fn<Start>(() => Promise.resolve({ handlers: handlers as never, stop }));
  const device = vi.fn(() => Promise.resolve({ sharedAs: undefined, start }));
  const chat = new Chat({ servers: new Servers("http://127.0.0.1"), device });
  onTestFinished(() => chat.close());
  return { chat, ...handlers, device, start, stop, push: (...changes: Change[]) => start.mock.lastCall?.[0](changes) };
}

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test("a subscription loads the timeline, and a change that overtakes the page is kept", async () => {
  const { chat, history, push } = scripted();
  history.mockImplementationOnce(() => {
    push({ t: "message", message: message("5", { text: "edited" }) }, { t: "message_gone", thread: "t", id: "4" });
    return { messages: [message("4"), message("5")], more: false };
  });
  chat.timeline("t").subscribe(vi.fn());
  chat.open();
  await settle();
  expect([texts(chat.timeline("t")), history.mock.calls.length]).toEqual([["edited"], 1]);
});

test("a page that failed is loaded after the next connection", async () => {
  const { chat, history, push } = scripted();
  chat.open();
  await settle();
  history.mockRejectedValueOnce(new CallError("offline", ""));
  chat.timeline("t").subscribe(vi.fn());
  await settle();
  expect(chat.timeline("t").peek().error?.code).toBe("offline");
  push({ t: "connection", state: "online" });
  await settle();
  expect([texts(chat.timeline("t")), chat.timeline("t").peek().error]).toEqual([["5"], undefined]);
});

test("an open conversation requests its pins again when its history has changed without frames", async () => {
  const { chat, members, push } = scripted();
  chat.open();
  chat.timeline("t").subscribe(vi.fn());
  await settle();
  members.mockClear();
  push({ t: "imported", thread: "t" });
  await settle();
  expect(members.mock.calls).toEqual([[{ thread: "t" }]]);
});

test("a timeline without subscribers keeps only its latest messages", async () => {
  const { chat, history } = scripted();
  history.mockReturnValue({ messages: Array.from({ length: 1000 }, (_, index) => message(String(1000 + index))), more: false });
  chat.open();
  const unsubscribe = chat.timeline("t").subscribe(vi.fn());
  await settle();
  expect(texts(chat.timeline("t"))).toHaveLength(1000);
  unsubscribe();
  await settle();
  expect([texts(chat.timeline("t"))[0], chat.timeline("t").peek().more]).toEqual(["1800", true]);
});

test("replies are fetched only under a root that is not loaded, and an echo is replaced by its message", async () => {
  const { chat, replies, push } = scripted();
  chat.open();
  const old = repliesStore(chat, "t", "1");
  for (const store of [old, repliesStore(chat, "t", "5")]) store.subscribe(vi.fn());
  await settle();
  expect(replies.mock.calls).toEqual([[{ thread: "t", root: "1", cursor: null }]]);
  push({ t: "message", message: message("~1", { rootId: "1", outgoing: "waiting" }) });
  expect(texts(old)).toEqual(["2", "~1"]);
  push({ t: "message", message: message("6", { rootId: "1", key: "~1" }) });
  expect(texts(old)).toEqual(["2", "6"]);
  await chat.close();
  expect(texts(old)).toEqual([]);
});

test("a typing indicator expires unless it is renewed", async () => {
  const { chat, push } = scripted();
  chat.open();
  const counts = [];
  for (const types of [true, true, false]) {
    await settle();
    if (types) push({ t: "typing", thread: "t", user: "ann", until: Date.now() + 5000 });
    await settle(3000);
    counts.push(chat.typing.peek().get("t")?.size);
  }
  expect(counts).toEqual([1, 1, 0]);
});

test("a chat that is released and retained at once keeps its engine", async () => {
  const { chat, start, stop } = scripted();
  chat.retain()();
  const release = chat.retain();
  await settle(1);
  expect([start.mock.calls.length, stop.mock.calls.length, chat.ready.peek()]).toEqual([1, 0, true]);
  release();
  await settle(1);
  expect([stop.mock.calls.length, chat.me.peek()]).toEqual([1, null]);
  await expect(chat.send("t", "late")).rejects.toMatchObject({ code: "closed" });
});

test("a start that lacks a token is reported and repeated", async () => {
  const { chat, device } = scripted();
  device.mockRejectedValueOnce(new CallError("offline", "no token"));
  chat.open();
  await settle();
  expect(chat.failure.peek()?.error.message).toBe("no token");
  await settle(1000);
  expect([chat.failure.peek(), chat.ready.peek()]).toEqual([null, true]);
});

test("a token function that fails is retried, and one that changes the user ends the session", async () => {
  const jwt = (sub: string) => `e30.${Buffer.from(JSON.stringify({ sub, did: "d" })).toString("base64url")}.x`;
  const token = vi.fn<() => Promise<string | null>>();
  const { tokens } = await identify(token, "d", "ann");
  expect(token).not.toHaveBeenCalled();
  token.mockRejectedValueOnce(new Error("down")).mockResolvedValueOnce("<html>").mockReturnValueOnce(new Promise(vi.fn()));
  for (let count = 0; count < 3; count++)
    await Promise.all([expect(tokens.token()).rejects.toMatchObject({ retryable: true }), settle(15_000)]);
  token
    .mockResolvedValueOnce(`${jwt("ann")}\n`)
    .mockResolvedValueOnce(jwt("ben"))
    .mockResolvedValueOnce(null);
  expect(await tokens.token()).toBe(jwt("ann"));
  for (let count = 0; count < 2; count++) await expect(tokens.token(jwt("ann"))).rejects.toMatchObject({ code: "signed_out" });
});
