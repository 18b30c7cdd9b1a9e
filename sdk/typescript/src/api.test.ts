import { afterEach, expect, test, vi } from "vitest";
import { Api } from "./api.js";

afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

test.each([
  ["a network error", () => Promise.reject(new TypeError("offline")), 2],
  ["a rate limit", () => Promise.resolve(Response.json({ code: "rate_limited" }, { status: 429 })), 1],
])("waking the retries after %s", async (_, fail, attempts) => {
  vi.useFakeTimers();
  const fetch = vi.fn(() => Promise.resolve(Response.json({}))).mockImplementationOnce(fail);
  vi.stubGlobal("fetch", fetch);
  const api = new Api({ servers: "http://127.0.0.1:1", pause: { first: 3_000, ceiling: 3_000 } });
  const request = api.get("/v1/auth/providers");
  await vi.advanceTimersByTimeAsync(100);
  api.retries.wake();
  await vi.advanceTimersByTimeAsync(100);
  expect(fetch).toHaveBeenCalledTimes(attempts);
  await vi.advanceTimersByTimeAsync(3_000);
  await expect(request).resolves.toEqual({});
});
