import { signal } from "@preact/signals-core";
import { Servers } from "messenger-sdk";
import { expect, onTestFinished, test, vi } from "vitest";
import { logProblems } from "./problems.js";

test("the console names a rejected origin and a rejected token", async () => {
  const warn = vi.spyOn(console, "warn").mockReturnValue();
  vi.stubGlobal("location", { origin: "http://localhost:3000" });
  vi.stubGlobal("fetch", (url: URL) => (url.pathname === "/livez" ? Promise.reject(new TypeError("CORS")) : Promise.resolve({})));
  onTestFinished(() => void vi.unstubAllGlobals().restoreAllMocks());
  const chat = { signedOut: signal(""), connection: signal("offline"), api: { servers: new Servers("http://127.0.0.1") } };
  onTestFinished(logProblems(chat as never));
  await vi.waitFor(
    () => expect(warn.mock.calls).toEqual([[expect.stringContaining("does not allow the origin http://localhost:3000")]]),
    15_000,
  );
  chat.signedOut.value = "bad signature";
  expect(warn).toHaveBeenLastCalledWith("Messenger: the session ended: bad signature");
});
