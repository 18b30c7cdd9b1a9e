/** Where requests and connections take their token from. */
import { MessengerError } from "./errors.js";

/** Supplies access tokens. */
export interface TokenSource {
  /** Returns a valid token, different from `refused` if possible. Rejects with `signed_out` if no token is available. */
  token(refused?: string): Promise<string>;
}

/** Tokens that end within so many seconds are not used any more. */
export const MARGIN_S = 10;

/**
 * Creates a token source from a function, such as one that calls your backend. Each token is cached until it is rejected or about to
 * expire.
 */
export function tokensOf(mint: (refused?: string) => string | Promise<string>): TokenSource {
  let current: Promise<string> | undefined;
  return {
    async token(refused) {
      const before = current;
      const known = await before?.catch(() => undefined);
      if (known !== undefined && known !== refused && (secondsLeft(known) ?? Infinity) > MARGIN_S) return known;
      // Of several that ask at once the first begins, and all get what comes of it.
      if (current === undefined || current === before) current = Promise.resolve(refused).then(mint);
      return current;
    },
  };
}

/** A token's user, device, tenant and expiry claims. */
export interface Claims {
  readonly sub?: unknown;
  readonly did?: unknown;
  readonly messenger_tenant?: unknown;
  readonly exp?: unknown;
}

/** Decodes a token's claims without verifying its signature. */
export function claimsOf(token: string): Claims {
  try {
    const part = (token.split(".")[1] ?? "").replaceAll("-", "+").replaceAll("_", "/");
    const claims: unknown = JSON.parse(new TextDecoder().decode(Uint8Array.from(atob(part), (char) => char.charCodeAt(0))));
    return typeof claims === "object" && claims !== null ? claims : {};
  } catch {
    return {};
  }
}

/** How much longer a token says it is good; `undefined` if it says nothing of an end. */
export function secondsLeft(token: string): number | undefined {
  const { exp } = claimsOf(token);
  return typeof exp === "number" ? exp - Date.now() / 1000 : undefined;
}

/** The user and the device that a token or an API key names. */
export interface Bearer {
  readonly userId: string;
  readonly deviceId: string;
  readonly tenant?: string | undefined;
}

/** Identifies a user in the names of local stores, because user ids repeat between tenants. No id contains a colon. */
export const ownerOf = ({ userId, tenant }: Bearer): string => (tenant ? `${tenant}:${userId}` : userId);

export function bearerOf(token: string): Bearer {
  const { sub: userId, did: deviceId, messenger_tenant: tenant } = claimsOf(token);
  if (typeof userId === "string" && typeof deviceId === "string") return { userId, deviceId, tenant: tenant as string | undefined };
  throw new MessengerError("Invalid token", { code: "protocol", detail: "the sub and did claims are required" });
}
