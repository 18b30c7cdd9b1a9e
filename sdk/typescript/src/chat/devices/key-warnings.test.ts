import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { engineOf, inMemory } from "../../../test/support/engine.js";
import { EncryptionError, type KeyWarning, type LiveFrame } from "../../index.js";
import { Database } from "../storage/database.js";
import { deviceHandlers } from "./handlers.js";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const warning = (id: string): KeyWarning => ({ id, userId: "ann", deviceId: id, type: "new_keys", at: 1, holdsMessages: true });
const HELD = new EncryptionError({ code: "keys_changed", message: "held", retryable: true });
const settle = (): Promise<unknown> => vi.advanceTimersByTimeAsync(0);

/** Starts an engine whose key store has these warnings. */
async function start(warnings: KeyWarning[], databases = inMemory()) {
  const store = { warnings, verified: new Map<string, string>() };
  const none = (): Promise<never[]> => Promise.resolve([]);
  const encryption = {
    ...{ latest: none, waiting: none, unverifiedDevices: none, close: none, take: none },
    keyWarnings: () => Promise.resolve(store.warnings),
    acceptKeys: (_: string, ids: string[]) => Promise.resolve((store.warnings = store.warnings.filter(({ id }) => !ids.includes(id)))),
    verifiedNumber: (user: string) => Promise.resolve(store.verified.get(user) ?? null),
    setVerified: (user: string, number: string) => Promise.resolve(store.verified.set(user, number)),
    recover: vi.fn(() => Promise.resolve(null)),
    backUp: vi.fn(() => Promise.resolve(false)),
    signedMembers: vi.fn(none),
  };
  const engine = engineOf({ encryption, databases });
  await engine.load({ threads: [], people: [] });
  return { engine, encryption, store, shown: () => engine.snapshot().keyNews.map(({ device }) => device) };
}

test("the warnings and verifications of release 0.4.0 are migrated without loss or duplicates", async () => {
  const databases = inMemory();
  const released = new Database(databases, "test");
  const news = ["only-released", "both"].map((device) => ({ kind: "new_keys", user: "ann", device, at: 0 }));
  await released.setValue("key_news", news);
  await released.setValue("verified.ann.b", "12345");
  const { engine, store, shown } = await start([warning("both")], databases);
  expect(shown()).toEqual(["only-released", "both"]);
  expect([...store.verified]).toEqual([["ann.b", "12345"]]);
  expect(await engine.database.value("verified.ann.b")).toBeUndefined();
  // Another device of the user has accepted the key.
  expect((await start([], databases)).shown()).toEqual(["only-released"]);
});

test("warnings follow the key store after news, a restore and a backup", async () => {
  const { engine, store, shown } = await start([warning("a")]);
  engine.heard({ type: "device_signed", userId: "ann", deviceId: "a" });
  await settle();
  expect(shown()).toEqual(["a"]);
  store.warnings = [warning("restored")];
  await engine.restored();
  await settle();
  expect(shown()).toEqual(["restored"]);
  store.warnings = [];
  deviceHandlers(engine);
  await engine.backup?.flush();
  await settle();
  expect(shown()).toEqual([]);
});

test.each([{ ids: ["seen"] }, {}])("dismissing %o accepts no later warning, and is backed up", async (args) => {
  const { engine, encryption, store, shown } = await start([warning("seen")]);
  store.warnings = [warning("seen"), warning("later")];
  await deviceHandlers(engine).dismissKeys({ user: "ann", ...args });
  await vi.advanceTimersByTimeAsync(5_000);
  expect(shown()).toEqual(["later"]);
  expect(encryption.backUp).toHaveBeenCalled();
});

test("a message is sent at once if the keys are accepted during its attempt", async () => {
  const { engine } = await start([warning("a")]);
  const deliver = vi.spyOn(engine.pending, "deliver").mockResolvedValue(null);
  deliver.mockImplementationOnce(() => engine.keys!.dismiss("ann").then(() => Promise.reject(HELD)));
  engine.core.outbox.add({ clientSeq: 1, threadId: "t", text: "" });
  await settle();
  expect(deliver).toHaveBeenCalledTimes(2);
});

test("held resends do not accumulate retries", async () => {
  const { engine, encryption } = await start([warning("a")]);
  encryption.recover.mockRejectedValue(HELD);
  for (let count = 0; count < 10; count++) {
    engine.core.upkeep?.recover();
    await settle();
  }
  await vi.advanceTimersByTimeAsync(30_000);
  expect(encryption.recover).toHaveBeenCalledTimes(11);
});

test("a burst of member changes reads a signed group's log once, and again after a failure", async () => {
  const { engine, encryption } = await start([]);
  const [signed, unsigned] = ["5", "8"].map((version) => `00000000-0000-${version}000-8000-000000000000`);
  encryption.signedMembers.mockRejectedValueOnce(new EncryptionError({ code: "unreachable", message: "", retryable: true }));
  for (const thread_id of [signed, unsigned, signed])
    await engine.core.take({ t: "thread", op: "participant_added", thread_id } as LiveFrame);
  await vi.advanceTimersByTimeAsync(60_000);
  expect(encryption.signedMembers.mock.calls).toEqual([
    [signed, false],
    [signed, false],
  ]);
});

test("a decision on another device ends a warning without a reconnect", async () => {
  const { engine, encryption, store, shown } = await start([warning("a")]);
  const publishIfGone = vi.fn(() => Promise.resolve(false));
  const nothing = (): Promise<null> => Promise.resolve(null);
  const backup = { recoveryKey: () => Promise.resolve("key"), resumeRestore: nothing, askingDevices: () => Promise.resolve([]) };
  Object.assign(encryption, backup, { publish: nothing, publishIfGone, backUp: () => new Promise(() => undefined) });
  deviceHandlers(engine);
  await engine.core.upkeep?.published();
  await settle();
  publishIfGone.mockImplementation(() => ((store.warnings = []), Promise.resolve(false)));
  await engine.core.take({ t: "changed", what: "trust", frame_seq: 1 });
  await settle();
  expect(shown()).toEqual([]);
});

test("a restore that fails for one thread reports that, displays the rest, and is completed later", async () => {
  const { engine, encryption } = await start([]);
  const unavailable = new EncryptionError({ code: "unavailable", message: "unavailable", retryable: true });
  const resumeRestore = vi.fn<() => Promise<number>>().mockRejectedValueOnce(unavailable).mockResolvedValue(1);
  Object.assign(encryption, { recoveryKey: () => Promise.resolve("key"), restoreBackup: () => Promise.reject(unavailable), resumeRestore });
  const restored = vi.spyOn(engine, "restored");
  await expect(deviceHandlers(engine).restore({ key: "key" })).rejects.toBe(unavailable);
  expect(restored).toHaveBeenCalledTimes(1);
  await vi.advanceTimersByTimeAsync(60_000);
  expect([resumeRestore.mock.calls.length, restored.mock.calls.length]).toEqual([2, 2]);
});

test("a warning that the key store adds without an event is displayed after the devices are fetched", async () => {
  const { engine, encryption, store, shown } = await start([warning("phone")]);
  encryption.recover.mockImplementation(() => ((store.warnings = [warning("phone"), warning("~backup-device")]), Promise.resolve(null)));
  engine.core.upkeep?.recover();
  await settle();
  expect(shown()).toEqual(["phone", "~backup-device"]);
});
