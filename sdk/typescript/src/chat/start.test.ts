// An engine that takes over from a suspended tab, which still has the key store open.

import { expect, test, vi } from "vitest";
import { engineOf, inMemory } from "../../test/support/engine.js";
import { EncryptionError } from "../encryption/types.js";
import { Servers } from "../servers.js";
import type { Engine } from "./engine.js";
import { FileStore } from "./files/store.js";
import { startEngine, type StartOptions } from "./start.js";
import { Database, RESET_KEYS } from "./storage/database.js";
import { handlersOf } from "./tabs/handlers.js";
import { threadOf } from "./threads/threads.js";

/** Returns an engine without encryption that knows the encrypted group `secret` and the readable group `town`. */
function withoutKeys(keyStoreError = "in_use"): Engine {
  const engine = Object.assign(engineOf({}), { keyStoreError });
  const at = "2026-01-01T00:00:00Z";
  const group = { type: "GROUP", participants: [], created_at: at, updated_at: at, last_seq: 0, last_msg_id: null, me: {} };
  engine.set(threadOf({ ...group, id: "secret" } as never, undefined));
  engine.set(threadOf({ ...group, id: "town", encryption: "server" } as never, undefined));
  return engine;
}

test.each([
  ["in_use", undefined],
  ["damaged", true],
])("a reset is requested only for a damaged key store: %s", async (error, requested) => {
  const engine = withoutKeys(error);
  await handlersOf(engine).reopenKeyStore({ reset: true });
  expect(await engine.database.value(RESET_KEYS)).toBe(requested);
});

test("the uploads of an encrypted thread wait for the key store", async () => {
  const engine = withoutKeys();
  const store = new FileStore(engine.database);
  for (const [index, thread] of ["secret", "town"].entries()) {
    await store.save({ id: `~~${index}`, call: thread, thread, text: thread, replyTo: null, ttl: 0, at: 1, files: [], error: null });
  }
  await engine.files();
  // Messages are queued one at a time, so the first would have failed by now.
  await vi.waitFor(async () => expect((await store.sending()).map(({ thread }) => thread)).toEqual(["secret"]));
  expect(await store.sending()).toMatchObject([{ error: null }]);
  expect(engine.toSend("secret")).toMatchObject([{ outgoing: "waiting" }]);
});

test("the failures of encrypted messages stay stored while the key store is unavailable", async () => {
  const engine = withoutKeys();
  const readable = await engine.contents.plain.queue("town", "text");
  await engine.database.setValue("failures", { 7: "forbidden", [readable]: "forbidden" });
  await engine.pending.load();
  vi.spyOn(engine.core.outbox, "add").mockReturnValue();
  engine.pending.resend(engine.pending.find("town", engine.toSend("town")[0]?.id ?? "") as never);
  await vi.waitFor(async () => expect(await engine.database.value("failures")).toEqual({ 7: "forbidden" }));
});

test.each(["before the start", "while the key store is opened"])("no engine starts if the lock is stolen %s", async (moment) => {
  const lock = new AbortController();
  const database = new Database(inMemory(), "test");
  const close = vi.spyOn(database, "close");
  const openEncryption = vi.fn(() => {
    lock.abort();
    return Promise.reject(new EncryptionError({ code: "in_use", message: "in use", retryable: true }));
  });
  const options: StartOptions = {
    servers: new Servers("http://127.0.0.1"),
    identity: { userId: "me", deviceId: "phone", tokens: { token: () => Promise.resolve("") } },
    database,
    isInMemory: true,
    isProtected: Promise.resolve(true),
    openEncryption,
    loadEncryptionClasses: async () => (await import("./encryption-classes.js")).encryptionClasses,
    lock: lock.signal,
    push: () => undefined,
    onState: () => undefined,
  };
  if (moment === "before the start") lock.abort();
  await expect(startEngine(options).then((engine) => engine.close())).rejects.toMatchObject({ name: "AbortError" });
  expect(close).toHaveBeenCalled();
  expect(openEncryption).toHaveBeenCalledTimes(moment === "before the start" ? 0 : 1);
});
