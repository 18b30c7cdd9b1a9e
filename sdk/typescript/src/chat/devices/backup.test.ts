// A backup device must not outlive its backup, because the user's other devices would warn of it.

import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { engineOf } from "../../../test/support/engine.js";
import { BACKUP_DEVICE, type LiveFrame } from "../../index.js";
import { NOTHING } from "../../messages/cleartext.js";
import type { Engine } from "../engine.js";
import { backupOf, type Backup } from "./backup.js";

const settle = (): Promise<unknown> => vi.advanceTimersByTimeAsync(0);

function engineWith(methods: object): Engine {
  const nothing = (): Promise<null> => Promise.resolve(null);
  const encryption = {
    ...{ close: nothing, recover: nothing, recoveryKey: nothing, resumeRestore: nothing, resetAccountKey: nothing, publish: nothing },
    ...{ take: () => Promise.resolve(NOTHING), askingDevices: () => Promise.resolve([]) },
    backupState: () => Promise.resolve({ state: "none" }),
    ...methods,
  };
  const api = { get: () => Promise.resolve({ entries: [], sessions: [], devices: [] }), post: nothing };
  const engine = engineOf({ api, encryption });
  onTestFinished(() => engine.close());
  return engine;
}

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test.each([
  ["end", (backup: Backup) => backup.end()],
  ["startOver", (backup: Backup) => backup.startOver()],
])("a backup is not created while it is being deleted: %s", async (_, remove) => {
  let finish = (): void => undefined;
  const beginBackup = vi.fn(() => Promise.resolve("key"));
  const backup = backupOf(engineWith({ beginBackup, endBackup: () => new Promise<void>((resolve) => (finish = resolve)) }));
  const both = Promise.all([remove(backup), backup.begin(false)]);
  await settle();
  expect(beginBackup).not.toHaveBeenCalled();
  finish();
  await both;
  expect(beginBackup).toHaveBeenCalledOnce();
});

test("the next connection checks the keys after an interrupted deletion", async () => {
  const engine = engineWith({ endBackup: () => Promise.reject(new Error("offline")) });
  engine.checkedKeys = "revision";
  await expect(backupOf(engine).end()).rejects.toThrow("offline");
  expect(engine.checkedKeys).toBeUndefined();
});

test.each([
  ["is deleted if it has no backup", true, []],
  ["stays listed if it has a backup", false, [BACKUP_DEVICE]],
])("an unverified backup device %s", async (_, isOrphaned, expected) => {
  let devices: string[] = [];
  const publishIfGone = vi.fn(() => Promise.resolve(void (isOrphaned && (devices = []))));
  const engine = engineWith({ publishIfGone, unverifiedDevices: () => Promise.resolve(devices) });
  backupOf(engine);
  await engine.core.upkeep?.published();
  await settle();
  for (const count of [1, 2]) {
    devices = [BACKUP_DEVICE];
    await engine.core.take({ t: "device", user_id: engine.user } as LiveFrame);
    await vi.dynamicImportSettled();
    await settle();
    expect(engine.snapshot().unverified.map(({ device }) => device)).toEqual(expected);
    expect(publishIfGone).toHaveBeenCalledTimes(count);
  }
});
