// Channels, mentions, followed reply threads and hidden messages through the engine, with a scripted server.

import { IDBFactory, IDBKeyRange } from "fake-indexeddb";
import { MessengerError, type KeptMessage, type LiveFrame } from "../../index.js";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { takeFetched } from "./fetched.js";
import { may } from "../model.js";
import { setFollowed, syncReplyThread } from "../threads/followed.js";
import { handlersOf } from "../tabs/handlers.js";
import { summaryOf } from "../threads/summaries.js";
import { threadOf, withPreview } from "../threads/threads.js";
import { engineOf } from "../../../test/support/engine.js";
import { indexedDatabases } from "../../storage/indexeddb.js";

const AT = "2026-01-01T00:00:00Z";
const NOTHING = { messages: [], removed: [], recover: false };
const SETTINGS = { muted_until: null, state: "accepted" };
const idOf = (number: number): string => String(number).padStart(26, "0");
const participant = (user_id: string, role = "member"): object => ({ user_id, role, joined_at: AT });

const wireThread = (id: string, more: object): Parameters<typeof threadOf>[0] =>
  ({ id, type: "GROUP", participants: [participant("me"), participant("ann", "admin"), participant("ben")], created_at: AT, updated_at: AT, last_seq: 0, last_msg_id: null, me: SETTINGS, ...more }) as never;
const CHANNEL = { type: "CHANNEL", encryption: "server", member_count: 5000, channel: { visibility: "public", archived: false } };

const msg = (number: number, more: object = {}): object => ({
  t: "msg", id: idOf(number), thread_id: "town", seq: number, sender_id: "ben", sender_device_id: "pc", client_seq: number, created_at: AT, content: `text ${number}`, ciphertext: null,
  edited_at: null, expires_at: null, reply_to_msg_id: null, deleted: false, attachments: [], reactions: [], ...more,
});

/** Starts the device on what it has stored. It knows the channel `town` and the encrypted group `secret`. */
async function start(more = {}) {
  const none = (): Promise<never[]> => Promise.resolve([]);
  const keep = { latest: none, waiting: none, history: none, unverifiedDevices: none, pinEncryption: () => Promise.resolve("server"), takeMessages: () => Promise.resolve(NOTHING), close: none };
  const get = vi.fn<(path: string) => Promise<unknown>>((path) => (path === "/v1/users" ? Promise.resolve({ users: [] }) : Promise.reject(new Error("offline"))));
  const engine = engineOf({ api: { get }, encryption: { ...keep, ...more }, databases: indexedDatabases });
  await engine.load(await engine.database.known());
  for (const wire of [wireThread("town", CHANNEL), wireThread("secret", { rules: { mention_all: "admins" } })]) if (!engine.threads.has(wire.id)) engine.set(threadOf(wire, undefined));
  const take = (frame: object): Promise<void> => engine.take(frame as LiveFrame);
  return { engine, get, take, calls: handlersOf(engine), town: () => engine.thread("town") };
}

beforeEach(() => {
  vi.stubGlobal("indexedDB", new IDBFactory());
  vi.stubGlobal("IDBKeyRange", IDBKeyRange);
});
afterEach(() => {
  vi.unstubAllGlobals();
});

test("a large channel counts its members without listing them, and follows roles and rules", async () => {
  const { take, town } = await start();
  const frame = (seq: number, more: object): object => ({ t: "thread", thread_id: "town", seq, at: AT, by: "ann", ...more });
  const joined = frame(1, { op: "participant_added", participant: participant("cy") });
  await take(joined);
  await take(joined);
  expect([town().channel?.count, town().members.length, town().notes]).toEqual([5001, 3, []]);
  await take(frame(2, { op: "updated", rules: { post: "admins" } }));
  expect(may(town(), "me", "post")).toBe(false);
  await take(frame(3, { op: "updated", participant: participant("me", "admin") }));
  expect(may(town(), "me", "post")).toBe(true);
  await take(frame(4, { op: "updated", channel: { visibility: "private", archived: true } }));
  expect([town().channel, may(town(), "me", "post")]).toEqual([{ public: false, archived: true, count: 5001 }, false]);
});

test("a server cannot hide a new recipient by presenting an encrypted group as a channel", async () => {
  const { engine } = await start();
  const before = engine.thread("secret");
  engine.set(threadOf(wireThread("secret", { ...CHANNEL, participants: [...["me", "ann", "ben", "spy"].map((user) => participant(user))] }), before));
  expect(engine.thread("secret")).toMatchObject({ channel: undefined, readable: false, notes: [{ kind: "added", who: "spy" }] });
});

test("@all in an encrypted group counts only if the rules allow its sender", async () => {
  const { engine } = await start();
  const from = (senderId: string): KeptMessage => ({ id: idOf(1), threadId: "secret", senderId, kind: "encrypted", text: "@all", mentionAll: true, createdAt: AT, reactions: [] }) as never;
  expect(["ann", "ben"].map((sender) => engine.shown(from(sender)).mentionAll)).toEqual([true, false]);
});

test("a mention is marked until it is read, and replies are unread only in followed threads", async () => {
  const { engine, get, take, town } = await start();
  await take(msg(1, { mentions: ["me"] }));
  await take(msg(2, { root_id: idOf(1), reply_number: 1 }));
  expect([town().unread, town().mentioned, town().followed]).toEqual([1, true, undefined]);
  expect(get.mock.calls.filter(([path]) => path.includes("reply-thread"))).toEqual([]);
  await engine.reading.read("town", idOf(1));
  expect([town().unread, town().mentioned]).toEqual([0, false]);

  for (const frame of [msg(3, { root_id: idOf(1), mentions: ["me"] }), msg(4, { root_id: idOf(1) }), msg(4, { root_id: idOf(1) })]) await take(frame);
  expect([town().unread, town().mentioned, town().followed?.[idOf(1)]]).toEqual([0, true, { unread: 2, mentions: 1, read: "", last: idOf(4) }]);
  await take({ t: "reply_thread", thread_id: "town", root_id: idOf(1), following: true, last_read_id: idOf(4), unread_count: 0, unread_mentions: 0 });
  expect([town().mentioned, town().followed?.[idOf(1)]?.unread]).toEqual([false, 0]);
});

test("a mention under a root that the user cannot see is marked until the conversation is read", async () => {
  const { engine, get, take, town } = await start();
  get.mockImplementation((path) => (path === "/v1/users" ? Promise.resolve({ users: [] }) : Promise.reject(new MessengerError("Forbidden", { status: 403, code: "forbidden" }))));
  await take(msg(2, { root_id: idOf(1), mentions: ["me"] }));
  await vi.waitFor(() => expect(town().followed).toEqual({}));
  expect([town().unread, town().mentioned]).toEqual([0, true]);
  await engine.reading.read("town", idOf(2));
  expect(town().mentioned).toBe(false);

  const summary = wireThread("town", { ...CHANNEL, last_msg_id: idOf(3), last_read_msg_id: idOf(2), unread_count: 0, unread_mentions: 1 });
  engine.set(summaryOf(summary as never, town()));
  expect(town().mentioned).toBe(true);
  await take({ t: "reply_thread", thread_id: "town", root_id: idOf(2), following: true, last_reply_id: idOf(3), unread_count: 1, unread_mentions: 1 });
  await take({ t: "reply_thread", thread_id: "town", root_id: idOf(2), following: true, last_read_id: idOf(3), unread_count: 0, unread_mentions: 0 });
  expect(town().mentioned).toBe(false);
});

test("@all in a reply that the user does not follow is marked until the conversation is read up to it", async () => {
  const { engine, take, town } = await start();
  await take(msg(1));
  await take(msg(2, { root_id: idOf(1), mention_all: true }));
  expect([town().mentioned, town().followed]).toEqual([true, undefined]);
  engine.set(summaryOf(wireThread("town", { ...CHANNEL, last_msg_id: idOf(2), unread_count: 1, unread_mentions: 1 }) as never, town()));
  await engine.reading.read("town", idOf(1));
  expect(town().mentioned).toBe(true);
  await engine.reading.read("town", idOf(2));
  expect(town().mentioned).toBe(false);
});

test.each([
  ["a frame", 2, true],
  ["the thread list", 2, true],
  ["a frame", 1, false],
])("after %s reports @all under root 1, reading a mention under root %i leaves the badge: %s", async (source, root, isMentioned) => {
  const { engine, take, town } = await start();
  const summary = wireThread("town", { ...CHANNEL, last_msg_id: idOf(4), unread_count: 0, unread_mentions: 2 });
  if (source === "a frame") await take(msg(3, { root_id: idOf(1), mention_all: true }));
  else engine.set(summaryOf(summary as never, town()));
  const state = { t: "reply_thread", thread_id: "town", root_id: idOf(root), following: true, last_reply_id: idOf(4) };
  await take({ ...state, unread_count: 1, unread_mentions: 1 });
  await take({ ...state, last_read_id: idOf(4), unread_count: 0, unread_mentions: 0 });
  expect(town().mentioned).toBe(isMentioned);
});

test("a late response does not undo following a reply thread", async () => {
  const { engine, get, take, town } = await start();
  const state = { thread_id: "town", root_id: idOf(1), following: false, unread_count: 0, unread_mentions: 0 };
  get.mockImplementationOnce(() => Promise.resolve().then(() => take({ t: "reply_thread", ...state, following: true })).then(() => state));
  await syncReplyThread(engine, idOf(1));
  expect(town().followed).toHaveProperty(idOf(1));
  get.mockResolvedValueOnce(state);
  await syncReplyThread(engine, idOf(1));
  expect(town().followed).toEqual({});
});

test("a late response does not undo the user's removal", async () => {
  const { take, town } = await start();
  await take({ t: "thread", thread_id: "town", seq: 1, at: AT, by: "ann", op: "participant_removed", user_id: "me" });
  expect([0, 2].map((last_seq) => threadOf(wireThread("town", { ...CHANNEL, last_seq }), town()).left)).toEqual([true, false]);
});

test("a message that another device deleted for this user is erased, and stays hidden after a restart", async () => {
  const first = await start();
  for (const number of [1, 2]) await first.take(msg(number));
  first.get.mockResolvedValue({ message_ids: [idOf(2)], count: 1, users: [] });
  await first.take({ t: "me", thread_id: "town", ...SETTINGS, deleted_for_me: 1 });
  await vi.waitFor(() => expect(first.town().erased).toBe(1));
  await first.engine.close();

  const { engine, town } = await start();
  expect(town().last?.text).toBe("text 1");
  expect((await engine.contents.history("town", 10)).map((kept) => [kept.text, engine.shown(kept).hidden])).toEqual([["text 1", undefined], ["", true]]);
});

test("a deleted encrypted reply keeps its root, and the server cannot give a message one", async () => {
  let stored = { id: idOf(2), threadId: "secret", kind: "encrypted", text: "\u2063hello", replyTo: idOf(1) };
  const keep = { history: () => Promise.resolve([stored]), take: () => Promise.resolve({ ...NOTHING, messages: [stored] }) };
  const marks = (await start(keep)).engine.contents;
  expect((await marks.take({ t: "msg", id: idOf(2), thread_id: "secret", root_id: idOf(9) } as LiveFrame)).messages).toMatchObject([{ text: "hello", rootId: idOf(1) }]);
  await marks.take({ t: "del", id: idOf(2), thread_id: "secret" } as LiveFrame);
  stored = { ...stored, kind: "deleted", text: "" };
  expect(await (await start(keep)).engine.contents.history("secret", 1)).toMatchObject([{ rootId: idOf(1) }]);
});

test("a page cannot send the account's token outside the API", async () => {
  const { calls } = await start();
  await expect(calls.request({ method: "GET", path: "@example.org/v1/" })).rejects.toMatchObject({ code: "invalid_request" });
});

test("an exchange of keys does not move an encrypted thread, but a message does, even if the list reported it first", () => {
  const message = (number: number, at: string) => ({ id: idOf(number), at: Date.parse(at), sender: "ben", content: "encrypted" }) as never;
  const later = "2026-01-02T00:00:00Z";
  const before = withPreview(threadOf(wireThread("secret", {}), undefined), message(1, AT));
  const listed = threadOf(wireThread("secret", { updated_at: later, last_msg_id: idOf(2) }), before);
  expect(listed.active).toBe(Date.parse(AT));
  expect(withPreview(listed, message(2, later)).active).toBe(Date.parse(later));
});

test("a text does not overtake an earlier forward or poll", async () => {
  const { engine, calls, take } = await start();
  await take(msg(1));
  const add = vi.spyOn(engine.pending, "add").mockResolvedValue(1);
  await Promise.all([
    calls.forward({ from: "town", id: idOf(1), to: "town", key: "a" }),
    calls.sendPoll({ thread: "town", key: "b", question: "poll", poll: { options: ["yes", "no"] } }),
    calls.send({ thread: "town", key: "c", text: "last", replyTo: null }),
  ]);
  expect(add.mock.calls.map(([, text]) => text)).toEqual(["text 1", "poll", "last"]);
});

test("a request is accepted only once the server has stored the user's message", async () => {
  const { engine, calls, town } = await start();
  engine.set({ ...town(), state: "requested", doubts: 0 });
  vi.spyOn(engine.pending, "add").mockResolvedValue(1);
  await calls.send({ thread: "town", key: "a", text: "hello", replyTo: null });
  expect(town()).toMatchObject({ state: "requested", doubts: 0 });
  const { messages } = await engine.contents.takeMessages([msg(1, { sender_id: "me" }) as never]);
  await engine.sent(messages[0] as KeptMessage);
  expect(town().doubts).toBe(1);
});

test("an expired message is not counted when the read marker moves", async () => {
  const { engine, take, town } = await start();
  for (const number of [1, 2, 3]) await take(msg(number));
  await take({ t: "del", thread_id: "town", id: idOf(3), seq: 4, reason: "expired" });
  engine.set({ ...town(), holes: [], tally: { upTo: idOf(3), unread: 2, mentions: 0, arrivals: [] } });
  await take({ t: "read", thread_id: "town", up_to: idOf(1), by: "me" });
  expect(town().unread).toBe(1);
});

test("a fetched message between the preview and a later reply becomes the preview", async () => {
  const { engine, take, town } = await start();
  await take(msg(1));
  await take(msg(3, { root_id: idOf(1) }));
  await takeFetched(engine, "town", [msg(2) as never]);
  expect(town().last?.id).toBe(idOf(2));
});

test("a message that the user has deleted for themselves does not move its thread", () => {
  const thread = threadOf(wireThread("town", CHANNEL), undefined);
  expect(withPreview(thread, { id: idOf(1), at: thread.active + 1, hidden: true } as never).active).toBe(thread.active);
});

test("a marker that moved while the user was not a member is dropped at their return", async () => {
  const { engine, take, town } = await start();
  engine.set({ ...town(), left: true, read: idOf(1) });
  await take({ t: "thread", op: "participant_added", thread_id: "town", seq: 9, at: AT, by: "ann", participant: participant("me") });
  expect(town().read).toBe("");
});

test("a mention in a newly followed reply thread puts the server's count of mentions in doubt", async () => {
  const { engine, town } = await start();
  engine.set({ ...town(), doubts: 0, tally: { upTo: idOf(3), unread: 1, mentions: 1, arrivals: [] } });
  setFollowed(engine, "town", idOf(1), { unread: 1, mentions: 1, read: "", last: idOf(2) });
  expect(town().doubts).toBe(1);
});

test("a poll is forwarded as a text with its options", async () => {
  const { engine, calls, take } = await start();
  await take(msg(1, { poll: { options: [{ text: "yes", votes: 0 }, { text: "no", votes: 0 }] } }));
  const add = vi.spyOn(engine.pending, "add").mockResolvedValue(1);
  await calls.forward({ from: "town", id: idOf(1), to: "town", key: "a" });
  expect(add.mock.calls[0]?.[1]).toBe("text 1\n- yes\n- no");
});

test("the deletion of a message erases its unfinished edit", async () => {
  const { calls, take, town } = await start();
  await take(msg(1));
  await calls.draft({ thread: "town", mode: { kind: "edit", thread: "town", id: idOf(1), text: "text 1!" } });
  await take({ t: "del", thread_id: "town", id: idOf(1), seq: 2, reason: "expired" });
  expect(town().draftModes).toEqual({});
});

test("a text does not overtake the messages that are moved from an encrypted chat", async () => {
  let last = 0;
  const { engine, calls } = await start({ queue: () => Promise.resolve(++last), giveUp: () => Promise.resolve() });
  vi.spyOn(engine.core.outbox, "add").mockReturnValue();
  const send = (thread: string, text: string) => calls.send({ thread, key: text, text, replyTo: null });
  await Promise.all([send("secret", "1"), send("secret", "2")]);
  engine.pending.find("secret", engine.toSend("secret")[0]!.id)!.delay = "nobody";
  await Promise.all([send("secret", "3"), calls.moveWaiting({ from: "secret", to: "town" }), send("town", "4")]);
  expect(["secret", "town"].map((thread) => engine.toSend(thread).map(({ text }) => text))).toEqual([[], ["1", "2", "3", "4"]]);
});

/** Returns a device whose message "1" in `secret` is being sent, with a function that ends the attempt. */
async function sending() {
  const attempts: { resolve: (kept: null) => void; reject: (error: Error) => void }[] = [];
  const giveUp = vi.fn(() => Promise.resolve());
  const { engine, calls } = await start({ queue: () => Promise.resolve(1), giveUp });
  onTestFinished(() => engine.close());
  vi.spyOn(engine.contents, "deliver").mockImplementation(() => new Promise((resolve, reject) => attempts.push({ resolve, reject })));
  await calls.send({ thread: "secret", key: "1", text: "1", replyTo: null });
  await vi.waitFor(() => expect(attempts).toHaveLength(1));
  const prepareSend = vi.spyOn(engine, "prepareSend");
  const moving = calls.moveWaiting({ from: "secret", to: "town" });
  await vi.waitFor(() => expect(prepareSend).toHaveResolved());
  const end = async (code: string | null): Promise<string[][]> => {
    if (code === null) attempts[0]?.resolve(null);
    else attempts[0]?.reject(new MessengerError("not now", { code, retryable: true }));
    await moving;
    return ["secret", "town"].map((thread) => engine.toSend(thread).map(({ text }) => text));
  };
  return { end, giveUp };
}

test.each([
  ["is committed", null, [[], []]],
  ["may be committed", "unreachable", [["1"], []]],
  ["has no recipient", "nobody", [[], ["1"]]],
])("a message that is being sent is moved only if it cannot have arrived: it %s", async (_, code, expected) => {
  const { end, giveUp } = await sending();
  expect(await end(code)).toEqual(expected);
  expect(giveUp).toHaveBeenCalledTimes(code === "nobody" ? 1 : 0);
});
