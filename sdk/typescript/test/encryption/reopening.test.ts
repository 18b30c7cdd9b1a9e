/** Opening a failed store again, with scripted devices. */
import assert from "node:assert/strict";
import type { OpenDevice } from "../../src/encryption/device.js";
import { DeviceFailed, reopening } from "../../src/encryption/reopening.js";
import { EncryptionError } from "../../src/encryption/types.js";
import { test } from "../support/test.js";

const FAILURE = { code: "store", message: "the file was closed", retryable: false };
const failing = (error: Error): OpenDevice => ({ call: () => Promise.reject(error), close: () => Promise.resolve() });
const working: OpenDevice = { call: (method) => Promise.resolve(method), close: () => Promise.resolve() };

/** A device that first fails with `error`, and is then replaced by each of `next`. */
function scripted(error: Error, ...next: (OpenDevice | Error)[]): OpenDevice {
  return reopening(failing(error), () => {
    const device = next.shift() ?? new Error("opened too often");
    return device instanceof Error ? Promise.reject(device) : Promise.resolve(device);
  });
}

void test("interrupted calls are repeated on one new device", async () => {
  const device = scripted(new DeviceFailed(FAILURE, true), working);
  assert.deepEqual(await Promise.all([device.call("safetyNumber", []), device.call("take", [])]), ["safetyNumber", "take"]);
});

void test("a message is queued again only if the first call had not started", async () => {
  assert.equal(await scripted(new DeviceFailed(FAILURE, false), working).call("queue", []), "queue");
  const device = scripted(new DeviceFailed(FAILURE, true), working);
  await assert.rejects(device.call("queue", []), { code: "store" });
  assert.equal(await device.call("queue", []), "queue");
});

void test("a call is repeated once, and the next call tries to open the store again", async () => {
  const failed = new DeviceFailed(FAILURE, true);
  const device = scripted(failed, failing(failed), new Error("cannot open"), working);
  await assert.rejects(device.call("latest", []), { code: "store" });
  await assert.rejects(device.call("latest", []), /cannot open/);
  assert.equal(await device.call("latest", []), "latest");
});

void test("an ordinary error and a closed device open nothing", async () => {
  await assert.rejects(scripted(new EncryptionError(FAILURE), working).call("latest", []), { code: "store" });
  const device = scripted(new DeviceFailed(FAILURE, true), working);
  await device.close();
  await assert.rejects(device.call("latest", []), { code: "closed" });
});

void test("a store that is opened again still holds messages to verified contacts", async () => {
  const calls: unknown[] = [];
  const failed = new DeviceFailed(FAILURE, false);
  const first: OpenDevice = { ...working, call: (method) => (method === "deliver" ? Promise.reject(failed) : Promise.resolve()) };
  const device = reopening(first, () =>
    Promise.resolve({ ...working, call: (method, args) => Promise.resolve(calls.push(method, ...args)) }),
  );
  await device.call("holdForVerified", [true]);
  await device.call("deliver", []);
  assert.deepEqual(calls, ["holdForVerified", true, "deliver"]);
});
