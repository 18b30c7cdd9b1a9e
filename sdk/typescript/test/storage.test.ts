/** The storage in a file. */
import assert from "node:assert/strict";
import { mkdtemp, readdir, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { memoryStorage, type Storage } from "messenger-sdk";
import { fileStorage } from "messenger-sdk/node";
import { test } from "./support/test.js";

async function keepsThings(storage: Storage): Promise<void> {
  await Promise.all(Array.from({ length: 50 }, (_, at) => storage.set(`a/${String(at).padStart(2, "0")}`, String(at))));
  await storage.write([["a/00"], ["b", "ü 🙂"], ["a/01", "new"]]);
  assert.equal(await storage.get("a/00"), undefined);
  assert.equal(await storage.get("b"), "ü 🙂");
  const entries = await storage.entries("a/");
  assert.deepEqual(entries.slice(0, 2), [["a/01", "new"], ["a/02", "2"]]);
  assert.equal(entries.length, 49);
  await storage.delete("b");
  assert.deepEqual(await storage.entries("b"), []);
}

void test("memory keeps things", () => keepsThings(memoryStorage()));

void test("a file keeps things for the next run, for its owner alone", async () => {
  const folder = await mkdtemp(join(tmpdir(), "messenger-sdk-"));
  const file = join(folder, "made/device.json");
  await keepsThings(fileStorage(file));
  assert.equal((await fileStorage(file).entries("a/")).length, 49);
  assert.equal((await stat(file)).mode & 0o777, 0o600);
  assert.deepEqual(await readdir(join(folder, "made")), ["device.json"]);
  await rm(folder, { recursive: true });
});

void test("a file that can't be written or read is an error, and nothing is taken for stored", async () => {
  const folder = await mkdtemp(join(tmpdir(), "messenger-sdk-"));
  await writeFile(join(folder, "file"), "no JSON");
  await assert.rejects(fileStorage(join(folder, "file")).get("a"), { code: "storage" });
  const storage = fileStorage(join(folder, "file/below"));
  await assert.rejects(storage.set("a", "1"), { code: "storage" });
  await rm(folder, { recursive: true });
});
