/** Replaces `messenger-sdk/encryption` in React Native, so that code shared with a web app can be bundled. */
import { EncryptionError } from "../encryption/types.js";

function unavailable(): Promise<never> {
  const message = "end-to-end encryption requires WebAssembly, which React Native lacks; use server-readable threads";
  return Promise.reject(new EncryptionError({ code: "encryption_unavailable", message, retryable: false }));
}

export { unavailable as lockEncryption, unavailable as openEncryption, unavailable as unlockEncryption };

/** Succeeds, because the device has no keys to delete and signing out must not fail. */
export function forgetEncryption(): Promise<void> {
  return Promise.resolve();
}
