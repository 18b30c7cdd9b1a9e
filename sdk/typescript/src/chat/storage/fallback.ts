// The databases of a chat that does not use IndexedDB. Loaded on demand.

import { databasesIn } from "../../storage/json-tables.js";
import { memoryStorage } from "../../storage/memory.js";
import type { Databases } from "../../storage/tables.js";
import type { Storage } from "../../storage/types.js";

/** Returns databases in the application's storage, or in memory if it has none. */
export function fallbackDatabases(storage: Storage | undefined): Databases {
  return databasesIn(storage ?? memoryStorage());
}
