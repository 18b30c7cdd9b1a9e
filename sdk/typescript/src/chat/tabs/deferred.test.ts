import { expect, test, vi } from "vitest";
import { withDeferred } from "./deferred.js";

test("calls wait for the deferred handlers and run in order, and the first handlers do not wait", async () => {
  const sent: string[] = [];
  let finish = (): void => undefined;
  const rest = new Promise<void>((resolve) => (finish = resolve)).then(() => ({ send: (text: string): unknown => sent.push(text) }));
  const handlers = withDeferred({ snapshot: () => "now" }, () => rest);
  const calls = [handlers.send("a"), handlers.send("b")];
  expect(handlers.snapshot()).toBe("now");
  finish();
  await Promise.all(calls);
  expect(sent).toEqual(["a", "b"]);
});

test("a failed load fails its calls, and is repeated by the next call", async () => {
  const load = vi.fn(() => Promise.resolve({ send: () => Promise.resolve("sent") })).mockRejectedValueOnce(new Error("offline"));
  const handlers = withDeferred({}, load);
  await expect(handlers.send()).rejects.toThrow("offline");
  await expect(handlers.send()).resolves.toBe("sent");
  await handlers.send();
  expect(load).toHaveBeenCalledTimes(2);
});
