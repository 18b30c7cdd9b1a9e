// Opens the key store at the start of an engine, and starts the engine without it if that fails.
//
// Invariant: a key store that cannot be opened is deleted only at the user's request, because the failure may be temporary.

import { sleep } from "../../backoff.js";
import { requestRelease } from "../../encryption/release.js";
import { EncryptionError, type EncryptionOptions, type FullEncryption } from "../../encryption/types.js";
import { ownerOf } from "../../token.js";
import type { Engine } from "../engine.js";
import { UNKNOWN } from "../messages/holes.js";
import type { Open, StartOptions } from "../start.js";
import { PUBLISHED, RESET_KEYS } from "../storage/database.js";

/** A tab that closes needs a moment to release the encrypted store. */
const IN_USE_WAIT_MS = 5_000;
const IN_USE_PAUSE_MS = 100;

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

/** Deletes the key store if the user has requested that. The request is cleared last, so the next start repeats an interrupted deletion. */
async function resetIfRequested({ database, identity, forgetEncryption }: StartOptions): Promise<void> {
  if (!(await database.value(RESET_KEYS))) return;
  await forgetEncryption?.(ownerOf(identity), identity.deviceId).catch((error: unknown) => {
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

export async function openKeyStore(open: Open, given: EncryptionOptions, options: StartOptions): Promise<FullEncryption> {
  await resetIfRequested(options);
  return openWhenFree(open, { ...given, mustExist: (await options.database.value(PUBLISHED)) === true }, options.lock);
}

/** Loads an engine without encryption if `error` means that the key store is damaged or in use, and otherwise throws it. */
export async function loadWithoutKeys(
  error: EncryptionError,
  options: StartOptions,
  load: (options: StartOptions) => Promise<Engine>,
): Promise<Engine> {
  if (!error.inStore && !(error.code === "in_use" && options.lock)) throw error;
  options.lock?.throwIfAborted();
  const engine = await load({ ...options, openEncryption: undefined });
  engine.keyStoreError = error.inStore ? error.message : error.code;
  // If the module cannot be loaded, the user can still try again.
  if (!error.inStore)
    import("../tabs/store-wait.js").then(({ restartWhenFree }) => restartWhenFree(engine, options)).catch(() => undefined);
  // This engine skips the events of encrypted threads, so a later one must fetch their messages again.
  for (const thread of engine.threads.values()) if (!thread.readable) engine.set({ ...thread, holes: [...UNKNOWN] });
  await engine.save().catch(() => undefined);
  return engine;
}
