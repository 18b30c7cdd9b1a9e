/** Converts between the API's JSON and the browser's passkey functions. */
import { MessengerError } from "../errors.js";

/** The options of `navigator.credentials`, with binary values in base64url. */
export type PasskeyOptions = Readonly<Record<string, unknown>>;

/** A `PublicKeyCredential` as JSON. */
export interface PasskeyResponse {
  readonly rawId: string;
  readonly response: Readonly<Record<string, unknown>>;
}

function decode(text: unknown): Uint8Array<ArrayBuffer> {
  return Uint8Array.from(atob(String(text).replaceAll("-", "+").replaceAll("_", "/")), (char) => char.charCodeAt(0));
}

function encode(bytes: ArrayBuffer): string {
  return btoa(String.fromCharCode(...new Uint8Array(bytes))).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
}

function withId<T extends { id: unknown }>(item: T): T {
  return { ...item, id: decode(item.id) };
}

function descriptors(list: unknown): PublicKeyCredentialDescriptor[] {
  return ((list ?? []) as PublicKeyCredentialDescriptor[]).map(withId);
}

/** Whether this page can use passkeys that are bound to `rpId`, the `passkey_rp_id` that the server reports. */
export function canUsePasskeys(rpId: string | null | undefined): boolean {
  return typeof rpId === "string" && "PublicKeyCredential" in globalThis && `.${location.hostname}`.endsWith(`.${rpId}`);
}

/** Runs a browser prompt, and converts its failure to a `MessengerError`. */
export async function prompt(ask: () => Promise<Credential | null>): Promise<PublicKeyCredential> {
  let cause: unknown;
  try {
    const credential = await ask();
    if (credential !== null) return credential as PublicKeyCredential;
  } catch (error) {
    cause = error;
  }
  // Browsers do not reveal whether the user cancelled or has no passkey.
  const code = cause instanceof Error && cause.name === "InvalidStateError" ? "passkey_exists" : "passkey_not_used";
  throw new MessengerError("No passkey was used", { code, detail: cause instanceof Error ? cause.message : "", cause });
}

/** Asks the browser to create a passkey. Rejects with `passkey_not_used`, or `passkey_exists` if the authenticator already has one. */
export async function createPasskey(options: PasskeyOptions): Promise<PasskeyResponse> {
  const user = withId(options["user"] as PublicKeyCredentialUserEntity);
  const publicKey = { ...options, user, challenge: decode(options["challenge"]), excludeCredentials: descriptors(options["excludeCredentials"]) };
  const credential = await prompt(() => navigator.credentials.create({ publicKey: publicKey as unknown as PublicKeyCredentialCreationOptions }));
  const response = credential.response as AuthenticatorAttestationResponse;
  // Some password managers omit this method.
  const transports = (response as Partial<AuthenticatorAttestationResponse>).getTransports?.() ?? [];
  return { rawId: encode(credential.rawId), response: { clientDataJSON: encode(response.clientDataJSON), attestationObject: encode(response.attestationObject), transports } };
}

/** Asks the browser to sign a challenge with a passkey. Rejects with `passkey_not_used`. */
export async function getPasskey(options: PasskeyOptions): Promise<PasskeyResponse> {
  const publicKey = { ...options, challenge: decode(options["challenge"]), allowCredentials: descriptors(options["allowCredentials"]) };
  const credential = await prompt(() => navigator.credentials.get({ publicKey }));
  const { clientDataJSON, authenticatorData, signature, userHandle } = credential.response as AuthenticatorAssertionResponse;
  const signed = { clientDataJSON: encode(clientDataJSON), authenticatorData: encode(authenticatorData), signature: encode(signature) };
  return { rawId: encode(credential.rawId), response: { ...signed, userHandle: userHandle && encode(userHandle) } };
}

/** The id of the user whom a passkey's response names. The server has not verified it yet. */
export function userOfPasskey({ response }: PasskeyResponse): string | undefined {
  const handle = response["userHandle"];
  return typeof handle === "string" ? new TextDecoder().decode(decode(handle)).replaceAll("\0", "") : undefined;
}

/** Whether the user chose the passkey of a message backup, which cannot sign in. Its handle is 32 random bytes instead of a user id. */
export function isBackupPasskey(passkey: PasskeyResponse): boolean {
  const user = userOfPasskey(passkey);
  return user !== undefined && decode(passkey.response["userHandle"]).length === 32 && /[^\w.~-]/.test(user);
}
