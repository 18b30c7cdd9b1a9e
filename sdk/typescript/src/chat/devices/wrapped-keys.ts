// Copies of the recovery key on the server, each encrypted with the secret of one passkey.
//
// Owns: the format of those entries, and which of them belong to the current backup.
// Must not know: how a passkey produces its secret.
// Invariant: neither the secret nor the recovery key is sent to the server.

import { fromBase64, toBase64 } from "../../files/sealed.js";
import type { Api } from "../../index.js";
import { CallError } from "../tabs/calls.js";
import { readEntries, readEntry, writeEntry } from "./entries.js";

/** A change of the format needs a new prefix. */
const PREFIX = "recovery-passkey.";
/** The encryption module writes this entry once per backup, with a random nonce, so its value identifies the backup. */
const HEAD = "backup";
const PASSKEYS_MAX = 10;
const NONCE_BYTES = 12;

/** A passkey that unlocks the backup. Binary values are in base64. */
export interface BackupPasskey {
  /** The name of its data entry. */
  entry: string;
  credentialId: string;
  /** The host name of the pages that can use it. */
  host: string;
  /** Milliseconds since 1970. */
  createdAt: number;
  /** The nonce, followed by the encrypted recovery key. */
  wrappedKey: string;
  /** Whether its provider kept a copy off the device when it was added. Earlier releases did not record that. */
  isSynced?: boolean;
}

async function wrappingKey(secret: BufferSource, user: string): Promise<CryptoKey> {
  const material = await crypto.subtle.importKey("raw", secret, "HKDF", false, ["deriveKey"]);
  const info = new TextEncoder().encode(`messenger backup passkey|${user}`);
  const derivation = { name: "HKDF", hash: "SHA-256", salt: new Uint8Array(), info };
  return crypto.subtle.deriveKey(derivation, material, { name: "AES-GCM", length: 256 }, false, ["encrypt", "decrypt"]);
}

export async function wrapKey(recoveryKey: string, secret: BufferSource, user: string): Promise<string> {
  const iv = crypto.getRandomValues(new Uint8Array(NONCE_BYTES));
  const sealed = await crypto.subtle.encrypt(
    { name: "AES-GCM", iv },
    await wrappingKey(secret, user),
    new TextEncoder().encode(recoveryKey),
  );
  return toBase64(Uint8Array.of(...iv, ...new Uint8Array(sealed)));
}

/** Rejects with `wrong_passkey` unless the key was wrapped with this secret and for this user. */
export async function unwrapKey(wrappedKey: string, secret: BufferSource, user: string): Promise<string> {
  try {
    const bytes = fromBase64(wrappedKey);
    const cipher = { name: "AES-GCM", iv: bytes.slice(0, NONCE_BYTES) };
    return new TextDecoder().decode(await crypto.subtle.decrypt(cipher, await wrappingKey(secret, user), bytes.slice(NONCE_BYTES)));
  } catch {
    throw new CallError("wrong_passkey", "this passkey does not unlock the backup");
  }
}

/** Returns `undefined` for an entry that is malformed or belongs to another backup. */
function parse(entry: string, value: string, current: string): BackupPasskey | undefined {
  try {
    const { backup, credentialId, host, createdAt, wrappedKey, isSynced } = JSON.parse(value) as Record<string, unknown>;
    if (backup !== current || typeof host !== "string" || typeof wrappedKey !== "string") return undefined;
    if (typeof credentialId !== "string" || atob(credentialId) === "") return undefined;
    if (typeof createdAt !== "number" || Number.isNaN(new Date(createdAt).getTime())) return undefined;
    return { entry, credentialId, host, createdAt, wrappedKey, ...(typeof isSynced === "boolean" && { isSynced }) };
  } catch {
    return undefined;
  }
}

/** Returns a value that identifies the current backup. It is empty if there is none. */
export async function currentBackup(api: Api): Promise<string> {
  return btoa((await readEntry(api, HEAD)) ?? "");
}

async function load(api: Api): Promise<{ backup: string; passkeys: BackupPasskey[]; stale: string[] }> {
  // The head is read last, so that a passkey of a backup that was just created does not appear stale.
  const entries = await readEntries(api, PREFIX);
  const backup = await currentBackup(api);
  const passkeys = [...entries].flatMap(([name, value]) => parse(name, value, backup) ?? []).sort((a, b) => a.createdAt - b.createdAt);
  return { backup, passkeys, stale: [...entries.keys()].filter((name) => !passkeys.some(({ entry }) => entry === name)) };
}

/** Returns the passkeys of the current backup, oldest first. */
export async function listBackupPasskeys(api: Api): Promise<BackupPasskey[]> {
  return (await load(api)).passkeys;
}

/** Deletes the server's copy of the recovery key for one passkey. */
export function removeBackupPasskey(api: Api, { entry }: Pick<BackupPasskey, "entry">): Promise<void> {
  return writeEntry(api, entry, undefined);
}

/** Deletes the entries of earlier backups. Native clients leave them behind when they delete a backup. */
export async function removeStalePasskeys(api: Api): Promise<void> {
  for (const entry of (await load(api)).stale) await removeBackupPasskey(api, { entry });
}

export async function storePasskey(api: Api, passkey: Omit<BackupPasskey, "entry">): Promise<void> {
  const { backup, passkeys, stale } = await load(api);
  if (backup === "") throw new CallError("conflict", "the backup was deleted");
  if (passkeys.length >= PASSKEYS_MAX) throw new CallError("too_many_passkeys", `a backup can have up to ${String(PASSKEYS_MAX)} passkeys`);
  for (const entry of stale) await removeBackupPasskey(api, { entry });
  await writeEntry(api, PREFIX + crypto.randomUUID(), JSON.stringify({ ...passkey, backup }));
}
