import "server-only";

/** Reads a signing key from an environment variable. */
export function secret(name: "CHAT_SECRET" | "SESSION_SECRET"): Uint8Array {
  const key = Buffer.from(process.env[name] ?? "", "base64");
  if (key.length < 32) throw new Error(`${name} must be at least 32 bytes in base64; see README.md`);
  return key;
}
