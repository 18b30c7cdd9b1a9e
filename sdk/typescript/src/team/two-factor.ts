/** Two-factor sign-in: answering challenges, signing in with a passkey alone, and managing the user's factors. */
import type { Api } from "../api.js";
import { MessengerError } from "../errors.js";
import type { SignedIn } from "../session.js";
import { call, route } from "./json-calls.js";
import { createPasskey, getPasskey, type PasskeyOptions, type PasskeyResponse } from "./passkeys.js";

export { canUsePasskeys, isBackupPasskey, userOfPasskey, type PasskeyOptions, type PasskeyResponse } from "./passkeys.js";

/** A request to prove or to set up a second factor. */
export interface TwoFactorChallenge {
  readonly challenge: string;
  /** The lifetime of the challenge, in seconds. */
  readonly expires_in: number;
  /** Absent in a sign-in with a passkey alone. */
  readonly user_id?: string;
  /** If true, the answer sets up a new factor. */
  readonly enroll: boolean;
  readonly methods: readonly ("totp" | "passkey" | "recovery_code")[];
  /** If `enroll` is true, the secret for an authenticator app. Show `uri` as a QR code. */
  readonly totp?: { readonly secret: string; readonly uri: string };
  readonly passkey_options?: PasskeyOptions;
}

/** A code from an authenticator app, a recovery code, or the result of {@link answerWithPasskey}. */
export type FactorAnswer = { readonly code: string } | { readonly passkey: PasskeyResponse };

/** An authenticator app or a passkey. */
export interface SecondFactor {
  readonly id: string;
  readonly type: "totp" | "passkey";
  readonly name: string | null;
  readonly created_at: string;
  readonly last_used_at: string | null;
}

export interface TwoFactorStatus {
  readonly enabled: boolean;
  /** Whether the cluster requires a second factor for this account. */
  readonly required: boolean;
  readonly has_password: boolean;
  readonly factors: readonly SecondFactor[];
  readonly recovery_codes_left: number;
  /** The domain on which passkeys work, or `null` if they are not configured. */
  readonly passkey_rp_id: string | null;
}

/** A recent proof of the user's identity. It is valid for ten minutes, on one device. */
export interface Confirmed {
  readonly confirmation: string;
}

export interface AddedFactor extends Confirmed {
  readonly factor_id: string;
  /** Empty unless this is the account's first factor. They are returned only once. */
  readonly recovery_codes: readonly string[];
}

const SETTINGS = "/v1/users/me/two-factor";

/** The challenge of a `two_factor_required` error; `undefined` for any other error. */
export function challengeOf(error: unknown): TwoFactorChallenge | undefined {
  return error instanceof MessengerError ? (error.twoFactor as TwoFactorChallenge | undefined) : undefined;
}

/** Asks the browser for a passkey, or for a new one if the challenge sets up a factor. */
export async function answerWithPasskey({ enroll, passkey_options }: TwoFactorChallenge): Promise<{ passkey: PasskeyResponse }> {
  if (passkey_options === undefined) throw new TypeError("The challenge does not offer a passkey");
  return { passkey: await (enroll ? createPasskey : getPasskey)(passkey_options) };
}

/**
 * The sign-in methods work with an `Api` that has no token. Pass their result to `Session.adopt`:
 *
 *     const challenge = challengeOf(error);
 *     const signedIn = await new TwoFactor(new Api({ servers })).completeSignIn(challenge, { code });
 */
export class TwoFactor {
  readonly #api: Api;

  constructor(api: Api) {
    this.#api = api;
  }

  /**
   * Completes a sign-in. After `invalid_code` or `rate_limited`, the challenge can be answered again. After `invalid_challenge`, start the
   * sign-in again. `recovery_codes` is empty unless the answer set up the account's first factor.
   */
  completeSignIn(
    { challenge }: TwoFactorChallenge,
    answer: FactorAnswer,
    options: { readonly name?: string; readonly device_id?: string } = {},
  ): Promise<SignedIn & { readonly recovery_codes: readonly string[] }> {
    return call(this.#api, "POST", "/v1/auth/two-factor", { challenge, ...answer, ...options });
  }

  /** Starts a sign-in with a passkey alone. */
  startPasskeySignIn(): Promise<TwoFactorChallenge> {
    return call(this.#api, "POST", "/v1/auth/passkey/start");
  }

  /** Completes a sign-in with a passkey alone. */
  signInWithPasskey(
    { challenge }: TwoFactorChallenge,
    answer: { readonly passkey: PasskeyResponse },
    device: { readonly device_id?: string; readonly device_type?: string; readonly platform?: string } = {},
  ): Promise<SignedIn> {
    return call(this.#api, "POST", "/v1/auth/passkey", { challenge, ...answer, ...device });
  }

  status(): Promise<TwoFactorStatus> {
    return call(this.#api, "GET", SETTINGS);
  }

  /** Confirms the user's identity. If the account has a second factor, returns a challenge for {@link confirmWithFactor} instead. */
  async confirm(password?: string): Promise<Confirmed | TwoFactorChallenge> {
    try {
      return await call<Confirmed>(this.#api, "POST", `${SETTINGS}/confirm`, { password });
    } catch (error) {
      const challenge = challengeOf(error);
      if (challenge === undefined) throw error;
      return challenge;
    }
  }

  confirmWithFactor({ challenge }: TwoFactorChallenge, answer: FactorAnswer): Promise<Confirmed> {
    return call(this.#api, "POST", `${SETTINGS}/confirm`, { challenge, ...answer });
  }

  /** Returns the challenge for {@link addFactor}. */
  startSetup({ confirmation }: Confirmed): Promise<TwoFactorChallenge> {
    return call(this.#api, "POST", `${SETTINGS}/setup`, { confirmation });
  }

  /** Adds a passkey, or sets the authenticator app. After the first factor, the user's other devices must sign in again. */
  addFactor({ challenge }: TwoFactorChallenge, answer: FactorAnswer, name?: string): Promise<AddedFactor> {
    return call(this.#api, "POST", `${SETTINGS}/factors`, { challenge, ...answer, name });
  }

  /** Removing the last factor turns two-factor sign-in off. That rejects with `last_sign_in` if the cluster requires it. */
  async removeFactor({ confirmation }: Confirmed, id: string): Promise<void> {
    await call(this.#api, "DELETE", SETTINGS + route`/factors/${id}`, { confirmation });
  }

  /** Returns new recovery codes, which replace all earlier ones. */
  async replaceRecoveryCodes({ confirmation }: Confirmed): Promise<readonly string[]> {
    return (await call<{ recovery_codes: string[] }>(this.#api, "POST", `${SETTINGS}/recovery-codes`, { confirmation })).recovery_codes;
  }
}
