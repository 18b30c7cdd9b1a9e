// The parts of the engine that only a chat with encryption needs. `createChat` loads them together with the encryption module.
//
// Invariant: the engine imports only the types of these modules, so that they are not in an application's initial bundle.

import { MarkedContent } from "../messages/marked.js";
import { Upkeep } from "../upkeep.js";
import { KeyWarnings } from "./devices/key-warnings.js";
import { takeNews } from "./devices/news.js";
import { OwnDevices } from "./devices/own-devices.js";
import { Pinning } from "./threads/pinning.js";

export const encryptionClasses = { KeyWarnings, MarkedContent, OwnDevices, Pinning, Upkeep, takeNews };

export type EngineEncryptionClasses = typeof encryptionClasses;
