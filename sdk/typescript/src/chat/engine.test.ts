import { Api, MessengerError, type KeptMessage, type LiveFrame } from "../index.js";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { backupOf } from "./devices/backup.js";
import type { Message } from "./model.js";
import { engineOf, goOnline, inMemory } from "../../test/support/engine.js";
import type { Engine } from "./engine.js";
import { NOTHING } from "../messages/cleartext.js";
import { successorOf } from "../messages/ids.js";
import { loadDetails } from "./threads/details.js";
import { loadFollowed } from "./threads/followed-list.js";
import { managementHandlers } from "./threads/management.js";
import { threadOf } from "./threads/threads.js";

const ME = "me";
const WIRE = {
  id: "t1",
  type: "GROUP",
  title: "Trip",
  description: null,
  participants: [],
  updated_at: "2026-01-01T00:00:00Z",
  last_seq: 3,
  last_msg_id: "m5",
  me: { muted_until: null, archived: false, favourite: false, hidden: false, state: "accepted" },
} as unknown as Parameters<typeof threadOf>[0];

type Asked = (path: string, options?: { body?: unknown }) => Promise<unknown>;

/** What is stored for good, and a cluster that answers as each test says. */
function place({ isPersistent = true, values = inMemory() } = {}): {
  engine: Engine;
  keep: Record<"publish" | "publishIfGone", ReturnType<typeof vi.fn<() => Promise<void>>>>;
  get: ReturnType<typeof vi.fn<Asked>>;
  /** Responds to the requests for the thread list, so that no background request can consume a scripted page. */
  list: ReturnType<typeof vi.fn<() => Promise<unknown>>>;
  post: ReturnType<typeof vi.fn<Asked>>;
} {
  const list = vi.fn<() => Promise<unknown>>(() => Promise.resolve({ threads: [], next_cursor: null }));
  const get = vi.fn<Asked>((path) => (path === "/v1/threads" ? list() : Promise.resolve({ users: [], blocks: [] })));
  const post = vi.fn<Asked>(() => Promise.resolve(null));
  const nothing = (): Promise<null> => Promise.resolve(null);
  const keep = { publish: vi.fn(() => Promise.resolve()), publishIfGone: vi.fn(() => Promise.resolve()) };
  const encryption = {
    ...keep,
    isPersistent,
    latest: () => Promise.resolve([]),
    waiting: () => Promise.resolve([]),
    connected: nothing,
    recover: nothing,
    pinMembers: nothing,
    fetchKeys: () => Promise.resolve({ messages: [], removed: [], recover: false }),
    unverifiedDevices: () => Promise.resolve([]),
    resumeRestore: nothing,
    close: nothing,
    recoveryKey: () => Promise.resolve("key"),
    askingDevices: () => Promise.resolve([]),
    history: () => Promise.resolve([]),
    queue: () => Promise.resolve(1),
    deliver: () => Promise.reject(offline),
    giveUp: nothing,
  };
  const engine = engineOf({ api: { get, post }, encryption, databases: values });
  return { engine, keep, get, list, post };
}

const offline = new MessengerError("No answer", { code: "unreachable", retryable: true });

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

test("keys are published, and conversations listed, by the same connection after failures", async () => {
  const { engine, keep, list } = place();
  keep.publish.mockRejectedValueOnce(offline).mockRejectedValueOnce(offline);
  list.mockRejectedValueOnce(offline).mockResolvedValueOnce({ threads: [WIRE], next_cursor: null });
  goOnline(engine);
  await vi.advanceTimersByTimeAsync(10_000);
  expect(keep.publish).toHaveBeenCalledTimes(3);
  expect([...engine.threads.keys()]).toEqual(["t1"]);
});

test("what was read without a connection is told once there is one, after a restart too", async () => {
  const { engine, post } = place();
  engine.threads.set("t1", threadOf(WIRE, undefined));
  post.mockRejectedValue(offline);
  await engine.reading.read("t1", "m4");
  await vi.advanceTimersByTimeAsync(0);
  const stored = engine.threads.get("t1");
  await engine.close();

  const next = place();
  if (stored !== undefined) next.engine.threads.set("t1", stored);
  goOnline(next.engine);
  await vi.advanceTimersByTimeAsync(0);
  const mark = ["/v1/threads/{thread_id}/read", { path: { thread_id: "t1" }, body: { up_to_msg_id: "m4" } }];
  expect(next.post.mock.calls).toEqual([mark]);
  goOnline(next.engine);
  await vi.advanceTimersByTimeAsync(0);
  expect(next.post.mock.calls).toEqual([mark]);
});

test("a marker stops being due although another device moves it while it is being sent", async () => {
  const { engine, post } = place();
  engine.threads.set("t1", threadOf(WIRE, undefined));
  post.mockImplementationOnce(() => engine.reading.move("t1", "m5"));
  await engine.reading.read("t1", "m4");
  await vi.advanceTimersByTimeAsync(0);
  expect(engine.thread("t1")).toMatchObject({ read: "m5", isReadUntold: false });
});

test("a list shows what waits to be sent, until something newer is there or it was given up", async () => {
  const { engine } = place();
  const last = (): string | undefined => engine.snapshot().threads[0]?.last?.text;
  const came = (text: string): void => engine.set({ ...engine.thread("t1"), last: { ...(engine.pending.of("t1")[0] as Message), id: "m6", at: Date.now(), text, outgoing: null } });
  engine.set(threadOf(WIRE, undefined));
  await engine.pending.add("t1", "on my way", null);
  expect(last()).toBe("on my way");
  expect(engine.snapshot().threads[0]?.active).toBe(Date.now());
  came("at the same time");
  expect(last()).toBe("on my way");
  vi.advanceTimersByTime(1);
  came("where are you?");
  expect(last()).toBe("where are you?");
  engine.set({ ...engine.thread("t1"), last: null });
  expect(last()).toBe("on my way");
  await engine.pending.discard("t1", engine.pending.of("t1")[0]?.id ?? "");
  expect(last()).toBeUndefined();
});

test("keys that only memory has are published with each start, and once in it", async () => {
  const values = inMemory();
  // The first persistent store after one in memory must replace the published keys too.
  for (const [isPersistent, expected] of [[false, [1, 1]], [false, [1, 1]], [true, [1, 1]], [true, [0, 2]]] as const) {
    const { engine, keep } = place({ isPersistent, values });
    goOnline(engine);
    await vi.advanceTimersByTimeAsync(0);
    goOnline(engine);
    await vi.advanceTimersByTimeAsync(0);
    expect([keep.publish.mock.calls.length, keep.publishIfGone.mock.calls.length]).toEqual(expected);
  }
});

test("a reconnect checks the keys and the link requests only if their revisions have changed", async () => {
  const { engine, keep } = place();
  const askingDevices = vi.fn(() => Promise.resolve([]));
  Object.assign(engine.encryption!, { askingDevices, take: () => Promise.resolve({ messages: [], removed: [], recover: false }) });
  // The engine imports this module on demand.
  (await import("./devices/backup.js")).backupOf(engine);
  const requestsOfWake = async (account: string, private_data: string): Promise<number[]> => {
    for (const mock of [keep.publishIfGone, askingDevices]) mock.mockClear();
    goOnline(engine);
    await vi.advanceTimersByTimeAsync(0);
    await engine.take({ t: "caught_up", frame_seq: 2, revisions: { resume_id: "1", collections: "0", account, private_data } });
    await vi.advanceTimersByTimeAsync(0);
    return [keep.publishIfGone.mock.calls.length, askingDevices.mock.calls.length];
  };
  // The first connection publishes the keys before it knows the revisions.
  await requestsOfWake("0", "0");
  expect(await requestsOfWake("0", "0")).toEqual([1, 1]);
  expect(await requestsOfWake("0", "0")).toEqual([0, 0]);
  expect(await requestsOfWake("0", "1")).toEqual([0, 1]);
  expect(await requestsOfWake("1", "1")).toEqual([1, 1]);
});

test("a warning of changed keys is there until it is dismissed, whatever restarts", async () => {
  const values = inMemory();
  const shown = async (): Promise<[Engine, string[]]> => {
    const { engine } = place({ values });
    await engine.load({ threads: [], people: [] });
    return [engine, engine.snapshot().keyNews.map((news) => `${news.user} ${news.kind}`)];
  };
  const [first] = await shown();
  first.heard({ type: "new_keys", userId: "ann", deviceId: "a" });
  first.heard({ type: "new_device", userId: "bob", deviceId: "b" });
  first.heard({ type: "gone", userId: "bob", deviceId: "c" });
  await first.close();
  const [second, warnings] = await shown();
  expect(warnings).toEqual(["ann new_keys", "bob new_device"]);
  await second.keys?.dismiss("ann");
  expect((await shown())[1]).toEqual(["bob new_device"]);
});

test.each(["not_a_member", "not_found"] as const)("what comes of a conversation that is over is passed by: %s", async (code) => {
  const { engine, get } = place();
  const message = { t: "msg", thread_id: "t9", id: "m1", expires_at: null } as LiveFrame;
  const gap = { t: "gap", thread_id: "t9", after_seq: 1, before_id: "m1" } as LiveFrame;
  get.mockRejectedValue(new MessengerError("No", { code, status: 403 }));
  await engine.take(message);
  await engine.take(gap);
  expect(engine.threads.size).toBe(0);
  get.mockRejectedValue(offline);
  await expect(engine.take(message)).rejects.toBe(offline);
  await expect(engine.take(gap)).rejects.toBe(offline);
});

test("a displayed message that cannot be decrypted is not unread, and is unread again when it is recovered", async () => {
  const { engine, list, post } = place();
  const kept = (id: string, kind: string): KeptMessage => ({ id, kind, threadId: "t1", senderId: "ann", text: "", reactions: [] }) as unknown as KeptMessage;
  const unread = (): number => engine.thread("t1").unread;
  const listed = async (unread_count: number, last_msg_id = "m5"): Promise<void> => {
    list.mockResolvedValueOnce({ threads: [{ ...WIRE, last_msg_id, last_read_msg_id: null, unread_count }], next_cursor: null });
    await engine.lists.list();
  };
  Object.assign(engine.encryption!, { history: () => Promise.resolve([kept("m4", "unreadable"), kept("m5", "encrypted")]) });
  await listed(2);
  await engine.reading.read("t1", "", "m5");
  expect(unread()).toBe(0);
  expect(post).not.toHaveBeenCalled();
  await listed(2);
  expect(unread()).toBe(0);
  await listed(3, "m6");
  expect(unread()).toBe(1);

  Object.assign(engine.encryption!, { readUpTo: () => Promise.resolve("m5") });
  await engine.took({ messages: [kept("m4", "encrypted")], removed: [], recover: false });
  expect(unread()).toBe(3);
});

test("a message whose decryption is deferred is counted by its frame", async () => {
  const { engine } = place();
  engine.set(threadOf(WIRE, undefined));
  const messages = [{ id: "m6", threadId: "t1", waits: true } as KeptMessage];
  Object.assign(engine.encryption!, { take: () => Promise.resolve({ messages, removed: [], recover: false }) });
  await engine.take({ t: "msg", id: "m6", thread_id: "t1", sender_id: "ann", expires_at: null } as LiveFrame);
  expect(engine.thread("t1").unread).toBe(1);
});

test("linking a contact's device removes the warning about that device only", () => {
  const { engine } = place();
  const warned = (): string[] => engine.snapshot().keyNews.map(({ device }) => device);
  for (const deviceId of ["a", "b"]) engine.heard({ type: "new_device", userId: "ann", deviceId });
  engine.heard({ type: "device_signed", userId: "ann", deviceId: "b" });
  expect(warned()).toEqual(["a"]);
  engine.heard({ type: "device_signed", userId: "ann", deviceId: "a" });
  expect(warned()).toEqual([]);
});

test("an unverified own device is listed until a check succeeds without it, also after a restart", async () => {
  const values = inMemory();
  const { engine, get } = place({ values });
  const news = { type: "not_believed", userId: ME, deviceId: "x", reason: "signature" } as const;
  // Each check reports the same news again.
  const unverifiedDevices = vi.fn(async () => {
    await new Promise((resolve) => setTimeout(resolve, 1));
    engine.heard(news);
    return ["tablet"];
  });
  Object.assign(engine.encryption!, { unverifiedDevices });
  get.mockRejectedValue(offline);
  engine.heard({ type: "new_device", userId: ME, deviceId: "tablet" });
  await vi.advanceTimersByTimeAsync(1000);
  expect(unverifiedDevices).toHaveBeenCalledTimes(2);
  expect(engine.snapshot()).toMatchObject({ unverified: [{ device: "tablet" }], keyNews: [] });

  const { engine: next } = place({ values });
  Object.assign(next.encryption!, { unverifiedDevices: vi.fn().mockRejectedValueOnce(offline).mockResolvedValue([]) });
  await next.load({ threads: [], people: [] });
  goOnline(next);
  await vi.advanceTimersByTimeAsync(0);
  expect(next.snapshot().unverified).toHaveLength(1);
  await vi.advanceTimersByTimeAsync(1000);
  expect(next.snapshot().unverified).toEqual([]);
});

test("a link is confirmed only for the code that the user saw", async () => {
  const { engine } = place();
  const confirmLink = vi.fn(() => Promise.resolve());
  Object.assign(engine.encryption!, { confirmLink, asked: () => Promise.resolve({ state: "code", code: "2222 2222", answered: true }) });
  await backupOf(engine).asked();
  await backupOf(engine).confirm("1111 1111", true);
  expect(confirmLink).not.toHaveBeenCalled();
  await backupOf(engine).confirm("2222 2222", true);
  expect(confirmLink.mock.calls).toEqual([[true]]);
});

/** An engine that knows a thread of this user and Ann, and ways in which a server can change that thread. */
function threadWithAnn(type: "GROUP" | "1_TO_1"): {
  engine: Engine;
  list(seq: number, users: string[], type?: string): void;
  frame(seq: number, op: "added" | "removed", user: string, at?: number): Promise<void>;
  notes(): string[];
} {
  const { engine } = place();
  const participant = (user_id: string): object => ({ user_id, role: "member", joined_at: "2026-01-01T00:00:00Z" });
  const list = (last_seq: number, users: string[], listed: string = type): void =>
    engine.set(threadOf({ ...WIRE, type: listed, last_seq, participants: [ME, ...users].map(participant) } as typeof WIRE, engine.threads.get("t1")));
  list(3, ["ann"]);
  return {
    engine,
    list,
    frame: (seq, op, user, at = Date.now()) =>
      engine.take({ t: "thread", thread_id: "t1", seq, op: `participant_${op}`, by: "ann", at: new Date(at).toISOString(), ...(op === "added" ? { participant: participant(user) } : { user_id: user }) } as LiveFrame),
    notes: () => engine.thread("t1").notes.map(({ by, kind, who }) => `${by || "?"} ${kind} ${who}`),
  };
}

test.each(["frame list news", "frame news list", "list frame news", "list news frame", "news frame list", "news list frame"])("a new member leaves one note: %s", async (order) => {
  const { engine, list, frame, notes } = threadWithAnn("GROUP");
  for (const [index, source] of order.split(" ").entries()) {
    if (source === "frame") await frame(4, "added", "eve");
    else if (source === "list") list(4, ["ann", "eve"]);
    else engine.heard({ type: "recipient_added", userId: "eve", threadId: "t1" });
    expect(notes()).toEqual([order.split(" ").indexOf("frame") <= index ? "ann added eve" : "? added eve"]);
  }
});

test("a later frame does not erase an unannounced membership, and an outdated list changes nothing", async () => {
  const { engine, list, frame, notes } = threadWithAnn("GROUP");
  engine.heard({ type: "recipient_added", userId: "eve", threadId: "t1" });
  engine.heard({ type: "recipient_removed", userId: "eve", threadId: "t1" });
  await frame(4, "added", "eve");
  list(3, ["ann"]);
  expect(notes()).toEqual(["? added eve", "? removed eve", "ann added eve"]);
});

test("a frame cannot hide a new member by its time or by a repeated number", async () => {
  const { engine, list, frame, notes } = threadWithAnn("GROUP");
  engine.set({ ...engine.thread("t1"), last: { at: 5000 } as Message });
  await frame(4, "added", "eve", 1);
  expect(engine.thread("t1").notes[0]?.at).toBe(5000);
  list(3, ["ann", "eve"]);
  await frame(4, "added", "mallory");
  expect(await engine.recipients("t1")).toEqual([ME, "ann", "eve"]);
  list(4, ["ann", "eve", "mallory"]);
  expect(notes()).toEqual(["ann added eve", "? added mallory"]);
});

test("a direct conversation keeps its two users, and pins them before the first send", async () => {
  const { engine, list, frame } = threadWithAnn("1_TO_1");
  const calls: unknown[][] = [];
  const record = (...args: unknown[]): Promise<null> => (calls.push(args), Promise.resolve(null));
  Object.assign(engine.encryption!, { pinMembers: record, deliver: record });
  list(4, ["eve"]);
  list(5, ["ann", "eve"], "GROUP");
  await frame(6, "added", "eve");
  expect(engine.thread("t1")).toMatchObject({ group: false, members: [{ id: ME }, { id: "ann" }] });
  await engine.pending.add("t1", "hello", null);
  await vi.advanceTimersByTimeAsync(0);
  expect(calls).toEqual([["t1", [ME, "ann"], true], [1, [ME, "ann"]]]);
});

test("group keys are fetched before a resend is requested, and the messages that they unlock are shown", async () => {
  const { engine } = threadWithAnn("GROUP");
  const message = { id: "m6", kind: "encrypted", threadId: "t1", senderId: "ann", text: "unlocked", reactions: [] };
  const shown: unknown[] = [];
  Object.assign(engine.encryption!, {
    fetchKeys: () => Promise.resolve({ messages: [message], removed: [], recover: true }),
    recover: () => (shown.push(engine.thread("t1").last?.text), Promise.resolve(null)),
  });
  engine.core.upkeep?.recover();
  await vi.advanceTimersByTimeAsync(0);
  expect(shown).toEqual(["unlocked"]);
});

const memberIds = (engine: Engine): string[] => engine.thread("t1").members.map(({ id }) => id);

test("no number of late responses or repeated frames undoes a removal", async () => {
  const { engine, list, frame } = threadWithAnn("GROUP");
  await frame(4, "added", "eve");
  await frame(5, "removed", "eve");
  list(3, ["ann"]);
  list(4, ["ann", "eve"]);
  await frame(4, "added", "eve");
  expect(memberIds(engine)).toEqual([ME, "ann"]);
});

test("a late response does not undo a removal or a departure whose frame has not arrived", async () => {
  const { engine, list, notes } = threadWithAnn("GROUP");
  Object.assign(engine.api, { delete: () => Promise.resolve() });
  await managementHandlers(engine).removeMember({ thread: "t1", user: "ann" });
  list(3, ["ann"]);
  expect([memberIds(engine), notes()]).toEqual([[ME], ["? removed ann"]]);
  await managementHandlers(engine).leave({ thread: "t1" });
  list(4, []);
  expect(engine.thread("t1").left).toBe(true);
});

test("the late response to a removal does not remove a member who was added again", async () => {
  const { engine, frame } = threadWithAnn("GROUP");
  const participant = { user_id: "ann", role: "member", joined_at: "2026-02-01T00:00:00Z" };
  const removeAndAdd = async (): Promise<void> => {
    await frame(4, "removed", "ann");
    const at = participant.joined_at;
    await engine.take({ t: "thread", thread_id: "t1", seq: 5, op: "participant_added", by: ME, at, participant } as LiveFrame);
  };
  Object.assign(engine.api, { delete: removeAndAdd });
  await managementHandlers(engine).removeMember({ thread: "t1", user: "ann" });
  expect(memberIds(engine)).toEqual([ME, "ann"]);
});

test("a late first list does not undo the removal of this user", async () => {
  const { engine, list, frame } = threadWithAnn("GROUP");
  engine.threads.clear();
  Object.assign(engine.api, { get: () => Promise.reject(new MessengerError("Not a member", { code: "not_a_member" })) });
  await frame(4, "removed", ME);
  list(3, ["ann"]);
  expect([engine.thread("t1").left, memberIds(engine)]).toEqual([true, ["ann"]]);
});

test("a closed engine does not retry a request, because its successor would not receive the change", async () => {
  const fetch = vi.fn(() => Promise.reject(new TypeError("offline")));
  vi.stubGlobal("fetch", fetch);
  onTestFinished(() => void vi.unstubAllGlobals());
  const engine = engineOf({ api: new Api({ servers: "http://127.0.0.1" }) });
  const changing = engine.api.patch("/v1/threads/{thread_id}/me", { path: { thread_id: "t1" }, body: { favourite: true } }).catch((error: unknown) => error);
  await vi.advanceTimersByTimeAsync(0);
  await engine.close();
  await vi.advanceTimersByTimeAsync(20_000);
  expect(fetch).toHaveBeenCalledOnce();
  expect(await changing).toMatchObject({ code: "aborted" });
});

test("an edit that a page has fetched before its frame is displayed", async () => {
  const { engine } = threadWithAnn("GROUP");
  const edited = { id: "m4", kind: "encrypted", threadId: "t1", senderId: "ann", text: "edited", reactions: [] };
  Object.assign(engine.encryption!, { take: () => Promise.resolve(NOTHING), history: () => Promise.resolve([edited]) });
  await engine.take({ t: "edit", thread_id: "t1", id: "m4", seq: 4, ciphertext: "AA==" } as LiveFrame);
  expect(engine.thread("t1").last?.text).toBe("edited");
});

test("the members are returned although the server no longer has the receipts of the last own message", async () => {
  const { engine } = threadWithAnn("GROUP");
  const own = { id: "m4", kind: "encrypted", threadId: "t1", senderId: ME, text: "", reactions: [] };
  Object.assign(engine.encryption!, { history: () => Promise.resolve([own]) });
  engine.set({ ...engine.thread("t1"), hasLoadedPins: true });
  vi.mocked(engine.api.get).mockRejectedValue(new MessengerError("Not found", { code: "not_found" }));
  expect(await loadDetails(engine, "t1")).toHaveLength(2);
});

test("a root without replies stays followed although the server's list omits it", async () => {
  const { engine } = threadWithAnn("GROUP");
  await engine.take({ t: "reply_thread", thread_id: "t1", root_id: "m4", following: true, last_reply_id: null, unread_count: 0, unread_mentions: 0 } as LiveFrame);
  vi.mocked(engine.api.get).mockResolvedValue({ reply_threads: [], has_more: false } as never);
  await loadFollowed(engine);
  expect(Object.keys(engine.thread("t1").followed ?? {})).toEqual(["m4"]);
});

test("a return to a channel leaves a hole, even if the device listed the channel only afterward", async () => {
  const { engine, get } = place();
  const wire = { ...WIRE, type: "CHANNEL", encryption: "server", channel: { visibility: "public" } } as typeof WIRE;
  engine.set({ ...threadOf(wire, undefined), holes: [] });
  get.mockResolvedValue(wire);
  await engine.take({ t: "thread", op: "participant_added", thread_id: "t1", seq: 3, by: ME, participant: { user_id: ME } } as LiveFrame);
  expect(engine.thread("t1").holes).toEqual([{ after: "", before: successorOf("m5") }]);
});

test("the late frame of a message that hiding has deleted does not bring the thread back", async () => {
  const { engine } = threadWithAnn("1_TO_1");
  Object.assign(engine.encryption!, { take: () => Promise.resolve(NOTHING) });
  engine.set({ ...engine.thread("t1"), hidden: true, cleared: 4, erasedSeq: 4 });
  await engine.take({ t: "msg", thread_id: "t1", id: "m6", seq: 4, sender_id: "ann", expires_at: null, ciphertext: "AA==" } as LiveFrame);
  expect(engine.thread("t1")).toMatchObject({ hidden: true, unread: 0 });
});
