import "fake-indexeddb/auto";
import { indexedDbStorage } from "../../index.js";
import { afterEach, expect, test, vi } from "vitest";
import { Database } from "./database.js";

/** Returns a function that closes every connection opened since, without an event, as Safari does. */
function watchConnections(): () => void {
  const open = vi.spyOn(indexedDB, "open");
  return () => open.mock.results.forEach(({ value }) => (value as IDBOpenDBRequest).result.close());
}

afterEach(() => vi.restoreAllMocks());

test("a connection that the browser closed is reopened", async () => {
  const closeAll = watchConnections();
  const database = await Database.open("reopened");
  await database.run(["values"], "readwrite", ({ values }) => void values.put(1, "a"));
  closeAll();
  const read = (): Promise<unknown> => database.run(["values"], "readonly", ({ values }) => values.get("a"));
  expect(await Promise.all([read(), read()])).toEqual([1, 1]);
});

test("the session's connection is reopened too", async () => {
  const closeAll = watchConnections();
  const storage = indexedDbStorage("session");
  await storage.set("a", "1");
  closeAll();
  expect(await storage.get("a")).toBe("1");
});

test("a database that was closed or deleted on purpose is not reopened", async () => {
  const [closed, deleted] = [await Database.open("closed"), await Database.open("deleted")];
  closed.close();
  await Database.delete("deleted");
  for (const database of [closed, deleted]) await expect(database.all("people")).rejects.toThrow();
  expect((await indexedDB.databases()).map(({ name }) => name)).not.toContain("deleted");
});
