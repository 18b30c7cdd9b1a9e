import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { CallName, Handlers } from "./calls.js";
import { connect as connectTo, type Failure, type Link, type Running, type Start } from "./link.js";
import type { Change } from "../model.js";

/** Web Locks: one holder at a time, in order. */
function locks(): Pick<LockManager, "request"> {
  let last: Promise<unknown> = Promise.resolve();
  const request = (_name: string, _options: unknown, run: () => Promise<unknown>): Promise<unknown> => {
    const held = last.then(run);
    last = held.catch(() => undefined);
    return held;
  };
  return { request } as Pick<LockManager, "request">;
}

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
