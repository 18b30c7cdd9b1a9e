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
import { Pinning } from "./threads/pinning.js";
import { mayContinue } from "./threads/threads.js";

/** Links the groups that continue others, if any is due. */
async function continueGroups(engine: Engine): Promise<void> {
  const isDue = [...engine.threads.values()].some((thread) => thread.isContinuing || mayContinue(thread, engine.threads));
  if (isDue) await (await import("./threads/continuation.js")).linkContinuations(engine);
}

export const encryptionClasses = {
  KeyWarnings,
  MarkedContent,
  OwnDevices,
  OwnKeys,
  Pinning,
  Upkeep,
  continueGroups,
  loadWithoutKeys,
  openKeyStore,
  takeNews,
};

export type EngineEncryptionClasses = typeof encryptionClasses;
