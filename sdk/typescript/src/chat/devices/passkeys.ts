// Unlocks the backup with a passkey, through the PRF extension of WebAuthn.
//
// These functions run in the calling tab instead of the engine's, and prompt before their first request, because a browser shows the
// prompt only in the focused page and soon after a click. The server verifies nothing: the passkey only produces a secret.

import { fromBase64, toBase64 } from "../../files/sealed.js";
import { prompt } from "../../team/passkeys.js";
import type { Chat } from "../chat.js";
import { CallError } from "../tabs/calls.js";
import { listBackupPasskeys, storePasskey, unwrapKey, wrapKey, type BackupPasskey } from "./wrapped-keys.js";

/** EdDSA, ES256 and RS256. The signatures are not used. */
const ALGORITHMS = [-8, -7, -257];
/** The position of the flags in WebAuthn's authenticator data, and the flag of a passkey that its provider has synced. */
const FLAGS_OFFSET = 32;
const BACKUP_STATE = 0x10;

const random = (): BufferSource => crypto.getRandomValues(new Uint8Array(32));
const prf = (): AuthenticationExtensionsClientInputs => ({ prf: { eval: { first: new TextEncoder().encode("messenger backup") } } });
const idOf = (credential: PublicKeyCredential): string => toBase64(new Uint8Array(credential.rawId));

function userOf(chat: Chat): string {
  const me = chat.me.peek();
  if (me === null) throw new CallError("closed", "the chat is closed");
  return me.id;
}

function secretOf(credential: PublicKeyCredential): Uint8Array<ArrayBuffer> {
  const output = credential.getClientExtensionResults().prf?.results?.first;
  // The copy also accepts a plain array, in case a password manager's extension returns one.
  const secret = new Uint8Array((output ?? []) as ArrayBuffer);
  if (secret.length < 32) throw new CallError("passkey_unsupported", "this passkey does not support the PRF extension");
  return secret;
}

/** An authenticator has different secrets with and without user verification, so every prompt requires it. */
function evaluate(ids: readonly string[]): Promise<PublicKeyCredential> {
  const allowCredentials = ids.map((id) => ({ type: "public-key" as const, id: fromBase64(id) }));
  return prompt(() =>
    navigator.credentials.get({ publicKey: { challenge: random(), allowCredentials, userVerification: "required", extensions: prf() } }),
  );
}

/** Returns the recovery key. */
function unlock(passkeys: readonly BackupPasskey[], credential: PublicKeyCredential, user: string): Promise<string> {
  const used = passkeys.find(({ credentialId }) => credentialId === idOf(credential));
  return unwrapKey(used?.wrappedKey ?? "", secretOf(credential), user);
}

/** Whether this page may be able to use a passkey for the backup. Only an attempt shows whether the user's authenticator can. */
export async function supportsBackupPasskeys(): Promise<boolean> {
  // Passkeys are bound to a host name, and do not work at an IP address.
  if (!("PublicKeyCredential" in globalThis) || /^[\d.]*$|:/.test(location.hostname)) return false;
  try {
    return (await PublicKeyCredential.getClientCapabilities())["extension:prf"] !== false;
  } catch {
    // Some browsers have the extension but not this function.
    return true;
  }
}

/**
 * Creates a passkey that unlocks the backup, and turns the backup on if necessary. The user's password manager displays `name`.
 * A second prompt proves that the passkey unlocks it. Unless `isSynced`, the passkey is lost with its device, so the user must also save
 * the recovery key.
 * Rejects with `passkey_not_used` if the user cancels, `passkey_unsupported`, `wrong_passkey`, `too_many_passkeys` or `backup_exists`.
 */
export async function addBackupPasskey(chat: Chat, name: string): Promise<{ isSynced: boolean }> {
  const user = userOf(chat);
  const host = location.hostname;
  const publicKey: PublicKeyCredentialCreationOptions = {
    rp: { name: host },
    // With the user's id here, the authenticator would overwrite their sign-in passkey. `isBackupPasskey` recognizes this handle.
    user: { id: random(), name, displayName: name },
    challenge: random(),
    pubKeyCredParams: ALGORITHMS.map((alg) => ({ type: "public-key", alg })),
    authenticatorSelection: { residentKey: "preferred", userVerification: "required" },
    extensions: prf(),
  };
  const created = await prompt(() => navigator.credentials.create({ publicKey }));
  const { enabled, results } = created.getClientExtensionResults().prf ?? {};
  // Some authenticators produce the secret only when the passkey is used.
  const expected = enabled === true && results === undefined ? undefined : secretOf(created);
  const used = await evaluate([idOf(created)]);
  const secret = secretOf(used);
  if (expected && expected.join() !== secret.join())
    throw new CallError("passkey_unsupported", "this passkey's secret changes between uses");
  const flags = new Uint8Array((used.response as AuthenticatorAssertionResponse).authenticatorData)[FLAGS_OFFSET] ?? 0;
  const isSynced = (flags & BACKUP_STATE) !== 0;
  if (userOf(chat) !== user) throw new CallError("closed", "the chat belongs to another user");
  const wrappedKey = await wrapKey(await chat.call("beginBackup", { remind: true }), secret, user);
  await storePasskey(chat.api, { credentialId: idOf(created), host, createdAt: Date.now(), wrappedKey, isSynced });
  await unlock(await listBackupPasskeys(chat.api), used, user);
  // This withdraws the suggestion for as long as a synced passkey exists. The key itself is still unsaved.
  await chat.call("backup", {});
  return { isSynced };
}

/**
 * Restores the backup with one of `passkeys`, from `listBackupPasskeys`, and returns the number of restored messages.
 * Rejects with `passkey_not_used`, `passkey_unsupported` or `wrong_passkey`.
 */
export async function restoreWithPasskey(chat: Chat, passkeys: readonly BackupPasskey[]): Promise<number> {
  const credential = await evaluate(passkeys.map(({ credentialId }) => credentialId));
  // Earlier releases did not record whether a passkey is synced, and accepted any passkey in place of the key.
  const remind = passkeys.every(({ isSynced }) => isSynced !== undefined);
  return chat.call("restore", { key: await unlock(passkeys, credential, userOf(chat)), remind });
}
