import "fake-indexeddb/auto";
import { indexedDbStorage } from "../../index.js";
import { afterEach, expect, test, vi } from "vitest";
import { Database } from "./database.js";
import { inMemory } from "../../../test/support/engine.js";
import { indexedDatabases } from "../../storage/indexeddb.js";
import type { RowChange } from "../../storage/tables.js";

/** Returns a function that closes every connection opened since, without an event, as Safari does. */
function watchConnections(): () => void {
  const open = vi.spyOn(indexedDB, "open");
  return () => open.mock.results.forEach(({ value }) => (value as IDBOpenDBRequest).result.close());
}

afterEach(() => vi.restoreAllMocks());

test("a connection that the browser closed is reopened", async () => {
  const closeAll = watchConnections();
  const database = new Database(indexedDatabases, "reopened");
  await database.setValue("a", 1);
  closeAll();
  const read = (): Promise<unknown> => database.value("a");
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
  const [closed, deleted] = [new Database(indexedDatabases, "closed"), new Database(indexedDatabases, "deleted")];
  await deleted.known();
  closed.close();
  await indexedDatabases.delete("messenger.deleted");
  for (const database of [closed, deleted]) await expect(database.known()).rejects.toThrow();
  expect((await indexedDB.databases()).map(({ name }) => name)).not.toContain("messenger.deleted");
});

test.each([1, 2, 3])("tables in a key-value storage behave like IndexedDB: seed %i", async (seed) => {
  let state = seed;
  const below = (limit: number): number => (state = (state * 48_271) % 2_147_483_647) % limit;
  const word = (): string => ["a", "ab", "b", "B", "0"][below(5)] ?? "";
  const both = [indexedDatabases, inMemory()].map((databases) => databases.open(`random-${seed}`, { flat: null, grouped: null }));
  for (let step = 0; step < 60; step++) {
    const value = below(4) === 0 ? undefined : { step };
    const changes: RowChange<"flat" | "grouped">[] = [
      ["flat", word(), value],
      ["grouped", [word(), word()], value],
    ];
    const [first, second, count] = [word(), word(), 1 + below(3)];
    const [expected, actual] = await Promise.all(
      both.map(async (tables) => {
        await tables.write(changes);
        return Promise.all([
          tables.keys("flat"),
          tables.entries("flat", first),
          tables.get("grouped", [[first, second]]),
          tables.last("grouped", [first, second], count, second),
        ]);
      }),
    );
    expect(actual).toEqual(expected);
  }
});
