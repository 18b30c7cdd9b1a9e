// The parts of the engine that only a chat with encryption needs. `createChat` loads them together with the encryption module.
//
// Invariant: the engine imports only the types of these modules, so that they are not in an application's initial bundle.

import { MarkedContent } from "../messages/marked.js";
import { Upkeep } from "../upkeep.js";
import { loadWithoutKeys, openKeyStore } from "./devices/key-store.js";
import { KeyWarnings } from "./devices/key-warnings.js";
import { takeNews } from "./devices/news.js";
import { OwnDevices } from "./devices/own-devices.js";
import { OwnKeys } from "./devices/own-keys.js";
import type { Engine } from "./engine.js";
import type { StoredThread } from "./storage/database.js";
import { Pinning } from "./threads/pinning.js";

/** Whether a group claims to continue a known one, and this device has not confirmed that. */
export function mayContinue({ continues, metadata, readable, left }: StoredThread, known: ReadonlyMap<unknown, StoredThread>): boolean {
  return !continues && !readable && !left && known.has(metadata?.["continues"]);
}

/** Links the groups that continue others, if any is due. */
async function continueGroups(engine: Engine): Promise<void> {
  const isDue = [...engine.threads.values()].some((thread) => thread.isContinuing || mayContinue(thread, engine.threads));
  if (isDue) await (await import("./threads/continuation.js")).linkContinuations(engine);
}

/** Repeats the checks that depend on the account key, which a restore may have brought to the device. */
function recheckKeys({ ownDevices, keys, threads, user, core }: Engine): void {
  ownDevices?.check();
  keys?.refresh();
  // The device can now sign what it could not while it was unlinked.
  for (const { id, members } of threads.values()) if (members.some((it) => it.admin && it.id === user)) core.upkeep?.checkGroup(id);
}

export const encryptionClasses = {
  KeyWarnings,
  MarkedContent,
  OwnDevices,
  OwnKeys,
  Pinning,
  Upkeep,
  continueGroups,
  recheckKeys,
  loadWithoutKeys,
  openKeyStore,
  takeNews,
};

export type EngineEncryptionClasses = typeof encryptionClasses;
