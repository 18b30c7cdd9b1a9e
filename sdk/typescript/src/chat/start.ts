// Starts the engine of a device, in the tab that holds its lock.

import { sleep } from "../backoff.js";
import { openAccess, type Identity } from "../core.js";
import { EncryptionError, type EncryptionOptions, type FullEncryption, type LiveState, type Servers } from "../index.js";
import { Engine } from "./engine.js";
import type { Change, Durability } from "./model.js";
import type { Database } from "./storage/database.js";
import { unnamed } from "./users/people.js";

/** A tab that closes needs a moment to release the encrypted store. */
const IN_USE_ATTEMPTS = 100;
const IN_USE_PAUSE_MS = 100;

type Open = (options: EncryptionOptions) => Promise<FullEncryption>;

export interface StartOptions {
  servers: Servers;
  identity: Identity;
  database: Database;
  /** Whether `database` is in memory. */
  isInMemory: boolean;
  openEncryption: Open | undefined;
  /** Resolves with whether the platform has agreed not to evict the data. */
  isProtected: Promise<boolean>;
  push(changes: Change[]): void;
  onState(state: LiveState): void;
}

async function openWhenFree(open: Open, options: EncryptionOptions): Promise<FullEncryption> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await open(options);
    } catch (error) {
      if (!(error instanceof EncryptionError && error.code === "in_use") || attempt === IN_USE_ATTEMPTS) throw error;
      await sleep(IN_USE_PAUSE_MS);
    }
  }
}

async function durabilityOf({ encryption }: Engine, { isInMemory, isProtected }: StartOptions): Promise<Durability> {
  if (isInMemory || encryption?.store === "memory") return globalThis.isSecureContext === false ? "insecure" : "memory";
  if (encryption?.store === "indexeddb") return "private";
  return (await isProtected) ? "durable" : "evictable";
}

/** Loads the stored state. The caller then connects the engine's core. */
export async function startEngine(options: StartOptions): Promise<Engine> {
  const { servers, identity, database, openEncryption, push } = options;
  const storage = options.isInMemory ? "memory" : "persistent";
  const open: Open | undefined = openEncryption && ((given) => openWhenFree(openEncryption, { ...given, storage }));
  let engine: Engine | undefined;
  const opening = openAccess(servers, identity, open, (news) => engine?.heard(news));
  const opened = opening.catch(() => undefined);
  try {
    // The list does not wait for the encryption, which adds only the last messages.
    const known = await database.known();
    push([{ t: "known", me: known.people.find(({ id }) => id === identity.userId) ?? unnamed(identity.userId), ...known }]);
    engine = new Engine(await opening, database, push, options.onState);
    await engine.load(known);
    void durabilityOf(engine, options).then((durability) => engine?.setDurability(durability));
    return engine;
  } catch (error) {
    // An open encrypted store would block the next attempt.
    await (engine ?? (await opened)?.encryption)?.close();
    database.close();
    throw error;
  }
}
