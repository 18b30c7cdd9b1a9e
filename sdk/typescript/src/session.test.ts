import { afterEach, expect, test, vi } from "vitest";
import { locks } from "../test/support/locks.js";
import { Session } from "./session.js";
import { memoryStorage } from "./storage/memory.js";

const signedIn = (generation: number) => ({
  user: { user_id: "ann", username: "ann" },
  device_id: "phone",
  access_token: `access ${String(generation)}`,
  refresh_token: `refresh ${String(generation)}`,
  expires_in: 3600,
});

afterEach(() => {
  vi.unstubAllGlobals();
  vi.restoreAllMocks();
  vi.useRealTimers();
});

test("a tab takes over the refresh of a suspended one, which then keeps the newer tokens", async () => {
  const requests: ((generation: number) => void)[] = [];
  const fetch = () =>
    new Promise((resolve) =>
      requests.push((generation) => {
        resolve(Response.json(signedIn(generation)));
      }),
    );
  vi.stubGlobal("fetch", fetch);
  vi.stubGlobal("navigator", { locks: locks() });
  const patience = new AbortController();
  vi.spyOn(AbortSignal, "timeout").mockReturnValue(patience.signal);
  const options = { servers: "http://127.0.0.1:1", storage: memoryStorage(), attempt: 60_000, deadline: 60_000 };
  const first = await Session.adopt(options, signedIn(0) as never);
  const second = await Session.resume(options);
  const suspended = first.token("access 0");
  await vi.waitUntil(() => requests[0]);
  const waiting = second?.token("access 0");
  patience.abort();
  (await vi.waitUntil(() => requests[1]))(2);
  expect(await waiting).toBe("access 2");
  requests[0]?.(1);
  expect(await suspended).toBe("access 2");
  expect(await options.storage.get("session")).toContain("refresh 2");
});

test("a tab that wakes up after the deadline does not send its refresh token again", async () => {
  vi.useFakeTimers();
  const fetch = vi.fn(() => Promise.reject(new TypeError("offline")));
  vi.stubGlobal("fetch", fetch);
  const session = await Session.adopt({ servers: "http://127.0.0.1:1", storage: memoryStorage() }, signedIn(0) as never);
  const failure = session.token("access 0").catch((error: unknown) => error);
  await vi.advanceTimersByTimeAsync(0);
  vi.setSystemTime(Date.now() + 60_000);
  await vi.runAllTimersAsync();
  expect(await failure).toMatchObject({ code: "unreachable" });
  expect(fetch).toHaveBeenCalledTimes(1);
});
