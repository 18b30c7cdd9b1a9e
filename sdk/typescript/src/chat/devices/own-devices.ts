// Finds the devices of the user's own account that receive their messages without having been linked or approved.
//
// Owns: the list of those devices, and when it is checked.
// Must not know: how a device is verified, and what the warning looks like.
// Invariant: only a successful check removes a device from the list, so the warning survives a reload without a connection.

import type { Api, DeviceNews, FullEncryption } from "../../index.js";
import type { Change, UnverifiedDevice } from "../model.js";
import type { Database } from "../storage/database.js";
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

  constructor(
    private readonly api: Api,
    private readonly database: Database,
    private readonly keep: FullEncryption,
    private readonly push: (change: Change) => void,
  ) {}

  async load(): Promise<void> {
    this.unverified = (await this.database.value<UnverifiedDevice[]>(UNVERIFIED)) ?? [];
  }

  /** Checks in the background, and retries until the server responds. */
  check(): void {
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
    const ids = await this.keep.unverifiedDevices().finally(() => {
      this.#newsOfLastCheck = news;
      this.#news = null;
    });
    // The warning does not wait for the descriptions.
    const known = ids.map((device) => descriptionIn(this.unverified, device));
    await this.#set(known);
    if (known.every(({ signedIn }) => signedIn !== null)) return;
    const { describeDevices } = await import("./backup.js");
    await this.#set(await describeDevices(this.api, ids, known));
  }

  async #set(devices: UnverifiedDevice[]): Promise<void> {
    if (JSON.stringify(devices) === JSON.stringify(this.unverified)) return;
    this.unverified = devices;
    this.push({ t: "unverified", devices });
    // If the browser cannot store the list, the first check after the next start finds the devices again.
    await this.database.setValue(UNVERIFIED, devices).catch(() => undefined);
  }

  close(): void {
    this.#checking.close();
  }
}
