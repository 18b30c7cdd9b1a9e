import { expect, test } from "vitest";
import { inMemory } from "../../../test/support/engine.js";
import type { Api } from "../../index.js";
import { Database } from "../storage/database.js";
import { KeyCustody } from "./key-custody.js";
import { listBackupPasskeys, removeBackupPasskey, storePasskey } from "./wrapped-keys.js";

function account() {
  const entries = new Map([["backup", btoa("first")]]);
  const server = { isFull: false };
  const api = {
    get: (_: string, { query }: { query: { prefix: string } }) =>
      Promise.resolve({
        entries: [...entries].filter(([name]) => name.startsWith(query.prefix)).map(([name, value]) => ({ name, value })),
      }),
    post(_: string, { body }: { body: { entries: { name: string; value?: string }[] } }) {
      if (server.isFull) return Promise.reject(new Error("quota exceeded"));
      for (const { name, value } of body.entries) void (value === undefined ? entries.delete(name) : entries.set(name, value));
      return Promise.resolve();
    },
  } as unknown as Api;
  const upgraded = (): KeyCustody => new KeyCustody(api, new Database(inMemory(), "test"));
  const linked = async (custody = upgraded()): Promise<KeyCustody> => (await custody.obtained(), custody);
  return { api, entries, server, upgraded, linked };
}

test("a key is unsaved on all devices until one of them saves it, and again for the next backup", async () => {
  const { entries, linked, upgraded } = account();
  const [first, second, earlier] = [await linked(), await linked(), upgraded()];
  for (const device of [first, second, earlier]) expect(await device.isUnsaved()).toBe(true);
  await second.saved();
  for (const device of [first, second, earlier, await linked()]) expect(await device.isUnsaved()).toBe(false);
  entries.set("backup", btoa("second"));
  expect(await (await linked(first)).isUnsaved()).toBe(true);
});

test("a key that was saved with an earlier release counts as saved on a device that is linked later", async () => {
  const { linked, upgraded } = account();
  await upgraded().share();
  expect(await (await linked()).isUnsaved()).toBe(false);
});

test("a saved key is published by a later check if the first write fails", async () => {
  const { linked, server } = account();
  const [first, second] = [await linked(), await linked()];
  server.isFull = true;
  await first.saved();
  expect([await first.isUnsaved(), await second.isUnsaved()]).toEqual([false, true]);
  server.isFull = false;
  expect([await first.isUnsaved(), await second.isUnsaved()]).toEqual([false, false]);
});

test("a synced passkey replaces the key only until it is removed", async () => {
  const { api, linked } = account();
  const device = await linked();
  await storePasskey(api, { credentialId: btoa("id"), host: "chat.example", createdAt: 0, wrappedKey: "", isSynced: true });
  expect(await device.isUnsaved()).toBe(false);
  for (const passkey of await listBackupPasskeys(api)) await removeBackupPasskey(api, passkey);
  expect(await device.isUnsaved()).toBe(true);
});
