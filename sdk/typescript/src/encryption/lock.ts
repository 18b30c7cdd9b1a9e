/** Locks a device's store in a browser with a secret that the application keeps elsewhere. In a tenant, `userId` is `tenant:user`. */
import { forgetKeptDevice } from "./keep.js";
import { keyOf, nameOf, putKey, recordOf } from "./store-key.js";
import { EncryptionError } from "./types.js";

function lockOf(secret: Uint8Array<ArrayBuffer>): Promise<CryptoKey> {
  if (secret.length !== 32) throw new TypeError("the secret must be 32 bytes");
  return crypto.subtle.importKey("raw", secret, "AES-GCM", false, ["encrypt", "decrypt"]);
}

/**
 * Encrypts the key of a device's store with `secret` (32 random bytes), so that the store cannot be read with anything in this browser.
 * Close its encryption first. Returns whether the device has a store. A store that is already locked keeps its first secret.
 */
export async function lockEncryption(userId: string, deviceId: string, secret: Uint8Array<ArrayBuffer>): Promise<boolean> {
  const lock = await lockOf(secret);
  const name = nameOf(userId, deviceId);
  const record = await recordOf(name);
  if (record?.wrapping) await putKey(name, await keyOf(record), record.isPaged === true, lock);
  return record !== undefined;
}

/** Reverses {@link lockEncryption}, and returns whether the device has a store. Rejects with `locked` if the secret is wrong. */
export async function unlockEncryption(userId: string, deviceId: string, secret: Uint8Array<ArrayBuffer>): Promise<boolean> {
  const lock = await lockOf(secret);
  const name = nameOf(userId, deviceId);
  const record = await recordOf(name);
  if (record && !record.wrapping) {
    const key = await keyOf(record, lock).catch(() => {
      throw new EncryptionError({ code: "locked", message: "the secret does not unlock this device's store", retryable: false });
    });
    await putKey(name, key, record.isPaged === true);
  }
  return record !== undefined;
}

/** Deletes a device's keys and messages from this browser, for example on sign-out. Close its encryption first. In a tenant, pass `tenant:user`. */
export function forgetEncryption(userId: string, deviceId: string): Promise<void> {
  return forgetKeptDevice(userId, deviceId);
}
