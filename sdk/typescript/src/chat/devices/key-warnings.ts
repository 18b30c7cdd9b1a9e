// The warnings about other users' keys that pages display.
//
// Owns: when the warnings are read from the key store, the notices that the key store does not keep, and what follows a decision.
// Must not know: which change causes a warning, and what a warning looks like.
// Invariant: a decision accepts only warnings that pages have received.

import type { DeviceNews, Encryption } from "../../index.js";
import type { Engine } from "../engine.js";
import type { KeyNews } from "../model.js";
import { Retry } from "../retry.js";
import { migrateVerified } from "./migrations.js";

const NOTICES = "key_news";

const isChange = ({ kind }: KeyNews): boolean => kind.startsWith("new_");
const isSameDevice = (a: KeyNews, b: Pick<KeyNews, "user" | "device">): boolean => a.user === b.user && a.device === b.device;
const idOf = ({ id, kind, device, at }: KeyNews): string => id ?? `${kind} ${device} ${at}`;

export class KeyWarnings {
  /** What pages have received. */
  news: KeyNews[] = [];
  #warnings: KeyNews[] = [];
  /** Invalid keys, held resends, and key changes that the key store lacks because it is custom or an earlier release reported them. */
  #notices: KeyNews[] = [];
  readonly #reading = new Retry(() => this.#read());

  constructor(
    private readonly engine: Engine,
    private readonly store: Encryption | undefined,
  ) {}

  /** Runs before any send, so that a contact who was verified with an earlier release is protected too. */
  async load(): Promise<void> {
    const { database } = this.engine;
    this.#notices = (await database.value<KeyNews[]>(NOTICES)) ?? [];
    await migrateVerified(database, this.store);
    await this.#read();
  }

  /** Reads the warnings again in the background. */
  refresh(): void {
    this.#reading.start();
  }

  heard({ type: kind, userId: user, deviceId: device }: Extract<DeviceNews, { deviceId: string }>): void {
    this.refresh();
    // A warning outlasts its device, which may have received messages before it was removed.
    if (kind === "gone") return;
    const others = (isReplaced: (old: KeyNews) => boolean): KeyNews[] =>
      this.#notices.filter((old) => !isSameDevice(old, { user, device }) || !isReplaced(old));
    if (kind === "device_signed") return void this.#publish(others(() => true));
    const notice = { kind, user, device, at: Date.now() };
    if (isChange(notice)) {
      this.engine.backup?.recheck(user);
      this.engine.backup?.changed();
      if (this.store?.keyWarnings) return;
    }
    void this.#publish([...others((old) => old.kind === kind), notice]);
  }

  /** Without `ids`, dismisses all published warnings about the user. */
  async dismiss(user: string, ids?: readonly string[]): Promise<void> {
    const chosen = ids ?? this.news.map(idOf);
    const isChosen = (item: KeyNews): boolean => item.user === user && chosen.includes(idOf(item));
    await this.store?.acceptKeys?.(user, this.#warnings.filter(isChosen).map(idOf));
    await this.#publish(this.#notices.filter((item) => !isChosen(item)));
    await this.decided();
  }

  /** The user has accepted or verified keys. */
  async decided(): Promise<void> {
    this.engine.backup?.changed();
    this.engine.trustChanged();
    await this.#read();
  }

  async #read(): Promise<void> {
    const stored = (await this.store?.keyWarnings?.()) ?? [];
    const warnings = stored.map(({ type: kind, userId: user, deviceId: device, ...rest }) => ({ ...rest, kind, user, device }));
    const hasEnded = (old: KeyNews): boolean => !warnings.some((it) => it.id === old.id && it.holdsMessages === old.holdsMessages);
    // The backup also delivers the decisions of the user's other devices.
    if (this.#warnings.some(hasEnded)) this.engine.trustChanged();
    this.#warnings = warnings;
    await this.#publish(this.#notices.filter((item) => !isChange(item) || !warnings.some((it) => isSameDevice(it, item))));
  }

  async #publish(notices: KeyNews[]): Promise<void> {
    const isStored = JSON.stringify(notices) === JSON.stringify(this.#notices);
    this.#notices = notices;
    const news = [...notices.map((item) => ({ ...item, id: idOf(item) })), ...this.#warnings].sort((a, b) => a.at - b.at);
    if (JSON.stringify(news) !== JSON.stringify(this.news)) this.engine.push({ t: "keys", news: (this.news = news) });
    // If the browser cannot store the notices, they apply for as long as the engine runs.
    if (!isStored) await this.engine.database.setValue(NOTICES, notices).catch(() => undefined);
  }

  close(): void {
    this.#reading.close();
  }
}
