import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { locks } from "../../../test/support/locks.js";
import { CallError, type Args, type CallName, type Handlers } from "./calls.js";
import { journalOf } from "./journal.js";
import { connect as connectTo, type Failure, type Link, type Running, type Start } from "./link.js";
import type { Change } from "../model.js";

/** An engine that does as `answer` says, and notes what it is asked. */
function engineOf(asked: string[], answer: () => Promise<unknown>): Running {
  const handlers = new Proxy({}, { get: (_, name: CallName) => () => (asked.push(name), answer()) }) as Handlers;
  return { handlers, stop: () => Promise.resolve() };
}

const ignore = (): void => undefined;
const startFailure: { value: Failure | null } = { value: null };
const connect = (sharedAs: string, start: Start, onChanges: (changes: Change[]) => void, onStart: () => void): Link =>
  connectTo({ sharedAs, start }, { onChanges, onStart, onFailure: (failure) => (startFailure.value = failure) });
let links: Link[] = [];
beforeEach(() => vi.stubGlobal("navigator", { locks: locks() }));
afterEach(async () => {
  await Promise.all(links.map((link) => link.close()));
  links = [];
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

test("where no engine starts, calls are refused until one does", async () => {
  let isFull = true;
  const start = (): Promise<Running> => (isFull ? Promise.reject(new Error("the disk is full")) : Promise.resolve(engineOf([], () => Promise.resolve(null))));
  const link = connect("failing", start, ignore, ignore);
  links.push(link);
  const refusal = { code: "not_started", message: "the disk is full" };
  await expect(link.call("sendAgain", { user: "ann" })).rejects.toMatchObject(refusal);
  await expect(link.call("sendAgain", { user: "ann" })).rejects.toMatchObject(refusal);
  expect(startFailure.value?.error).toMatchObject(refusal);

  isFull = false;
  startFailure.value?.retry();
  expect(startFailure.value).toBeNull();
  expect(await link.call("sendAgain", { user: "ann" })).toBeNull();
});

test("the next engine is asked again, but not for what must not happen twice", async () => {
  const [first, second]: [string[], string[]] = [[], []];
  const begun = vi.fn();
  const leader = connect("closing", () => Promise.resolve(engineOf(first, () => new Promise(ignore))), ignore, begun);
  await vi.waitFor(() => expect(begun).toHaveBeenCalled());
  const greeted = vi.fn();
  const follower = connect("closing", () => Promise.resolve(engineOf(second, () => Promise.resolve(null))), ignore, greeted);
  links.push(follower);
  await vi.waitFor(() => expect(greeted).toHaveBeenCalled());

  const change = follower.call("leave", { thread: "t" });
  const blocks = follower.call("blocks", {});
  const refused = expect(change).rejects.toMatchObject({ code: "interrupted" });
  await vi.waitFor(() => expect(first).toEqual(["leave", "blocks"]));
  await leader.close();
  await refused;
  expect(await blocks).toBeNull();
  expect(second).toEqual(["blocks"]);
});

test("other tabs receive a sign-out that makes the leading tab close its link", async () => {
  const start = vi.fn<Start>(() => Promise.resolve(engineOf([], () => Promise.resolve(null))));
  const leader = connect("signing out", start, () => void leader.close(), ignore);
  const [greeted, received] = [vi.fn(), vi.fn()];
  links.push(connect("signing out", () => Promise.reject(new Error("not signed in")), received, greeted));
  await vi.waitFor(() => expect(greeted).toHaveBeenCalled());

  start.mock.calls[0]?.[0]([{ t: "signed_out", reason: "device_revoked" }]);
  await vi.waitFor(() => expect(received).toHaveBeenCalledWith([{ t: "signed_out", reason: "device_revoked" }]));
});

test("a link that is closed while its engine starts stops the engine and releases the lock", async () => {
  const engine = { ...engineOf([], () => Promise.resolve(null)), stop: vi.fn(() => Promise.resolve()) };
  const first: Link = connect("early", () => first.close().then(() => engine), ignore, ignore);
  await expect(first.call("blocks", {})).rejects.toMatchObject({ code: "closed" });
  const second = connect("early", () => Promise.resolve(engineOf([], () => Promise.resolve(["ann"]))), ignore, ignore);
  links.push(second);
  expect(await second.call("blocks", {})).toEqual(["ann"]);
  expect(engine.stop).toHaveBeenCalledOnce();
});

test("a tab takes over from one that does not respond, which then executes none of its backlog", async () => {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  const channels: BroadcastChannel[] = [];
  vi.stubGlobal("BroadcastChannel", class extends BroadcastChannel {
    constructor(name: string) {
      super(name);
      channels.push(this);
    }
  });
  const [first, second]: [string[], string[]] = [[], []];
  const engine = { ...engineOf(first, () => new Promise(ignore)), stop: vi.fn(() => Promise.resolve()) };
  const start = vi.fn<Start>(() => Promise.resolve(engine));
  const sleeper = connect("suspended", start, ignore, ignore);
  const interrupted = sleeper.call("blocks", {});
  await vi.waitFor(() => expect(first).toEqual(["blocks"]));
  const channel = channels[0] as BroadcastChannel;
  const [receive, backlog] = [channel.onmessage, [] as MessageEvent<{ t: string }>[]];
  channel.onmessage = (event) => backlog.push(event as never);
  const notify = (navigator.locks as unknown as ReturnType<typeof locks>).stall();

  const visible = connect("suspended", () => Promise.resolve(engineOf(second, () => Promise.resolve(null))), ignore, ignore);
  links.push(visible, sleeper);
  const leaving = visible.call("leave", { thread: "t" });
  vi.advanceTimersByTime(4_000);
  expect(await leaving).toBeNull();

  await vi.waitFor(() => expect(backlog.map(({ data }) => data.t)).toContain("call"));
  channel.onmessage = receive;
  for (const event of backlog) receive?.call(channel, event);
  await new Promise((resolve) => setImmediate(resolve));
  notify();
  expect(await interrupted).toBeNull();
  expect([first, second, start.mock.calls[0]?.[1]?.aborted]).toEqual([["blocks"], ["leave", "blocks"], true]);
  expect(engine.stop).toHaveBeenCalledOnce();
});

function stubLocalStorage(): Record<string, string> {
  const storage = Object.create({
    getItem: (key: string) => storage[key],
    setItem: (key: string, value: string) => (storage[key] = value),
    removeItem: (key: string) => delete storage[key],
  }) as Record<string, string>;
  vi.stubGlobal("localStorage", storage);
  return storage;
}

test("the next engine receives the text of a page that was closed before it got a response", async () => {
  const storage = stubLocalStorage();
  const page = connect("reloaded", () => Promise.resolve(engineOf([], () => new Promise(ignore))), ignore, ignore);
  void page.call("send", { thread: "t", key: "k", text: "one", replyTo: null }).catch(ignore);
  void page.call("leave", { thread: "t" }).catch(ignore);
  void page.call("draft", { thread: "t", text: "two" }).catch(ignore);
  const left = { ...storage };
  await page.close();
  Object.assign(storage, left);

  const asked: string[] = [];
  links.push(connect("reloaded", () => Promise.resolve(engineOf(asked, () => Promise.resolve(null))), ignore, ignore));
  await vi.waitFor(() => expect([asked, Object.keys(storage)]).toEqual([["send", "draft"], []]));
});

/** Starts an engine on the journal `replayed`. It has the thread `t`, and rejects every `send` with `code` if that is given. */
function replayWith(code?: string) {
  const thread = { id: "t", draft: "", replyDrafts: {} as Record<string, string> };
  const send = vi.fn(() => (code ? Promise.reject(new CallError(code, "rejected")) : Promise.resolve(null)));
  const draft = ({ root, text = "" }: Args<"draft">): null => (root ? (thread.replyDrafts[root] = text) : (thread.draft = text), null);
  const handlers = { send, draft, snapshot: () => ({ threads: [thread] }) } as unknown as Handlers;
  const link = connect("replayed", () => Promise.resolve({ handlers, stop: () => Promise.resolve() }), ignore, ignore);
  links.push(link);
  return { link, thread, send };
}

test("a replayed message waits for an engine that has the keys, and then leaves the draft unchanged", async () => {
  stubLocalStorage();
  const journal = journalOf("replayed");
  const message = { thread: "t", key: "k", text: "one", replyTo: null };
  journal.add("1", "send", message);
  journal.add("2", "draft", { thread: "t", text: "" });
  const first = replayWith("keys_damaged");
  await vi.waitFor(() => expect(journal.entries()).toEqual([["1", "send", { ...message, keepDraft: true }]]));
  expect(first.thread.draft).toBe("");
  await first.link.close();

  const { send } = replayWith();
  await vi.waitFor(() => expect(journal.entries()).toEqual([]));
  expect(send.mock.calls).toEqual([[{ ...message, keepDraft: true }]]);
});

test("the text of a rejected replay is appended to the draft that the replay leaves", async () => {
  stubLocalStorage();
  const journal = journalOf("replayed");
  journal.add("1", "send", { thread: "t", key: "a", text: "one" });
  journal.add("2", "send", { thread: "t", key: "b", text: "reply", extras: { rootId: "r" } });
  journal.add("3", "send", { thread: "t", key: "c", text: "two" });
  journal.add("4", "send", { thread: "t", key: "d", text: "someone" });
  journal.add("5", "draft", { thread: "t", text: "someone" });
  const { thread } = replayWith("suspended");
  await vi.waitFor(() => expect(thread).toMatchObject({ draft: "someone\none\ntwo", replyDrafts: { r: "reply" } }));
  await vi.waitFor(() => expect(journal.entries()).toEqual([]));
});
