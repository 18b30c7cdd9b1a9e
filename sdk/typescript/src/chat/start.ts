// Starts the engine of a device, in the tab that holds its lock.
//
// Invariant: a key store that cannot be opened is deleted only at the user's request, because the failure may be temporary.

import { sleep } from "../backoff.js";
import { openAccess, type Identity } from "../core.js";
import { EncryptionError, type EncryptionOptions, type FullEncryption, type LiveState, type Servers } from "../index.js";
import { requestRelease } from "../encryption/release.js";
import { storageIn } from "../storage/tables.js";
import type { EngineEncryptionClasses } from "./encryption-classes.js";
import { Engine } from "./engine.js";
import { UNKNOWN } from "./messages/holes.js";
import type { Change, Durability } from "./model.js";
import { PUBLISHED, RESET_KEYS, type Database } from "./storage/database.js";
import { unnamed } from "./users/people.js";

/** A tab that closes needs a moment to release the encrypted store. */
const IN_USE_WAIT_MS = 5_000;
const IN_USE_PAUSE_MS = 100;

type Open = (options: EncryptionOptions) => Promise<FullEncryption>;

export interface StartOptions {
  servers: Servers;
  identity: Identity;
  database: Database;
  /** Whether `database` is in memory. */
  isInMemory: boolean;
  openEncryption: Open | undefined;
  /** Required with `openEncryption`. It runs while the key store is being opened. */
  loadEncryptionClasses: (() => EngineEncryptionClasses | Promise<EngineEncryptionClasses>) | undefined;
  holdForVerified?: boolean | undefined;
  forgetEncryption?(userId: string, deviceId: string): Promise<void>;
  /** Resolves with whether the platform has agreed not to evict the data. */
  isProtected: Promise<boolean>;
  /** See `Start`. */
  lock?: AbortSignal | undefined;
  push(changes: Change[]): void;
  onState(state: LiveState): void;
}

async function openWhenFree(open: Open, options: EncryptionOptions, lock: AbortSignal | undefined): Promise<FullEncryption> {
  for (let until: number | undefined; ;) {
    try {
      return await open(options);
    } catch (error) {
      until ??= Date.now() + IN_USE_WAIT_MS;
      if (!(error instanceof EncryptionError && error.code === "in_use") || Date.now() > until || lock?.aborted) throw error;
      // The worker of a tab that has lost the lock may still respond, although its page does not.
      if (lock) requestRelease(options);
      await sleep(IN_USE_PAUSE_MS);
    }
  }
}

async function durabilityOf({ encryption }: Engine, { isInMemory, isProtected }: StartOptions): Promise<Durability> {
  if (isInMemory || encryption?.store === "memory") return globalThis.isSecureContext === false ? "insecure" : "memory";
  if (encryption?.store === "indexeddb") return "private";
  return (await isProtected) ? "durable" : "evictable";
}

/** Deletes the key store if the user has requested that. The request is cleared last, so the next start repeats an interrupted deletion. */
async function resetIfRequested({ database, identity, forgetEncryption }: StartOptions): Promise<void> {
  if (!(await database.value(RESET_KEYS))) return;
  await forgetEncryption?.(identity.userId, identity.deviceId).catch((error: unknown) => {
    throw new EncryptionError({ code: "store", message: String(error), retryable: false, inStore: true });
  });
  await database.tables.write(
    [
      ["values", PUBLISHED],
      ["values", RESET_KEYS],
    ],
    true,
  );
}

/** Loads the stored state, without encryption if the key store fails. The caller then connects the engine's core. */
export async function startEngine(options: StartOptions): Promise<Engine> {
  // The threads in this engine's memory are outdated once another tab has taken over.
  options.lock?.addEventListener("abort", () => options.database.close());
  try {
    options.lock?.throwIfAborted();
    return await load(options).catch(async (error: unknown) => {
      if (!(error instanceof EncryptionError && (error.inStore || (error.code === "in_use" && options.lock)))) throw error;
      options.lock?.throwIfAborted();
      const engine = await load({ ...options, openEncryption: undefined });
      engine.keyStoreError = error.inStore ? error.message : error.code;
      // If the module cannot be loaded, the user can still try again.
      if (!error.inStore)
        import("./tabs/store-wait.js").then(({ restartWhenFree }) => restartWhenFree(engine, options)).catch(() => undefined);
      // This engine skips the events of encrypted threads, so a later one must fetch their messages again.
      for (const thread of engine.threads.values()) if (!thread.readable) engine.set({ ...thread, holes: [...UNKNOWN] });
      await engine.save().catch(() => undefined);
      return engine;
    });
  } catch (error) {
    options.database.close();
    throw error;
  }
}

async function load(options: StartOptions): Promise<Engine> {
  const { servers, identity, database, openEncryption, push } = options;
  const storage = options.isInMemory ? "memory" : "persistent";
  let engine: Engine | undefined;
  const onStoreLost = (): void => engine?.push({ t: "restart" });
  const open: Open | undefined =
    openEncryption &&
    (async (given) => {
      await resetIfRequested(options);
      return openWhenFree(
        openEncryption,
        { ...given, storage, onStoreLost, mustExist: (await database.value(PUBLISHED)) === true },
        options.lock,
      );
    });
  const opening = openAccess(
    { servers, storage: storageIn(database.tables) },
    identity,
    open,
    (news) => engine?.heard(news),
    options.holdForVerified,
  );
  const opened = opening.catch(() => undefined);
  try {
    // The list does not wait for the encryption, which adds only the last messages.
    const listing = database.known().then((known) => {
      push([{ t: "known", me: known.people.find(({ id }) => id === identity.userId) ?? unnamed(identity.userId), ...known }]);
      return known;
    });
    const [known, classes] = await Promise.all([listing, options.loadEncryptionClasses?.()]);
    engine = new Engine(await opening, classes, database, push, options.onState);
    await engine.load(known);
    void durabilityOf(engine, options).then((durability) => engine?.setDurability(durability));
    return engine;
  } catch (error) {
    // An open encrypted store would block the next attempt.
    await (engine ? engine.stop() : (await opened)?.encryption?.close());
    throw error;
  }
}
