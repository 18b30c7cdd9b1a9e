// The browser storage of the SDK's encryption, with the failures that real browsers produce.

import "fake-indexeddb/auto";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { openDevice, type WasmModule } from "../../encryption/device.js";
import { memoryDisk, type Disk } from "../../encryption/disk.js";
import { copyKeptDevice, forgetKeptDevice, keptDevice } from "../../encryption/keep.js";
import { lockEncryption, unlockEncryption } from "../../encryption/browser.js";

const fails = (name: string) => (): Promise<never> => Promise.reject(new DOMException("failed", name));

/** A browser whose file system is returned by `getDirectory`. */
function browser(getDirectory: () => Promise<unknown>): void {
  const held = new Set<string>();
  const request = async (name: string, _options: unknown, run: (lock: unknown) => Promise<void>): Promise<void> => {
    if (held.has(name)) return run(null);
    held.add(name);
    await run({}).finally(() => held.delete(name));
  };
  vi.stubGlobal("navigator", { storage: { getDirectory }, locks: { request } });
  vi.stubGlobal("isSecureContext", true);
}

function withFile(createSyncAccessHandle: () => Promise<unknown>): () => Promise<unknown> {
  return () => Promise.resolve({ getDirectoryHandle: () => ({ getFileHandle: () => ({ createSyncAccessHandle }) }) });
}

function contentOf(disk: Disk): string {
  const bytes = new Uint8Array(disk.size());
  disk.read(0, bytes);
  return Array.from(bytes, (byte) => String.fromCharCode(byte)).join("");
}

beforeEach(() => browser(fails("SecurityError")));
afterEach(() => {
  vi.unstubAllGlobals();
  vi.restoreAllMocks();
});

test.each(["NoModificationAllowedError", "InvalidStateError"])("a locked file is in use: %s", async (name) => {
  browser(withFile(fails(name)));
  await expect(keptDevice("ann", "locked")).rejects.toMatchObject({ code: "in_use", retryable: true });
});

test("without a file system the store is in IndexedDB, is opened once at a time, and can be deleted", async () => {
  const first = await keptDevice("ann", "private");
  expect(first.store).toBe("indexeddb");
  await expect(keptDevice("ann", "private")).rejects.toMatchObject({ code: "in_use" });
  first.disk.resize(3);
  await first.disk.save?.();
  first.disk.close();
  expect((await copyKeptDevice("ann", "private", 100)).key).toEqual(first.key);

  await forgetKeptDevice("ann", "private");
  const second = await keptDevice("ann", "private");
  expect(second.disk.size()).toBe(0);
  expect(second.key).not.toEqual(first.key);
});

test("without IndexedDB the store is in memory", async () => {
  vi.stubGlobal("indexedDB", undefined);
  expect((await keptDevice("ann", "nowhere")).store).toBe("memory");
});

test("an existing file is not replaced by a fallback when the file system fails", async () => {
  browser(withFile(() => Promise.resolve({ getSize: () => 0, close: () => undefined })));
  expect((await keptDevice("ann", "existing")).store).toBe("file");
  browser(fails("UnknownError"));
  await expect(keptDevice("ann", "existing")).rejects.toThrow();
});

test.each([1, 2, 3])("a store in IndexedDB reopens with the content of its last save: seed %i", async (seed) => {
  let state = seed;
  const below = (limit: number): number => (state = (state * 48_271) % 2_147_483_647) % limit;
  let saved = "";
  for (let round = 0; round < 8; round++) {
    const { disk } = await keptDevice("ann", `random-${seed}`);
    expect(contentOf(disk) === saved).toBe(true);
    for (let step = 0; step < 20; step++) {
      const at = below(disk.size() + 1);
      const action = below(5);
      if (action === 0) disk.resize(below(2) === 0 ? below(70_000) : below(5) << 14);
      else if (action < 4) disk.write(at, new Uint8Array(below(disk.size() - at + 1)).fill(1 + below(255)));
      else {
        await disk.save?.();
        saved = contentOf(disk);
      }
    }
    disk.close();
  }
});

test("no request is sent and no result is returned before the store is saved", async () => {
  const events: string[] = [];
  const save = async (): Promise<void> => {
    await new Promise((resolve) => setTimeout(resolve));
    events.push("saved");
  };
  class Device {
    host: { call(method: string, path: string): Promise<unknown> };
    constructor(...args: unknown[]) {
      this.host = args[4] as Device["host"];
    }
    call = (): Promise<string> => this.host.call("POST", "/").then(() => "null");
  }
  const call = (): Promise<{ status: number; body: string }> => (events.push("request"), Promise.resolve({ status: 200, body: "" }));
  const options = { userId: "ann", deviceId: "d", key: new Uint8Array(32), disk: { ...memoryDisk(), save }, call, onNews: () => undefined };
  await openDevice({ Device } as unknown as WasmModule, options).call("deliver", []);
  expect(events).toEqual(["saved", "request", "saved"]);
});

test("a locked store opens only after it is unlocked with its secret", async () => {
  const [secret, wrong] = [new Uint8Array(32).fill(1), new Uint8Array(32).fill(2)];
  expect(await lockEncryption("ann", "away", secret)).toBe(false);
  const { disk, key } = await keptDevice("ann", "away");
  disk.close();
  for (const each of [secret, wrong]) expect(await lockEncryption("ann", "away", each)).toBe(true);
  await expect(keptDevice("ann", "away")).rejects.toMatchObject({ code: "locked" });
  await expect(unlockEncryption("ann", "away", wrong)).rejects.toMatchObject({ code: "locked" });
  await unlockEncryption("ann", "away", secret);
  expect((await keptDevice("ann", "away")).key).toEqual(key);
});
