import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { watchThread } from "./watching.js";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function connected() {
  const send = vi.fn();
  return { live: { watching: { send } }, send };
}

test("threads that are watched together are sent in one frame, and a repeated one sends none", () => {
  const { live, send } = connected();
  for (const thread of ["a", "b"]) watchThread(live, thread);
  vi.runAllTimers();
  watchThread(live, "a");
  vi.runAllTimers();
  expect(send.mock.calls).toEqual([[{ t: "watch", thread_ids: ["a", "b"] }]]);
});

test("beyond 100 threads, the least recently watched one is dropped", () => {
  const { live, send } = connected();
  const threads = Array.from({ length: 100 }, (_, index) => String(index));
  for (const thread of [...threads, "0", "new"]) watchThread(live, thread);
  vi.runAllTimers();
  expect(send.mock.calls).toEqual([[{ t: "watch", thread_ids: [...threads.slice(2), "0", "new"] }]]);
});

test("a new connection starts without watched threads", () => {
  const [first, second] = [connected(), connected()];
  watchThread(first.live, "a");
  watchThread(second.live, "b");
  vi.runAllTimers();
  expect(second.send.mock.calls).toEqual([[{ t: "watch", thread_ids: ["b"] }]]);
});

test("an open conversation stays watched while a long list is displayed", () => {
  const { live, send } = connected();
  const rows = Array.from({ length: 150 }, (_, index) => String(index));
  watchThread(live, "open", true);
  for (const thread of ["open", ...rows]) watchThread(live, thread);
  vi.runAllTimers();
  expect(send.mock.calls).toEqual([[{ t: "watch", thread_ids: ["open", ...rows.slice(-99)] }]]);
});

test("only the 20 most recently opened conversations take precedence over the list", () => {
  const { live, send } = connected();
  const named = (prefix: string): string[] => Array.from({ length: 100 }, (_, index) => prefix + String(index));
  for (const thread of named("opened ")) watchThread(live, thread, true);
  for (const thread of named("row ")) watchThread(live, thread);
  vi.runAllTimers();
  expect(send.mock.calls).toEqual([[{ t: "watch", thread_ids: [...named("opened ").slice(-20), ...named("row ").slice(-80)] }]]);
});
