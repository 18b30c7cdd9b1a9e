/** Reads the part of an API key that is not secret. */
import { bearerOf, type Bearer } from "../token.js";

const PREFIX = "mk_";

/** Returns the user and the device that an API key or a JWT names. It verifies nothing. */
export function identityOf(token: string): Bearer {
  return ownerOfKey(token) ?? bearerOf(token);
}

function ownerOfKey(token: string): Bearer | undefined {
  if (!token.startsWith(PREFIX)) return undefined;
  try {
    const bytes = Uint8Array.from(atob(token.slice(PREFIX.length).replaceAll("-", "+").replaceAll("_", "/")), (char) => char.charCodeAt(0));
    let at = 0;
    // A key is a Protocol Buffers message that starts with two strings, each shorter than 16,384 bytes.
    const field = (number: number): string => {
      const [tag, low = 0, high = 0] = bytes.subarray(at);
      const [start, length] = low < 128 ? [at + 2, low] : [at + 3, low - 128 + high * 128];
      at = start + length;
      return tag === number * 8 + 2 && at <= bytes.length ? new TextDecoder().decode(bytes.subarray(start, at)) : "";
    };
    const [owner, deviceId] = [field(1), field(2)];
    // The key of a tenant's user names `tenant:user`.
    const [userId, tenant] = owner.split(":").reverse();
    return userId && deviceId ? { userId, deviceId, ...(tenant && { tenant }) } : undefined;
  } catch {
    return undefined;
  }
}
