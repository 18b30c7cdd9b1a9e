/** A device that is signed in to an account of the cluster: its tokens, renewed before they end. */
import { Api, freshKey, type ApiOptions } from "./api.js";
import { MessengerError } from "./errors.js";
import type { Credentials, Registration, SignedIn, User } from "./generated/schema.js";
import type { Storage } from "./storage/types.js";
import { MARGIN_S, type TokenSource } from "./token.js";

/** Where a session's tokens are kept. */
const KEY = "session";
/** It is short enough for the server to accept the suspended tab's refresh token again. */
const LOCK_WAIT_MS = 5_000;

/** The last registration that may be unfinished. With a new key, its retry would find the username taken. */
let unfinished: { username: string; key: string } | undefined;

/** What is kept of a sign-in. */
interface Kept {
  readonly userId: string;
  readonly username: string | null;
  readonly deviceId: string;
  readonly accessToken: string;
  readonly refreshToken: string;
  /** Milliseconds since 1970, by this device's clock. */
  readonly expiresAt: number;
}

export interface SessionOptions extends Pick<ApiOptions, "servers" | "deadline" | "attempt" | "pause"> {
  /** Persists the session across reloads. Each account needs its own storage. */
  readonly storage: Storage;
}

/**
 * The tokens of a signed-in device. Refresh tokens are single-use, so only one refresh runs at a time across all browser tabs, and new
 * tokens are stored before they are used.
 */
export class Session implements TokenSource {
  readonly #api: Api;
  readonly #storage: Storage;
  #kept: Kept;
  #refreshing: Promise<string> | undefined;

  /**
   * Set after a registration or a sign-in with a password. Keep it after signing out, and pass it as `device_token` to the next
   * {@link Session.signIn}: failed attempts by others then cannot block that sign-in. It grants no access.
   */
  readonly deviceToken: string | undefined;

  private constructor(api: Api, storage: Storage, kept: Kept, deviceToken?: string) {
    this.deviceToken = deviceToken;
    this.#api = api;
    this.#storage = storage;
    this.#kept = kept;
  }

  /** Creates an account and signs in. After a temporary failure, call it again to finish the same registration. */
  static async register(options: SessionOptions, registration: Registration): Promise<Session> {
    const body = { ...registration, device_id: registration.device_id ?? newDeviceId() };
    const earlier = unfinished?.username === body.username ? unfinished.key : undefined;
    const key = earlier ?? freshKey();
    if (earlier) unfinished = undefined;
    try {
      return await Session.#begin(options, (api) => api.post("/v1/auth/register", { body, key }));
    } catch (error) {
      if (!(error instanceof MessengerError) || error.retryable) unfinished = { username: body.username, key };
      // The password or the address has changed, so this is another registration.
      else if (earlier && error.code === "idempotency_key_reused") return Session.register(options, body);
      throw error;
    }
  }

  /** Signs in with a password. If the device has signed in before, pass its previous `device_id`. */
  static signIn(options: SessionOptions, credentials: Credentials): Promise<Session> {
    // Named here, so that a repeat after a lost answer does not make a second device.
    const body = { ...credentials, device_id: credentials.device_id ?? newDeviceId() };
    return Session.#begin(options, (api) => api.post("/v1/auth/login", { body }));
  }

  /** Creates a session from the response of another sign-in method. */
  static async adopt(options: SessionOptions, signedIn: SignedIn): Promise<Session> {
    return Session.#begin(options, () => Promise.resolve(signedIn));
  }

  /** Resumes the stored session, if there is one. */
  static async resume(options: SessionOptions): Promise<Session | undefined> {
    const kept = parse(await options.storage.get(KEY));
    return kept && new Session(new Api(options), options.storage, kept);
  }

  static async #begin(options: SessionOptions, signIn: (api: Api) => Promise<SignedIn>): Promise<Session> {
    const api = new Api(options);
    const signedIn = await signIn(api);
    const kept = keep(signedIn);
    await options.storage.set(KEY, JSON.stringify(kept));
    return new Session(api, options.storage, kept, signedIn.device_token);
  }

  get userId(): string {
    return this.#kept.userId;
  }

  get username(): string | null {
    return this.#kept.username;
  }

  get deviceId(): string {
    return this.#kept.deviceId;
  }

  async token(refused?: string): Promise<string> {
    const { accessToken, expiresAt } = this.#kept;
    if (accessToken !== refused && expiresAt - Date.now() > MARGIN_S * 1000) return accessToken;
    this.#refreshing ??= alone(`messenger-sdk refresh ${this.#kept.deviceId}`, () => this.#refresh(refused)).finally(() => {
      this.#refreshing = undefined;
    });
    return this.#refreshing;
  }

  async #refresh(refused: string | undefined): Promise<string> {
    // Another tab may have been first.
    const stored = await this.#storage.get(KEY);
    const kept = parse(stored);
    if (kept?.deviceId !== this.#kept.deviceId) throw signedOut("This device was signed out.");
    this.#kept = kept;
    if (kept.accessToken !== refused && kept.expiresAt - Date.now() > MARGIN_S * 1000) return kept.accessToken;
    const renewed = await this.#api
      .post("/v1/auth/refresh", { body: { refresh_token: kept.refreshToken } })
      .then(keep, (error: unknown) => {
        // A suspension is temporary, so the device keeps its tokens.
        if (!(error instanceof MessengerError) || error.status !== 401 || error.code === "suspended") throw error;
        return error;
      });
    // Another tab has taken over while this one was suspended. Storing the outdated response would sign the device out.
    if ((await this.#storage.get(KEY)) !== stored) return this.#refresh(refused);
    if (renewed instanceof MessengerError) {
      await this.#storage.delete(KEY);
      throw signedOut(renewed.message, renewed);
    }
    await this.#storage.set(KEY, JSON.stringify((this.#kept = renewed)));
    return renewed.accessToken;
  }

  /** Signs this device out. The server deletes the device and its keys. */
  async signOut(): Promise<void> {
    try {
      await new Api({ servers: this.#api.servers, tokens: this }).post("/v1/auth/logout");
    } catch (error) {
      const isOver = error instanceof MessengerError && (error.status === 401 || error.code === "signed_out");
      if (!isOver) throw error;
    }
    await this.#storage.delete(KEY);
  }
}

function keep({ user, device_id, access_token, refresh_token, expires_in }: SignedIn): Kept {
  return {
    userId: user.user_id,
    username: user.username,
    deviceId: device_id,
    accessToken: access_token,
    refreshToken: refresh_token,
    expiresAt: Date.now() + expires_in * 1000,
  };
}

function parse(text: string | undefined): Kept | undefined {
  return text === undefined ? undefined : (JSON.parse(text) as Kept);
}

function signedOut(detail: string, cause?: unknown): MessengerError {
  return new MessengerError("Not signed in", { code: "signed_out", status: 401, detail, cause });
}

export function newDeviceId(): string {
  return `d${freshKey().slice(0, 16)}`;
}

/** Runs `run` under a lock that all tabs share, and takes the lock from a tab that is suspended. A platform without locks has no tabs. */
export async function alone<T>(name: string, run: () => Promise<T>): Promise<T> {
  const locks = (globalThis as { navigator?: Partial<Navigator> }).navigator?.locks;
  let running: Promise<T> | undefined;
  for (const options of [{ signal: AbortSignal.timeout(LOCK_WAIT_MS) }, { steal: true }])
    if (!running) await locks?.request(name, options, () => (running = run())).catch(() => undefined);
  return running ?? run();
}

export type { Credentials, Registration, SignedIn, User };
