// Decides when the device checks its published keys, and starts the work that needs them.
//
// Owns: `Engine.checkedKeys`.
// Must not know: how keys are published.

import type { Engine } from "../engine.js";
import { Retry } from "../retry.js";
import { PUBLISHED } from "../storage/database.js";
import type { Backup } from "./backup.js";

export class OwnKeys {
  /** Whether the server has the keys that this engine works with. */
  isPublished = false;
  /** The revision of the account when the check in progress started. */
  #checking: string | undefined;
  #isDeferred = false;
  readonly #restoring = new Retry(async () => {
    if (await (await this.loadBackup())?.connected()) await this.engine.restored();
  });

  constructor(private readonly engine: Engine) {}

  async loadBackup(): Promise<Backup | undefined> {
    const { engine } = this;
    return engine.backup ?? (engine.encryption && (await import("./backup.js")).backupOf(engine));
  }

  /** Notifies the backup that the user's devices have changed. */
  devicesChanged(): void {
    this.loadBackup().then(
      (backup) => backup?.devicesChanged(),
      () => undefined,
    );
  }

  /** Returns whether a new connection checks the keys after `caught_up`, and only if the account has changed. */
  defersCheck(): boolean {
    return (this.#isDeferred = this.isPublished && this.engine.revisions.isSupported);
  }

  caughtUp(): void {
    // The backup may have fetched these devices before the connection received their changes.
    if (!this.#isDeferred) return this.engine.backup?.recheckAll();
    const revision = this.engine.revisions.of("account");
    if (revision && revision === this.engine.checkedKeys) return this.#restoring.start();
    [this.engine.checkedKeys, this.#checking] = [undefined, revision];
    this.engine.core.upkeep?.connected();
  }

  async published(): Promise<void> {
    const { database, encryption, ownDevices, pending } = this.engine;
    this.isPublished = true;
    [this.engine.checkedKeys, this.#checking] = [this.#checking, undefined];
    ownDevices?.keysChecked();
    if ((await database.value(PUBLISHED)) === undefined) await (await this.loadBackup())?.arrived();
    await database.setValue(PUBLISHED, encryption?.isPersistent);
    pending.run();
    this.#restoring.start();
  }

  close(): void {
    this.#restoring.close();
  }
}
