import assert from "node:assert/strict";
import { test } from "node:test";
import { memoryStorage } from "../typescript/dist/index.js";
import { sqliteStorage } from "../typescript/dist/native/index.js";
import { openDatabase } from "./host/sqlite.js";

function open(t) {
  const database = openDatabase(":memory:");
  t.after(database.closeSync);
  return { database, storage: sqliteStorage(database) };
}

test("reads match the memory storage after any batch", async (t) => {
  const { storage } = open(t);
  const model = memoryStorage();
  const parts = ["", "a", "A", "a/", "%", "_", "'", '"', "\\", "é", "😀", "1", "01", "null", "[1]"];
  let seed = 1;
  const random = (count) => (seed = (seed * 48_271) % 0x7fffffff) % count;
  const part = () => parts[random(parts.length)];
  for (let round = 0; round < 300; round++) {
    const batch = Array.from({ length: random(30) }, () => (random(3) ? [part() + part(), part()] : [part() + part()]));
    await Promise.all([storage.write(batch), model.write(batch)]);
    const [prefix, key, count] = [part(), part() + part(), [0, 1, 5, Infinity][random(4)]];
    const entries = await model.entries(prefix);
    const earlier = entries.flatMap(([other, value]) => (other < key ? value : []));
    assert.equal(await storage.get(key), await model.get(key));
    assert.deepEqual(await storage.entries(prefix), entries);
    assert.deepEqual(await storage.last(prefix, key, count), earlier.reverse().slice(0, count));
  }
});

test("a batch that fills the disk changes nothing, and later writes succeed", async (t) => {
  const { database, storage } = open(t);
  await storage.set("kept", "1");
  await database.execAsync("PRAGMA max_page_count = 8");
  await assert.rejects(storage.write([["kept"], ["small", "2"], ["large", "x".repeat(1_000_000)]]), { code: "storage", message: /full/ });
  assert.deepEqual(await storage.entries(""), [["kept", "1"]]);
  await storage.delete("kept");
  assert.deepEqual(await storage.entries(""), []);
});

test("a read waits for an earlier write", async (t) => {
  const { database } = open(t);
  const storage = sqliteStorage({ ...database, runAsync: (...args) => new Promise(setImmediate).then(() => database.runAsync(...args)) });
  assert.deepEqual(await Promise.all([storage.set("key", "1"), storage.get("key")]), [undefined, "1"]);
});

test("a failed setup is retried by the next operation", async (t) => {
  const { database, storage } = open(t);
  await database.execAsync("PRAGMA query_only = ON");
  await assert.rejects(storage.get("key"), { code: "storage" });
  await database.execAsync("PRAGMA query_only = OFF");
  assert.equal(await storage.get("key"), undefined);
});

test("a promise of a database is rejected", (t) => {
  assert.throws(() => sqliteStorage(Promise.resolve(open(t).database)), /requires an open database/);
});
