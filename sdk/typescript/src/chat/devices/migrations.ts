// Upgrades the verifications that earlier releases stored.
//
// Invariant: this module is imported statically, because an old store must open offline.

import type { Encryption } from "../../index.js";
import type { Database } from "../storage/database.js";

/** The prefix under which release 0.4.0 stored verified safety numbers. */
const VERIFIED = "verified.";

/** Moves the verified safety numbers to the key store. They remain in `database` if there is no key store that can hold them. */
export async function migrateVerified(database: Database, store: Encryption | undefined): Promise<void> {
  for (const [key, number] of await database.tables.entries<string>("values", VERIFIED)) {
    if (!store?.setVerified) break;
    const user = key.slice(VERIFIED.length);
    if (!(await store.verifiedNumber?.(user))) await store.setVerified(user, number);
    await database.setValue(key, undefined).catch(() => undefined);
  }
}
