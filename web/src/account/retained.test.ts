// The messages that a browser keeps from the end of a session until the next sign-in.

import "fake-indexeddb/auto";
import { ReadableCache } from "#sdk/chat/storage/readable-cache";
import { Database, deleteDatabases, type StoredThread } from "#sdk/chat/storage/database";
import type { Api, KeptMessage } from "messenger-sdk";
import { expect, test, vi } from "vitest";
import { databases } from "./databases";
import { prepare, resume, retain } from "./retained";

vi.mock("messenger-sdk/encryption", () => ({ lockEncryption: () => Promise.resolve(true), unlockEncryption: () => Promise.resolve(true) }));

test("the newest readable messages and the position in the history survive a new sign-in", async () => {
  let data = { entries: [] };
  const api = { get: () => Promise.resolve(data), post: (_: string, { body }: { body: typeof data }) => Promise.resolve((data = body)) };
  const messages = Array.from({ length: 501 }, (_, index) => ({ threadId: "t", id: String(1000 + index), text: "hi" }) as KeptMessage);
  const ended = new Database(databases, "ended");
  await prepare(api as unknown as Api, ended, "ann", "pc");
  await ended.put("threads", [{ id: "t", readable: true } as StoredThread]);
  await ended.setValue("history", "position");
  const before = new ReadableCache(ended);
  await before.store(messages);
  before.tables.close();
  expect(await retain(ended)).toBe(true);
  ended.close();
  await deleteDatabases(databases, "ended");

  const resumed = new Database(databases, "resumed");
  await resume(api as unknown as Api, resumed, "ann", "pc");
  expect(await new ReadableCache(resumed).history("t", 1000)).toEqual(messages.slice(1));
  expect(await resumed.value("history")).toBe("position");
});
