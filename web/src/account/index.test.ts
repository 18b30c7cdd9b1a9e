import "fake-indexeddb/auto";
import type * as Sdk from "messenger-sdk";
import { memoryStorage } from "messenger-sdk";
import { expect, test, vi } from "vitest";
import type { Change } from "messenger-sdk/chat";

const opened = vi.hoisted(() => ({ storage: undefined as Sdk.Storage | undefined }));
vi.mock("messenger-sdk", async (original) => ({ ...(await original<typeof Sdk>()), indexedDbStorage: () => opened.storage }));
vi.mock("messenger-sdk/encryption", () => ({}));
vi.stubGlobal("document", { querySelector: () => null });
vi.stubGlobal("location", { origin: "http://127.0.0.1" });

/** What pages hear when an account is opened that can't be. */
async function changesWith(storage: Sdk.Storage): Promise<Change[]> {
  opened.storage = storage;
  const { startAccount } = await import("./index");
  const changes: Change[] = [];
  await expect(startAccount("a", (news) => changes.push(...news))).rejects.toThrow();
  return changes;
}

test("an account whose session is over is signed out", async () => {
  expect(await changesWith(memoryStorage())).toEqual([{ t: "signed_out", reason: "token_expired" }]);
});

test("an account whose session can't be read stays", async () => {
  const broken = { ...memoryStorage(), get: () => Promise.reject(new DOMException("the disk can't be read", "UnknownError")) };
  expect(await changesWith(broken)).toEqual([]);
});

test("the browser is asked to keep what belongs to somebody signed in", async () => {
  const persist = vi.fn(() => Promise.resolve(true));
  vi.stubGlobal("navigator", { storage: { persist } });
  const storage = memoryStorage();
  await changesWith(storage);
  expect(persist).not.toHaveBeenCalled();
  await storage.set("token", "a.token.of-somebody");
  // There is no encryption here, so it gets no further.
  await changesWith(storage);
  expect(persist).toHaveBeenCalledOnce();
});
