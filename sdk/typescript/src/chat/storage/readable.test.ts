// Readable threads through the engine's calls, with a scripted server and a scripted encrypted store.

import { IDBFactory, IDBKeyRange } from "fake-indexeddb";
import { MessengerError, type CallCluster, type KeptMessage, type LiveFrame, type Message, type Taken } from "../../index.js";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { handlersOf } from "../tabs/handlers.js";
import { threadOf } from "../threads/threads.js";
import { engineOf } from "../../../test/support/engine.js";
import { indexedDatabases } from "../../storage/indexeddb.js";
import { historyOf } from "../messages/history.js";
import type { Args } from "../tabs/calls.js";
import { Database } from "./database.js";
import { ReadableCache } from "./readable-cache.js";
import { takeFetched } from "../messages/fetched.js";

const time = (second: number): string => new Date(Date.UTC(2026, 0, 1, 0, 0, second)).toISOString();
const idOf = (number: number): string => String(number).padStart(26, "0");
const NOTHING = { messages: [], removed: [], recover: false };

const wireThread = (id: string, encryption: string | undefined): Parameters<typeof threadOf>[0] =>
  ({ id, encryption, type: "GROUP", participants: [], created_at: time(0), updated_at: time(0), last_seq: 0, last_msg_id: null, me: { muted_until: null, state: "accepted" } }) as never;

const wireMessage = (thread: string, number: number, content: string, more: object = {}): Message => ({
  id: idOf(number), thread_id: thread, seq: number, sender_id: "ben", sender_device_id: "pc", client_seq: number, created_at: time(0), content, ciphertext: null,
  edited_at: null, expires_at: null, reply_to_msg_id: null, deleted: false, attachments: [], reactions: [], ...more,
}) as never;

const kept = (thread: string, text: string, editedAt?: string): KeptMessage =>
  ({ id: idOf(1), threadId: thread, kind: "encrypted", text, createdAt: time(0), reactions: [], ...(editedAt === undefined ? {} : { editedAt }) }) as never;

/** Starts the device on what it has stored. It knows the readable thread `open` and the encrypted thread `secret`. */
async function start() {
  const keep = {
    latest: vi.fn(() => Promise.resolve<KeptMessage[]>([])),
    history: vi.fn(() => Promise.resolve<KeptMessage[]>([])),
    versions: vi.fn(() => Promise.resolve<KeptMessage[]>([])),
    search: vi.fn(() => Promise.resolve<KeptMessage[]>([])),
    pinEncryption: vi.fn(() => Promise.resolve("server")),
    queue: vi.fn(() => Promise.resolve(1)),
    take: vi.fn(() => Promise.resolve(NOTHING)),
    takeMessages: vi.fn((): Promise<Taken> => Promise.resolve(NOTHING)),
    deliver: () => Promise.resolve(null),
    waiting: () => Promise.resolve([]),
    pinMembers: () => Promise.resolve(),
    unverifiedDevices: () => Promise.resolve([]),
    close: () => Promise.resolve(),
  };
  const get = vi.fn<(path: string) => Promise<unknown>>(() => Promise.resolve({ users: [] }));
  const post = vi.fn<() => Promise<unknown>>();
  const call = vi.fn<CallCluster>(() => Promise.reject(new MessengerError("No response", { code: "unreachable", retryable: true })));
  const answer = ({ method, path, key, body }: never): unknown => call({ method, path, idempotencyKey: key, body });
  const engine = engineOf({ api: { get, post }, answer, encryption: keep, databases: indexedDatabases });
  const stores = engine.contents;
  await engine.load(await engine.database.known());
  for (const [id, kind] of [["open", "server"], ["secret", "e2e"]] as const) if (!engine.threads.has(id)) engine.set(threadOf(wireThread(id, kind), undefined));
  const calls = handlersOf(engine);
  const take = (frame: object): Promise<void> => engine.take(frame as LiveFrame);
  return { engine, stores, calls, keep, get, post, call, take };
}

const send = (thread: string): Args<"send"> => ({ thread, key: thread, text: "hello", replyTo: null });

beforeEach(() => {
  vi.stubGlobal("indexedDB", new IDBFactory());
  vi.stubGlobal("IDBKeyRange", IDBKeyRange);
});
afterEach(() => {
  vi.unstubAllGlobals();
});

test("a readable message survives a restart, and is repeated with the same request", async () => {
  const first = await start();
  await first.calls.send(send("open"));
  await vi.waitFor(() => expect(first.call).toHaveBeenCalled());
  await first.engine.close();

  const { engine, call, keep } = await start();
  call.mockResolvedValue({ status: 202, body: JSON.stringify(wireMessage("open", 1, "hello")) });
  engine.pending.run();
  await vi.waitFor(() => expect(engine.thread("open").last).toMatchObject({ text: "hello", content: "plain" }));
  expect(call.mock.calls).toEqual([first.call.mock.calls[0]]);
  expect(JSON.parse(call.mock.calls[0]?.[0].body ?? "")).toEqual({ client_seq: expect.any(Number) as number, content: "hello" });
  expect([keep.queue.mock.calls, await engine.contents.waiting()]).toEqual([[], []]);
});

test("a thread that was encrypted stays so after a restart, whatever the server reports", async () => {
  const first = await start();
  await first.engine.close();
  const { engine, calls, keep, call } = await start();
  engine.set(threadOf(wireThread("secret", "server"), engine.thread("secret")));
  expect(engine.thread("secret")).toMatchObject({ readable: false, disputed: true });
  await calls.send(send("secret"));
  expect([keep.queue.mock.calls.length, call.mock.calls.length]).toEqual([1, 0]);
});

test("a thread without a kind is encrypted, and so is one that the user created as encrypted", async () => {
  const { engine, calls, post } = await start();
  expect(threadOf(wireThread("old", undefined), undefined).readable).toBe(false);
  post.mockResolvedValue(wireThread("new", "server"));
  await calls.group({ key: "k", title: "Trip", members: [], readable: false });
  expect(engine.thread("new")).toMatchObject({ readable: false, disputed: true });
});

test("content in an encrypted thread is dropped and reported", async () => {
  const { engine, keep, take } = await start();
  await take({ t: "msg", ...wireMessage("secret", 1, "forged") });
  await take({ t: "edit", thread_id: "secret", id: idOf(1), content: "forged", edited_at: time(1) });
  expect(keep.take).not.toHaveBeenCalled();
  expect(engine.thread("secret")).toMatchObject({ disputed: true, last: null });
});

test("restored encrypted messages override the server, and a waiting message is not sent", async () => {
  const { engine, calls, keep, call } = await start();
  await calls.send(send("open"));
  await vi.waitFor(() => expect(call).toHaveBeenCalledTimes(1));
  // The server can make the newest restored message a plain one.
  keep.latest.mockResolvedValue([{ ...kept("open", "from the server"), kind: "plain" }]);
  keep.pinEncryption.mockResolvedValue("e2e");
  await engine.restored();
  expect(engine.thread("open")).toMatchObject({ readable: false, disputed: true });
  await vi.waitFor(() => (engine.pending.run(), expect(engine.pending.of("open")).toMatchObject([{ outgoing: "failed", error: "kind_changed" }])));
  expect(call).toHaveBeenCalledTimes(1);
});

test("the encrypted store's pin is checked before a send", async () => {
  const { calls, keep, call } = await start();
  keep.pinEncryption.mockResolvedValue("e2e");
  await calls.send(send("open"));
  expect([keep.queue.mock.calls.length, call.mock.calls.length]).toEqual([1, 0]);
});

test("a thread that is listed after a restore is checked before its content is displayed", async () => {
  const { engine, keep, take } = await start();
  keep.pinEncryption.mockResolvedValue("e2e");
  await take({ t: "msg", ...wireMessage("open", 1, "forged") });
  expect(engine.thread("open")).toMatchObject({ readable: false, disputed: true, last: null });
});

test("a quoted or pinned message cannot come from another thread", async () => {
  const { calls, get } = await start();
  get.mockResolvedValueOnce(wireMessage("open", 1, "forged"));
  expect(await calls.message({ thread: "secret", id: idOf(1) })).toBeNull();
});

test("a response about another thread does not move a draft there", async () => {
  const { engine, calls, get, post } = await start();
  await calls.draft({ thread: "secret", text: "private" });
  get.mockResolvedValueOnce(wireThread("open", "server"));
  await expect(engine.meet("secret")).rejects.toThrow();
  post.mockResolvedValueOnce(wireThread("open", "server"));
  await expect(calls.addMembers({ thread: "secret", users: ["ben"] })).rejects.toThrow();
  expect(engine.thread("open")).toMatchObject({ draft: "", readable: true });
});

test("changes that overtake a page of history are applied to it", async () => {
  const { stores, take } = await start();
  await take({ t: "edit", thread_id: "open", id: idOf(1), content: "uno", edited_at: time(1) });
  await take({ t: "del", thread_id: "open", id: idOf(2), reason: "sender" });
  await stores.takeMessages([wireMessage("open", 1, "one"), wireMessage("open", 2, "two")]);
  expect(await stores.history("open", 9)).toMatchObject([{ text: "uno" }, { kind: "deleted", text: "" }]);
});

test("a replayed message keeps the user's vote, which only responses report", async () => {
  const { stores, take } = await start();
  const poll = { options: [{ text: "Soup", votes: 1 }], multiple: false, anonymous: false, closed: false, voters: 1 };
  await stores.takeMessages([wireMessage("open", 1, "Lunch?", { poll: { ...poll, own_votes: [0] } })]);
  await take({ t: "msg", ...wireMessage("open", 1, "Lunch?", { poll }) });
  expect((await stores.message("open", idOf(1)))?.poll).toEqual({ ...poll, own_votes: [0] });
  await stores.takeMessages([wireMessage("open", 1, "Lunch?", { poll: { ...poll, own_votes: [] } })]);
  expect((await stores.message("open", idOf(1)))?.poll?.own_votes).toEqual([]);
});

test.each([["hello", []], ["another text", [{ outgoing: "failed" }]]])("a duplicate number counts as sent only for the same text: %s", async (text, waiting) => {
  const { engine, calls, call } = await start();
  call.mockResolvedValue({ status: 409, body: JSON.stringify({ code: "duplicate_client_seq", ...wireMessage("open", 1, text) }) });
  await calls.send(send("open"));
  await vi.waitFor(() => expect(engine.pending.of("open")).toMatchObject(waiting));
});

test("an outdated page undoes neither an edit nor a deletion", async () => {
  const { engine, stores, take } = await start();
  const page = [wireMessage("open", 1, "one"), wireMessage("open", 2, "two")];
  await stores.takeMessages(page);
  await take({ t: "msg", ...page[1] });
  expect(engine.thread("open").unread).toBe(1);
  await take({ t: "edit", thread_id: "open", id: idOf(1), content: "uno", edited_at: time(1) });
  await take({ t: "del", thread_id: "open", id: idOf(2), reason: "sender" });
  await stores.takeMessages(page);
  expect(await stores.history("open", 9)).toMatchObject([{ text: "uno" }, { kind: "deleted", text: "" }]);
  expect(await stores.history("open", 9, idOf(2))).toMatchObject([{ text: "uno" }]);
  expect(await new ReadableCache(engine.database).latest(["open"])).toMatchObject([{ id: idOf(2) }]);
});

/** Serves a readable thread of 300 messages, and returns the queries for its history. */
function serveHistory(get: Awaited<ReturnType<typeof start>>["get"]): object[] {
  const queries: object[] = [];
  const newest = Array.from({ length: 100 }, (_, index) => wireMessage("open", 300 - index, "text"));
  const summary = { ...wireThread("open", "server"), last_seq: 300, last_msg_id: idOf(300), last_message: newest[0], unread_count: 0 };
  get.mockImplementation((path, options?: { query: object }) => {
    if (path === "/v1/threads") return Promise.resolve({ threads: [summary], next_cursor: null });
    if (!path.endsWith("/messages")) return Promise.resolve({ users: [], blocks: [] });
    queries.push(options?.query ?? {});
    return Promise.resolve({ messages: newest, next_cursor: "changed_since" in (options?.query ?? {}) ? null : "older" });
  });
  return queries;
}

test("a new device shows the latest page without a hole while the stream still replays the oldest messages", async () => {
  const { engine, get, take } = await start();
  serveHistory(get);
  await engine.lists.list();
  expect(engine.thread("open").last?.id).toBe(idOf(300));
  await take({ t: "msg", ...wireMessage("open", 1, "text") });
  const { messages, more } = await historyOf(engine, "open", null);
  expect([messages.length, messages[0]?.id, more]).toEqual([100, idOf(201), true]);
});

test("a new device does not download a long readable history until it is displayed", async () => {
  const { engine, get, take } = await start();
  const queries = serveHistory(get);
  await take({ t: "gap", thread_id: "open", after_seq: 0, after_id: null, before_id: idOf(301) });
  expect(queries).toEqual([]);
  expect((await historyOf(engine, "open", null)).messages.length).toBe(100);
});

test("imported history is fetched when it is displayed, and does not count as unread", async () => {
  const { engine, get, take } = await start();
  await take({ t: "msg", ...wireMessage("open", 1, "text") });
  engine.set({ ...engine.thread("open"), holes: [], read: idOf(1), unread: 0 });
  const queries = serveHistory(get);
  const serve = get.getMockImplementation();
  const answers: Record<string, object> = { "/v1/messages/{message_id}": wireMessage("open", 300, "text"), "/v1/threads/{thread_id}/pins": { pins: [{ message_id: idOf(250) }] } };
  get.mockImplementation(async (...request) => answers[request[0]] ?? (await serve?.(...request)));
  await take({ t: "thread", op: "updated", thread_id: "open", seq: 301, at: "2026-01-01T00:00:00Z", by: "me", imported: { after_id: idOf(1), last_id: idOf(300) } });
  expect([engine.thread("open").last?.id, engine.thread("open").pins, queries]).toEqual([idOf(300), [idOf(250)], []]);
  await take({ t: "msg", ...wireMessage("open", 302, "text") });
  expect([engine.thread("open").unread, engine.thread("open").read]).toEqual([1, idOf(300)]);
  expect((await historyOf(engine, "open", null)).messages.length).toBe(101);
});

test("messages that were restored from a backup replace their stored deletions", async () => {
  const { engine, get, take } = await start();
  const messages = [wireMessage("open", 3, "three"), wireMessage("open", 2, "two"), wireMessage("open", 1, "one")];
  for (const message of messages.toReversed()) await take({ t: "msg", ...message });
  engine.set({ ...engine.thread("open"), holes: [] });
  for (const number of [2, 3]) await take({ t: "del", id: idOf(number), thread_id: "open", seq: number + 2, at: time(1), reason: "moderator" });
  const texts = async (): Promise<string[]> => (await historyOf(engine, "open", null)).messages.map(({ text }) => text);
  expect(await texts()).toEqual(["one", "", ""]);
  const answers: Record<string, unknown> = { "/v1/messages/{message_id}": messages[0], "/v1/threads/{thread_id}/pins": { pins: [] }, "/v1/threads/{thread_id}/messages": { messages, next_cursor: null } };
  get.mockImplementation((path) => Promise.resolve(answers[path] ?? { users: [] }));
  await take({ t: "thread", op: "updated", thread_id: "open", seq: 8, at: time(2), by: "me", imported: { after_id: idOf(1), last_id: idOf(3), restored: true } });
  expect([await texts(), engine.thread("open").last?.text]).toEqual([["one", "two", "three"], "three"]);
});

test("a search in an encrypted thread sends no request, and the server's results for it are dropped", async () => {
  const { calls, get, keep, stores } = await start();
  keep.search.mockResolvedValue([kept("secret", "my lunch plan")]);
  await stores.takeMessages([wireMessage("open", 2, "Plan for LUNCH"), wireMessage("open", 3, "lunch")]);
  expect(await calls.searchServer({ query: "lunch", thread: "secret", cursor: null })).toEqual({ hits: [], cursor: null, partial: false });
  expect(await calls.findMessages({ query: "plan lunch", thread: null })).toMatchObject([{ message: { thread: "open" } }, { message: { thread: "secret" } }]);
  expect(get).not.toHaveBeenCalled();

  const results = [wireMessage("secret", 1, "forged"), wireMessage("open", 3, "lunch")].map((message) => ({ message, highlights: [] }));
  get.mockResolvedValueOnce({ results, next_cursor: null, partial: true });
  expect(await calls.searchServer({ query: "lunch", thread: null, cursor: null })).toMatchObject({ hits: [{ message: { text: "lunch" } }], partial: true });
});

test("filters alone search the server, which also finds messages in channels that the user has not joined", async () => {
  const { calls, get } = await start();
  get.mockResolvedValueOnce({ results: [{ message: wireMessage("news", 1, "https://a.test"), highlights: [] }], next_cursor: null });
  get.mockResolvedValueOnce({ title: "News" });
  const { hits } = await calls.searchServer({ query: "", thread: null, filter: { from: "eve", hasLink: true }, cursor: null });
  expect(hits).toMatchObject([{ message: { thread: "news" }, channel: { title: "News" } }]);
});

test("the versions of an encrypted message get their texts only from this device", async () => {
  const { calls, get, keep } = await start();
  keep.history.mockResolvedValue([kept("secret", "fourth", time(3))]);
  keep.versions.mockResolvedValue([kept("secret", "first"), kept("secret", "third", time(2))]);
  get.mockResolvedValueOnce({ versions: [0, 1, 3].map((second) => ({ content: "forged", edited_at: time(second), edit_reason: second === 3 ? "typo" : null })) });
  const { versions, isComplete } = await calls.versions({ thread: "secret", id: idOf(1) });
  expect([isComplete, ...versions.map(({ text, reason }) => [text, reason])]).toEqual([true, ["first", null], [null, null], ["third", null], ["fourth", "typo"]]);

  get.mockRejectedValueOnce(new MessengerError("No response", { code: "unreachable" }));
  expect(await calls.versions({ thread: "secret", id: idOf(1) })).toMatchObject({ isComplete: false, versions: [{ text: "first" }, { text: "third" }, { text: "fourth" }] });
});

test("a message in the queue of an earlier release is sent with its number and lifetime", async () => {
  await (await start()).engine.close();
  const database = new Database(indexedDatabases, "test");
  await new ReadableCache(database).tables.write([["queue", 500, { clientSeq: 500, threadId: "open", text: "hello", key: "k" }]]);
  await database.setValue("lifetime.500", 60);
  const { engine, call } = await start();
  call.mockResolvedValue({ status: 202, body: JSON.stringify(wireMessage("open", 1, "hello")) });
  engine.pending.run();
  await vi.waitFor(() => expect(engine.thread("open").last?.id).toBe(idOf(1)));
  expect(call.mock.calls.map(([{ body }]) => JSON.parse(body ?? "") as object)).toEqual([{ client_seq: 500, content: "hello", ttl_seconds: 60 }]);
  expect((await start()).engine.pending.of("open")).toEqual([]);
});

test("without encryption, nothing is sent to an encrypted thread or displayed from it", async () => {
  const engine = engineOf({});
  engine.set(threadOf(wireThread("secret", "e2e"), undefined));
  const calls = handlersOf(engine);
  const unavailable = { code: "encryption_unavailable" };
  await expect(calls.send(send("secret"))).rejects.toMatchObject(unavailable);
  await expect(calls.edit({ thread: "secret", id: idOf(1), text: "hello", reason: "" })).rejects.toMatchObject(unavailable);
  await expect(calls.history({ thread: "secret", before: null })).rejects.toMatchObject(unavailable);
  await expect(calls.direct({ user: "ben", readable: false })).rejects.toMatchObject(unavailable);
  await engine.take({ t: "msg", ...wireMessage("secret", 1, "forged") } as LiveFrame);
  expect([engine.thread("secret").last, await engine.contents.waiting()]).toEqual([null, []]);
});

test("the rest of a backlog stays unread if its first messages are read while it arrives", async () => {
  const { engine, calls, take } = await start();
  // The thread list is ahead of the stream.
  engine.set({ ...engine.thread("open"), newest: idOf(3), unread: 3 });
  await take({ t: "msg", ...wireMessage("open", 1, "one") });
  await calls.read({ thread: "open", upTo: idOf(1) });
  for (const number of [2, 3]) await take({ t: "msg", ...wireMessage("open", number, "more") });
  await take({ t: "caught_up" });
  expect(engine.thread("open").unread).toBe(2);
});

test("a message stays unread if a page of replies follows it", async () => {
  const { engine, calls } = await start();
  engine.set({ ...engine.thread("open"), newest: idOf(152), tally: { upTo: idOf(152), unread: 2, mentions: 0, arrivals: [] } });
  await takeFetched(engine, "open", Array.from({ length: 152 }, (_, index) => wireMessage("open", index + 1, "text", index < 2 ? {} : { root_id: idOf(1) })));
  await calls.read({ thread: "open", upTo: idOf(1) });
  expect(engine.thread("open").unread).toBe(1);
});

test("a reading position is dropped when another device reads further", async () => {
  const { engine, calls, take } = await start();
  const position = { id: idOf(1), above: 0 };
  await calls.savePosition({ thread: "open", position });
  await calls.read({ thread: "open", upTo: idOf(2) });
  await take({ t: "read", thread_id: "open", by: "me", up_to: idOf(2) });
  expect(engine.thread("open").positions).toEqual({ "": position });
  await take({ t: "read", thread_id: "open", by: "me", up_to: idOf(3) });
  expect(engine.thread("open").positions).toEqual({});
});

test("after a new resume id, an encrypted thread applies missed edits, and keeps its other texts and unsent messages", async () => {
  const { engine, calls, keep, get, take } = await start();
  const caughtUp = (resume_id: string): Promise<void> => take({ t: "caught_up", revisions: { resume_id } });
  const stored = ["lost by the server", "unchanged", "old"].map((text, index) => ({ ...kept("secret", text), id: idOf(index + 1) }));
  keep.history.mockImplementation((...args: unknown[]) => Promise.resolve(args[2] === undefined ? [...stored] : []));
  await caughtUp("1");
  await engine.took({ ...NOTHING, messages: stored });
  engine.set({ ...engine.thread("secret"), holes: [] });
  keep.deliver = () => Promise.reject(new MessengerError("No response", { code: "unreachable", retryable: true }));
  await calls.send(send("secret"));
  await caughtUp("2");

  const page = [3, 2].map((number) => wireMessage("secret", number, "", { content: undefined }));
  get.mockImplementation((path) => Promise.resolve(path.endsWith("/messages") ? { messages: page, next_cursor: null } : { users: [] }));
  keep.takeMessages.mockImplementation(() => Promise.resolve({ ...NOTHING, messages: [(stored[2] = { ...stored[2]!, text: "new" })] }));
  const { messages } = await historyOf(engine, "secret", null);
  expect(messages.map(({ text }) => text)).toEqual(["lost by the server", "unchanged", "new", "hello"]);
  expect(engine.thread("secret").last?.text).toBe("new");
  expect(keep.take).not.toHaveBeenCalledWith(expect.objectContaining({ t: "del" }));
});
