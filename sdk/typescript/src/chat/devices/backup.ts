// Backup of this device's messages, and handing them over between a person's devices.
//
// Owns: when the backup is added to, and what a device without earlier messages is offered.
// Must not know: how anything is encrypted, and what a page looks like.

import { BACKUP_DEVICE, EncryptionError, type Api, type FullEncryption, type KeyRequest } from "../../index.js";
import type { Engine } from "../engine.js";
import type { AskingDevice, Offer, UnverifiedDevice } from "../model.js";
import type { BackupInfo } from "../tabs/calls.js";
import type { Database } from "../storage/database.js";
import { failureOf } from "../failure.js";
import { Turns } from "../files/turns.js";
import { KeyCustody } from "./key-custody.js";
import { Retry } from "../retry.js";
import { LinkOffer, LinkRequest } from "./linking.js";
import { descriptionIn } from "./own-devices.js";
import { removeStalePasskeys } from "./wrapped-keys.js";

/** After a change, so that a burst goes together. */
const SOON_MS = 3_000;
const REST_MS = 30_000;
const WAIT_MIN_MS = 60_000;
const WAIT_MAX_MS = 30 * 60_000;
/** A new device asks within this time, if at all. */
const ASKED_WITHIN_MS = 10 * 60_000;
const LOOK_MS = 5_000;
/** A request usually follows a sign-in directly, and no frame announces it, so polling is faster at first. */
const EXPECTED_WITHIN_MS = 15_000;
const LOOK_SOON_MS = 1_000;
/** How long resend requests wait after a new device's start, and after each poll of its link request. */
const RESEND_PAUSE_MS = 10_000;
/** Whether this device is new to its person's messages, or was told not to get them. */
const EARLIER = "earlier";
/** When a backup is next suggested. */
const SUGGEST_AT = "suggest_backup_at";
/** After a declined restore. A backup that this device created would keep the user's other devices from linking it. */
const SUGGEST_AFTER_MS = 3 * 86_400_000;
const SUGGEST_AGAIN_MS = 30 * 86_400_000;
type Earlier = "new" | "declined" | undefined;

/** Returns the engine's backup, and creates it at the first call. Throws `encryption_unavailable` if the chat has no encryption. */
export function backupOf(engine: Engine): Backup {
  engine.backup ??= new Backup(engine);
  if (engine.isClosed) engine.backup.close();
  return engine.backup;
}

/** Describes devices by their sessions. Users with tokens of another issuer have none. */
export async function describeDevices(api: Api, ids: readonly string[], known: readonly UnverifiedDevice[] = []): Promise<UnverifiedDevice[]> {
  const sessions = ids.length === 0 ? [] : await api.get("/v1/users/me/sessions").then((response) => response.sessions, () => []);
  const listed = sessions.map(({ device_id: device, name, device_type: type, platform, created_at }) => ({ device, name, type, platform, signedIn: Date.parse(created_at) }));
  return ids.map((device) => descriptionIn([...listed, ...known], device));
}

export class Backup {
  offer: Offer = null;
  asking: AskingDevice[] = [];
  private timer: ReturnType<typeof setTimeout> | undefined;
  private due = 0;
  private refusedUntil = 0;
  private wait = WAIT_MIN_MS;
  private isRunning = false;
  private hasChanged = false;
  /** All that was here at some time since it began is in the backup. */
  private isWhole = false;
  private problem: string | null = null;
  private looking: ReturnType<typeof setTimeout> | undefined;
  private devicesChangedAt = 0;
  private isClosed = false;
  /** Set while a backup would be suggested if the user had an encrypted conversation. */
  private awaitsConversation = false;
  /** The number of messages that were restored since the link request started. */
  private came: number | null = null;
  /** Creations, restores and deletions run one at a time, so that none leaves a part of a backup, and each restore reports its own count. */
  private readonly turns = new Turns(1);
  /** A restore has failed after it had stored some messages. */
  private isIncomplete = false;
  private readonly completing = new Retry(async () => {
    if (await this.resume()) await this.engine.restored();
  });
  private readonly api: Api;
  private readonly database: Database;
  private readonly keep: FullEncryption;
  private readonly linkRequest: LinkRequest;
  readonly linkOffer: LinkOffer;
  readonly custody: KeyCustody;

  constructor(private readonly engine: Engine) {
    this.api = engine.api;
    this.database = engine.database;
    this.keep = engine.requireEncryption().encryption;
    this.custody = new KeyCustody(this.api, this.database);
    this.linkRequest = new LinkRequest(engine.device, this.api, this.keep);
    this.linkOffer = new LinkOffer(this.api, this.keep);
  }

  /** Handles a new thread, or a new or changed message. */
  changed(): void {
    this.hasChanged = true;
    this.schedule(SOON_MS);
    if (this.awaitsConversation && [...this.engine.threads.values()].some(({ readable }) => !readable)) this.setOffer("suggested");
  }

  /** This device adds to another backup now, which lacks what is here. */
  private begun(): void {
    this.isWhole = false;
    this.refusedUntil = 0;
    this.schedule(0);
  }

  private schedule(wait: number): void {
    const due = Math.max(Date.now() + wait, this.refusedUntil);
    if (this.isClosed || this.isRunning || (this.due !== 0 && this.due <= due)) return;
    clearTimeout(this.timer);
    this.due = due;
    this.timer = setTimeout(() => void this.run(), due - Date.now());
  }

  /** Uploads all messages that are not in the backup yet. */
  async flush(): Promise<void> {
    try {
      while (!this.isClosed && (await this.keep.backUp()));
    } catch (error) {
      // The module then forgets the key, so only one call receives this error.
      if (error instanceof EncryptionError && error.code === "backup_exists") await this.replaced().catch(() => undefined);
      throw error;
    } finally {
      // An upload also merges the warnings and decisions of the user's other devices.
      this.engine.keys?.refresh();
    }
  }

  private async run(): Promise<void> {
    this.due = 0;
    this.isRunning = true;
    this.hasChanged = false;
    try {
      await this.flush();
      this.wait = WAIT_MIN_MS;
      this.refusedUntil = 0;
      this.problem = null;
      this.isWhole = true;
    } catch (error) {
      this.problem = failureOf(error).code;
      this.refusedUntil = Date.now() + this.wait;
      this.wait = Math.min(this.wait * 2, WAIT_MAX_MS);
    }
    // No frame reports that the key was saved on another device.
    if (this.offer === "suggested" && !this.hasChanged && (await this.keep.recoveryKey().catch(() => null)) !== null) await this.checkKey().catch(() => undefined);
    this.isRunning = false;
    this.scheduleNext();
  }

  /** A message that arrived at the end of an upload must not wait for the periodic one. */
  private scheduleNext(): void {
    this.schedule(this.hasChanged ? SOON_MS : REST_MS);
  }

  private async replaced(): Promise<void> {
    await this.remember(undefined);
    this.setOffer((await this.exists()) ? "replaced" : "ended");
  }

  private setOffer(offer: Offer): void {
    this.awaitsConversation = false;
    if (offer !== "new") this.resumeResends();
    if (this.offer === offer) return;
    this.offer = offer;
    this.engine.push({ t: "offer", offer });
  }

  /** A resend request from a device that is not linked yet would show the contact a warning. */
  private pauseResends(): void {
    const { upkeep } = this.engine.core;
    if (upkeep) upkeep.pausedUntil = Date.now() + RESEND_PAUSE_MS;
  }

  private resumeResends(): void {
    const { upkeep } = this.engine.core;
    if (!upkeep?.pausedUntil) return;
    upkeep.pausedUntil = 0;
    upkeep.recover();
  }

  /** Fetches the devices of a contact who has a warning. They may have linked the device while this one was offline. */
  recheck(user: string): void {
    this.keep.take({ t: "device", user_id: user }).then(({ recover }) => recover && this.engine.core.upkeep?.recover()).catch(() => undefined);
  }

  /** Calls {@link recheck} for every contact who has a warning. */
  recheckAll(): void {
    for (const user of new Set(this.engine.keyNews.map((news) => news.user))) this.recheck(user);
  }

  private remember(earlier: Earlier): Promise<void> {
    return this.database.setValue(EARLIER, earlier);
  }

  private async exists(): Promise<boolean> {
    return (await this.keep.backupState()).state !== "none";
  }

  /** The device has published its first keys: it has nothing from before. */
  arrived(): Promise<void> {
    this.pauseResends();
    return this.remember("new");
  }

  /** Handles a new connection. Continues an interrupted restore, and returns whether there was one. */
  async connected(): Promise<boolean> {
    const { revisions } = this.engine;
    const revision = revisions.of("account", "private_data");
    this.schedule(SOON_MS);
    revisions.ifChanged("link requests", revision, () => this.look()).catch(() => undefined);
    this.recheckAll();
    // The check of the keys has merged the warnings and decisions of the user's other devices.
    this.engine.keys?.refresh();
    return this.resume(() => revisions.ifChanged("offer", revision, () => this.renewOffer()));
  }

  /** Continues an interrupted restore, or calls `otherwise`. Returns whether there was one. */
  private resume(otherwise?: () => Promise<void>): Promise<boolean> {
    return this.turns.take(async () => {
      const messages = await this.keep.resumeRestore().catch((error: unknown) => this.interrupted(error));
      this.isIncomplete = false;
      await (messages === null ? otherwise?.() : this.restored(messages));
      return messages !== null;
    });
  }

  /** Displays what a failed restore has stored, continues it in the background, and rethrows its error. */
  private async interrupted(error: unknown): Promise<never> {
    if (!this.isIncomplete && (await this.keep.recoveryKey()) !== null) {
      this.isIncomplete = true;
      this.completing.start();
      await this.engine.restored();
    }
    throw error;
  }

  /** Suggests saving the key of this device's backup, or withdraws the suggestion. Returns whether the key is unsaved. */
  private async checkKey(): Promise<boolean> {
    const isUnsaved = await this.custody.isUnsaved();
    if (!isUnsaved) this.setOffer(null);
    else if (this.offer !== "suggested") await this.suggest();
    return isUnsaved;
  }

  /** Returns the user's other devices, without the backup's. */
  async otherDevices(): Promise<{ device_id: string; has_keys: boolean }[]> {
    const { devices } = await this.api.get("/v1/users/{user_id}/devices", { path: { user_id: this.engine.user } });
    return devices.filter(({ device_id }) => device_id !== this.engine.device && device_id !== BACKUP_DEVICE);
  }

  private async renewOffer(): Promise<void> {
    if ((await this.keep.recoveryKey()) !== null) return void (await this.checkKey());
    if (this.offer === "replaced") return;
    const exists = await this.exists();
    const earlier = await this.database.value<Earlier>(EARLIER);
    if (earlier !== "new") return exists ? this.setOffer(earlier === "declined" ? null : "backup") : this.suggest();
    if (exists || (await this.otherDevices()).length > 0) return this.setOffer("new");
    // There was nothing to get; devices that come later have what this one has.
    await this.remember(undefined);
    await this.suggest();
  }

  /** Suggests a backup as soon as the user has an encrypted conversation, unless they have postponed it. */
  private async suggest(): Promise<void> {
    const isDue = ((await this.database.value<number>(SUGGEST_AT)) ?? 0) <= Date.now();
    if (!isDue || this.offer !== "suggested") this.setOffer(null);
    this.awaitsConversation = isDue;
    this.changed();
  }

  private postponeSuggestion(wait = SUGGEST_AGAIN_MS): Promise<void> {
    return this.database.setValue(SUGGEST_AT, Date.now() + wait);
  }

  /** The person does not want what is offered. */
  async decline(): Promise<void> {
    const { offer } = this;
    this.setOffer(null);
    if (offer === "new") await this.postponeSuggestion(SUGGEST_AFTER_MS);
    if (offer === "suggested" || offer === "ended") await this.postponeSuggestion();
    if (offer !== "suggested" && (await this.keep.recoveryKey()) === null) await this.remember("declined");
  }

  async info(): Promise<BackupInfo> {
    const backup = await this.keep.backupState();
    const key = backup.state === "own" ? backup.recoveryKey : null;
    const isKeyUnsaved = key !== null && (await this.checkKey());
    return { key, isKeyUnsaved, exists: backup.state !== "none", isWhole: this.isWhole, problem: this.problem };
  }

  /** Runs before a backup may be created, so that a crash cannot leave one whose key the user is never asked to save. */
  private async expectNewKey(): Promise<void> {
    if (!(await this.exists())) await this.custody.obtained();
  }

  begin(remind: boolean): Promise<string> {
    return this.turns.take(async () => {
      if (remind) await this.expectNewKey();
      const key = await this.keep.beginBackup();
      this.begun();
      if (!remind) await this.keySaved();
      else await this.checkKey().catch(() => this.suggest());
      return key;
    });
  }

  async keySaved(): Promise<void> {
    await this.custody.saved();
    this.setOffer(null);
  }

  private async delete(): Promise<void> {
    // If the deletion is interrupted, the next check of the keys deletes the backup device.
    this.engine.checkedKeys = undefined;
    await this.keep.endBackup();
    // An entry that remains is ignored, and is deleted when the next passkey is added.
    await removeStalePasskeys(this.api).catch(() => undefined);
  }

  end(): Promise<void> {
    return this.turns.take(async () => {
      await this.delete();
      await this.postponeSuggestion();
      this.setOffer(null);
    });
  }

  startOver(): Promise<void> {
    return this.turns.take(async () => {
      // The deletion cannot be undone, so it must not happen if the reset fails.
      this.engine.checkedKeys = undefined;
      await this.keep.resetAccountKey();
      await this.delete();
      await this.remember(undefined);
      await this.postponeSuggestion(0);
      await this.suggest();
    });
  }

  restore(key: string, remind: boolean): Promise<number> {
    return this.turns.take(async () => {
      const messages = await this.keep.restoreBackup(key).catch((error: unknown) => this.interrupted(error));
      await this.restored(messages, !remind);
      return messages;
    });
  }

  private async restored(messages: number, wasKeyEntered = false): Promise<void> {
    this.came = messages;
    await this.remember(undefined);
    await (wasKeyEntered ? this.custody.saved() : this.custody.obtained());
    this.setOffer(null);
    await this.checkKey().catch(() => undefined);
    this.begun();
  }

  ask(wantsReceipt: boolean): Promise<void> {
    return this.turns.take(() => {
      this.came = null;
      return this.linkRequest.start(wantsReceipt);
    });
  }

  asked(): Promise<KeyRequest> {
    if (this.offer === "new") this.pauseResends();
    return this.turns.take(async () => {
      if (this.came !== null) return { state: "restored", messages: this.came };
      const request = await this.linkRequest.poll().catch((error: unknown) => this.interrupted(error));
      if (request.state === "restored") await this.restored(request.messages);
      return request;
    });
  }

  confirm(code: string, accepted: boolean): Promise<void> {
    return this.turns.take(() => this.linkRequest.confirm(code, accepted));
  }

  cancel(): Promise<void> {
    return this.turns.take(() => this.linkRequest.cancel());
  }

  /** Linking transfers the history through the backup, and creates one if there is none. */
  give(code: string): Promise<boolean> {
    return this.turns.take(async () => {
      await this.expectNewKey();
      await this.custody.share().catch(() => undefined);
      if (!(await this.linkOffer.give(code))) return false;
      this.begun();
      await this.checkKey().catch(() => undefined);
      return true;
    });
  }

  /** This person's devices are others now: one that is new may ask soon. */
  devicesChanged(): void {
    this.devicesChangedAt = Date.now();
    void this.look().catch(() => undefined);
  }

  /** Looks which devices ask for messages, and again while one does or may. */
  async look(): Promise<AskingDevice[]> {
    clearTimeout(this.looking);
    try {
      const devices = await this.keep.askingDevices();
      if (devices.join() !== this.asking.map(({ device }) => device).join()) {
        this.asking = await describeDevices(this.api, devices);
        this.engine.push({ t: "asking", devices: this.asking });
      }
      return this.asking;
    } finally {
      clearTimeout(this.looking);
      const elapsed = Date.now() - this.devicesChangedAt;
      const isWorth = this.asking.length > 0 || elapsed < ASKED_WITHIN_MS;
      const pause = elapsed < EXPECTED_WITHIN_MS ? LOOK_SOON_MS : LOOK_MS;
      if (isWorth && !this.isClosed) this.looking = setTimeout(() => void this.look().catch(() => undefined), pause);
    }
  }

  close(): void {
    this.isClosed = true;
    this.completing.close();
    clearTimeout(this.timer);
    clearTimeout(this.looking);
  }
}
