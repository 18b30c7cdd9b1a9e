// Links a new device: both sides of the exchange that passes the recovery key to it.
//
// The link code proves the new device to the old one. The new device must also learn that the old one accepted that code, because the
// server can respond to a request too. It therefore appends random digits, the receipt, which the old device publishes after it has
// accepted the code. Without a valid receipt, the user confirms on the new device instead.
//
// Owns: the state of a request and of an offer, and the receipt.
// Must not know: the key exchange, and what a page looks like.
// Invariants: a receipt belongs to one code, and reaches the server only after that code was accepted. The server gets one guess.
// A restart counts before its first request, because the server has seen a request even if it responds with an error.

import { isRetryable } from "../../errors.js";
import type { Api, FullEncryption, KeyRequest } from "../../index.js";
import { CallError } from "../tabs/calls.js";
import { readEntry, writeEntry } from "./entries.js";

const CODE_DIGITS = 8;
const RECEIPT_DIGITS = 6;
/** The entry's value while the old device waits for the code. Other clients write no entry, and accept no receipt digits. */
const PROMISED = "promised";
/** How long a receipt may arrive after the key. */
const RECEIPT_WITHIN_MS = 10_000;
/** The server can force a restart, and each one gives it another chance that the codes of two separate exchanges are equal. */
const RESTARTS_MAX = 4;
const WAITING: KeyRequest = { state: "waiting" };

const entryOf = (device: string): string => `link-receipt.${device}`;

function checkRestarts(count: number): void {
  if (count > RESTARTS_MAX) throw new CallError("link_ended", "the link was restarted too often; start it again on both devices");
}

function newReceipt(): string {
  const [random = 0n] = crypto.getRandomValues(new BigUint64Array(1));
  return String(random % BigInt(10 ** RECEIPT_DIGITS)).padStart(RECEIPT_DIGITS, "0");
}

/** The new device's side. Its methods must not run concurrently. */
export class LinkRequest {
  private request = WAITING;
  private wantsReceipt = false;
  /** The receipt of the current code. It is empty if the code has none, and `undefined` until that is known. */
  private receipt: string | undefined;
  private answeredAt: number | undefined;
  /** It outlasts the request, which the server can restart at any time. */
  private wasReceiptWrong = false;
  private restarts = 0;

  constructor(
    private readonly device: string,
    private readonly api: Api,
    private readonly encryption: FullEncryption,
  ) {}

  async start(wantsReceipt: boolean, restarts = 0): Promise<void> {
    this.restarts = restarts;
    checkRestarts(restarts);
    this.wantsReceipt = wantsReceipt;
    await this.reset();
    await this.encryption.askForKey();
    this.request = WAITING;
  }

  /** Withdraws the request. It starts again if another tab still polls it. */
  async cancel(): Promise<void> {
    // The module rejects this call if the request has already ended.
    await this.encryption.confirmLink(false).catch(() => undefined);
    await this.reset();
  }

  private async reset(): Promise<void> {
    this.request = { state: "refused" };
    this.receipt = this.answeredAt = undefined;
    if (this.wantsReceipt) await writeEntry(this.api, entryOf(this.device), undefined);
  }

  /** Advances the request. After a wrong code, it starts a new one. */
  async poll(): Promise<KeyRequest> {
    try {
      if (this.request.state === "refused") await this.start(this.wantsReceipt, this.restarts + 1);
      else this.request = await this.withReceipt(await this.encryption.asked());
    } catch (error) {
      // The code stays on the screen, and the next poll continues.
      if (!isRetryable(error)) throw error;
    }
    return this.request.state === "refused" ? WAITING : this.request;
  }

  /** Appends the receipt to a code, and confirms the link if the old device has published it. */
  private async withReceipt(request: KeyRequest): Promise<KeyRequest> {
    if (request.state !== "code" || !this.wantsReceipt) return request;
    const read = (): Promise<string | undefined> => readEntry(this.api, entryOf(this.device));
    this.receipt ??= (await read()) === PROMISED ? newReceipt() : "";
    if (this.receipt === "") return request;
    const shown = { ...request, code: `${request.code} ${this.receipt.slice(0, 3)} ${this.receipt.slice(3)}` };
    if (request.answered !== true || this.wasReceiptWrong) return shown;
    this.answeredAt ??= Date.now();
    const published = await read();
    if (published === PROMISED) return { ...shown, answered: Date.now() > this.answeredAt + RECEIPT_WITHIN_MS };
    this.wasReceiptWrong = published !== this.receipt;
    if (this.wasReceiptWrong) return shown;
    await this.encryption.confirmLink(true);
    return { ...shown, answered: false, confirmed: true };
  }

  /** Passes on the user's reply. It applies only to the code that the user saw, because a request can restart at any time. */
  async confirm(code: string, accepted: boolean): Promise<void> {
    const { request } = this;
    if (request.state === "code" && request.code === code && request.answered === true) await this.encryption.confirmLink(accepted);
  }
}

/** The old device's side. */
export class LinkOffer {
  private device = "";
  private hasReceipt = false;
  /** Whether the last code was wrong or ended with an error. The dialog then starts the next offer by itself. */
  private hasCodeFailed = false;
  private restarts = 0;

  constructor(
    private readonly api: Api,
    private readonly encryption: FullEncryption,
  ) {}

  async start(device: string, hasReceipt: boolean, restarts = this.hasCodeFailed ? this.restarts + 1 : 0): Promise<void> {
    this.restarts = restarts;
    this.hasCodeFailed = false;
    checkRestarts(restarts);
    if (hasReceipt) await writeEntry(this.api, entryOf(device), PROMISED);
    await this.encryption.offerKey(device);
    this.device = device;
    this.hasReceipt = hasReceipt;
  }

  async isShown(): Promise<boolean> {
    try {
      const { state } = await this.encryption.offered();
      if (state === "withdrawn") await this.start(this.device, this.hasReceipt, this.restarts + 1);
      return state === "shown";
    } catch (error) {
      if (isRetryable(error)) return false;
      throw error;
    }
  }

  /** Passes the recovery key if the code is correct, and returns whether it was. */
  async give(code: string): Promise<boolean> {
    const { device, hasReceipt } = this;
    const digits = code.replace(/\D/g, "");
    // An empty code means that the user has cancelled.
    this.hasCodeFailed = digits !== "";
    if (!(await this.encryption.giveKey(hasReceipt ? digits.slice(0, CODE_DIGITS) : code))) return false;
    this.hasCodeFailed = false;
    if (!hasReceipt) return true;
    // If this fails, the new device asks the user to confirm.
    await writeEntry(this.api, entryOf(device), digits.slice(CODE_DIGITS) || undefined).catch(() => undefined);
    return true;
  }
}
