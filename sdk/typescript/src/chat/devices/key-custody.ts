// Tracks whether the user can open the backup without any of their devices.
//
// Linking passes the recovery key from device to device without displaying it, so holding the key does not mean that the user has it.
// The state therefore belongs to the backup, and is shared through a private data entry.
//
// Owns: that entry, and this device's own record.
// Must not know: the key, and how the user is reminded.
// Invariants: an entry applies only to the backup that it names. A failed write never makes a key count as saved.

import type { Api } from "../../index.js";
import type { Database } from "../storage/database.js";
import { readEntry, writeEntry } from "./entries.js";
import { currentBackup, listBackupPasskeys } from "./wrapped-keys.js";

const ENTRY = "recovery-key-state";
/**
 * `true` if this device obtained the key without the user, `unpublished` if the user saved it and the entry may not say so yet, and
 * `false` once it does. It is absent if an earlier release obtained the key.
 */
const UNSAVED = "recovery_key_unsaved";
type Local = boolean | "unpublished" | undefined;
type State = "saved" | "unsaved";

export class KeyCustody {
  constructor(
    private readonly api: Api,
    private readonly database: Database,
  ) {}

  /** Records that this device is obtaining a key that the user may not have. */
  obtained(): Promise<void> {
    return this.database.setValue(UNSAVED, true);
  }

  /** Records that the user has the key. If the server is unreachable, the next check informs the other devices. */
  async saved(): Promise<void> {
    await this.database.setValue(UNSAVED, "unpublished");
    await this.#isKeySaved().catch(() => undefined);
  }

  /** Publishes what an earlier release recorded only here, before the key is passed to another device. */
  async share(): Promise<void> {
    if ((await this.database.value<Local>(UNSAVED)) === undefined && (await this.#isKeySaved())) await this.saved();
  }

  /** Whether the user has saved neither the key that this device holds nor a synced passkey. */
  async isUnsaved(): Promise<boolean> {
    return !(await this.#isKeySaved()) && !(await listBackupPasskeys(this.api)).some(({ isSynced }) => isSynced);
  }

  /** Combines this device's record with the entry, and updates whichever is behind. */
  async #isKeySaved(): Promise<boolean> {
    const { api, database } = this;
    const local = await database.value<Local>(UNSAVED);
    if (local === false) return true;
    const entry = await readEntry(api, ENTRY);
    if (local === undefined && entry === undefined) return true;
    const backup = await currentBackup(api);
    const published = (["saved", "unsaved"] as const).find((state) => entry === `${state} ${backup}`);
    const state: State = local === "unpublished" ? "saved" : (published ?? (local ? "unsaved" : "saved"));
    const isPublished =
      state === published ||
      (await writeEntry(api, ENTRY, `${state} ${backup}`).then(
        () => true,
        () => false,
      ));
    // The record may have changed during the requests.
    if (state === "saved" && isPublished && (await database.value<Local>(UNSAVED)) === local) await database.setValue(UNSAVED, false);
    return state === "saved";
  }
}
