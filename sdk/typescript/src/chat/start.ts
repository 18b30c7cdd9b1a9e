// Starts the engine of a device, in the tab that holds its lock.

import { openAccess, type Identity } from "../core.js";
import { EncryptionError, type EncryptionOptions, type FullEncryption, type LiveState, type Servers } from "../index.js";
import type { Activity } from "../realtime/live.js";
import { storageIn } from "../storage/tables.js";
import type { EngineEncryptionClasses } from "./encryption-classes.js";
import { Engine } from "./engine.js";
import type { Change, Durability } from "./model.js";
import type { Database } from "./storage/database.js";
import { unnamed } from "./users/people.js";

export type Open = (options: EncryptionOptions) => Promise<FullEncryption>;

export interface StartOptions {
  servers: Servers;
  identity: Identity;
  database: Database;
  /** Whether `database` is in memory. */
  isInMemory: boolean;
  openEncryption: Open | undefined;
  /** Required with `openEncryption`. */
  loadEncryptionClasses: (() => EngineEncryptionClasses | Promise<EngineEncryptionClasses>) | undefined;
  holdForVerified?: boolean | undefined;
  activity?: Activity | undefined;
  forgetEncryption?(userId: string, deviceId: string): Promise<void>;
  /** Resolves with whether the platform has agreed not to evict the data. */
  isProtected: Promise<boolean>;
  /** See `Start`. */
  lock?: AbortSignal | undefined;
  push(changes: Change[]): void;
  onState(state: LiveState): void;
}

async function durabilityOf({ encryption }: Engine, { isInMemory, isProtected }: StartOptions): Promise<Durability> {
  if (isInMemory || encryption?.store === "memory") return globalThis.isSecureContext === false ? "insecure" : "memory";
  if (encryption?.store === "indexeddb") return "private";
  return (await isProtected) ? "durable" : "evictable";
}

/** Loads the stored state, without encryption if the key store fails. The caller then connects the engine's core. */
export async function startEngine(options: StartOptions): Promise<Engine> {
  // The threads in this engine's memory are outdated once another tab has taken over.
  options.lock?.addEventListener("abort", () => options.database.close());
  try {
    options.lock?.throwIfAborted();
    return await load(options).catch(async (error: unknown) => {
      const classes = error instanceof EncryptionError && (await options.loadEncryptionClasses?.());
      if (!classes) throw error;
      return classes.loadWithoutKeys(error, options, load);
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
  const loading = Promise.resolve(options.loadEncryptionClasses?.());
  const open: Open | undefined =
    openEncryption &&
    (async (given) =>
      ((await loading) as EngineEncryptionClasses).openKeyStore(openEncryption, { ...given, storage, onStoreLost }, options));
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
    const [known, classes] = await Promise.all([listing, loading]);
    engine = new Engine(await opening, classes, database, push, options.onState, options.activity);
    await engine.load(known);
    void durabilityOf(engine, options).then((durability) => engine?.setDurability(durability));
    return engine;
  } catch (error) {
    // An open encrypted store would block the next attempt.
    await (engine ? engine.stop() : (await opened)?.encryption?.close());
    throw error;
  }
}
