// Finds the devices of the user's own account that receive their messages without having been linked or approved.
//
// Owns: the list of those devices, and when it is checked.
// Must not know: how a device is verified, and what the warning looks like.
// Invariant: only a successful check removes a device from the list, so the warning survives a reload without a connection.

import { BACKUP_DEVICE } from "../../encryption/backup-device.js";
import type { DeviceNews, FullEncryption } from "../../index.js";
import type { Engine } from "../engine.js";
import type { UnverifiedDevice } from "../model.js";
import { Retry } from "../retry.js";

const UNVERIFIED = "unverified_devices";

export function descriptionIn(known: readonly UnverifiedDevice[], device: string): UnverifiedDevice {
  return known.find((other) => other.device === device) ?? { device, name: null, type: null, platform: null, signedIn: null };
}

export class OwnDevices {
  unverified: UnverifiedDevice[] = [];
  readonly #checking = new Retry(() => this.#refresh());
  /** The news since the running check began. It is `null` between checks. */
  #news: Set<string> | null = null;
  #newsOfLastCheck = new Set<string>();
  /** Whether anything but a check of the keys has requested the next check. */
  #mayHaveChanged = false;

  constructor(
    private readonly engine: Engine,
    private readonly keep: FullEncryption,
  ) {}

  async load(): Promise<void> {
    this.unverified = (await this.engine.database.value<UnverifiedDevice[]>(UNVERIFIED)) ?? [];
  }

  /** Checks in the background, and retries until the server responds. */
  check(): void {
    this.#mayHaveChanged = true;
    this.#checking.start();
  }

  /** Like {@link check}, after a check of the keys. */
  keysChecked(): void {
    this.#checking.start();
  }

  /** Handles news about the user's own devices. A check can itself produce the same news each time, which must not start checks forever. */
  heard(news: DeviceNews): void {
    const key = JSON.stringify(news);
    this.#news?.add(key);
    if (this.#news === null || !this.#newsOfLastCheck.has(key)) this.check();
  }

  async #refresh(): Promise<void> {
    const news = (this.#news = new Set<string>());
    const mayHaveChanged = this.#mayHaveChanged;
    this.#mayHaveChanged = false;
    const ids = await this.keep
      .unverifiedDevices()
      .catch((error: unknown) => {
        this.#mayHaveChanged ||= mayHaveChanged;
        throw error;
      })
      .finally(() => {
        this.#newsOfLastCheck = news;
        this.#news = null;
      });
    // A check of the keys deletes a backup device that was published while its backup was being deleted.
    if (ids.includes(BACKUP_DEVICE) && (mayHaveChanged || !this.unverified.some(({ device }) => device === BACKUP_DEVICE))) this.engine.core.upkeep?.connected();
    // The warning does not wait for the descriptions.
    const known = ids.map((device) => descriptionIn(this.unverified, device));
    await this.#set(known);
    if (known.every(({ signedIn }) => signedIn !== null)) return;
    const { describeDevices } = await import("./backup.js");
    await this.#set(await describeDevices(this.engine.api, ids, known));
  }

  async #set(devices: UnverifiedDevice[]): Promise<void> {
    if (JSON.stringify(devices) === JSON.stringify(this.unverified)) return;
    this.unverified = devices;
    this.engine.push({ t: "unverified", devices });
    // If the browser cannot store the list, the first check after the next start finds the devices again.
    await this.engine.database.setValue(UNVERIFIED, devices).catch(() => undefined);
  }

  close(): void {
    this.#checking.close();
  }
}
