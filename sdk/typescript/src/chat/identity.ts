// Identifies the user of an application that issues its own tokens.
//
// Owns: the device id, and the rules for calling the application's token function.
// Invariant: an engine receives only tokens of the tenant, user and device that it started with, so it never sends as another user.

import type { Identity } from "../core.js";
import { MessengerError } from "../errors.js";
import { alone, newDeviceId } from "../session.js";
import type { Storage } from "../storage/types.js";
import { bearerOf, tokensOf, type Bearer } from "../token.js";

const TIMEOUT_MS = 15_000;

export interface TokenRequest {
  /** A stable id for this browser or app installation. Use it as the token's `did` claim. */
  deviceId: string;
  /** The token that is being replaced, if any. */
  refused: string | undefined;
}

/** Returns a token, or `null` if the user is signed out. It is retried if it throws or takes longer than 15 seconds. */
export type TokenFunction = (request: TokenRequest) => Promise<string | null> | string | null;

const signedOut = (detail: string): MessengerError => new MessengerError("Not signed in", { code: "signed_out", detail });
const noToken = (detail: string, cause?: unknown): MessengerError =>
  new MessengerError("No token", { code: "unreachable", retryable: true, detail, cause });

export function deviceIdIn(storage: Storage): Promise<string> {
  return alone("messenger-sdk device id", async () => {
    const id = (await storage.get("device")) ?? newDeviceId();
    await storage.set("device", id);
    return id;
  });
}

async function mint(token: TokenFunction, request: TokenRequest): Promise<string> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const timeout = new Promise<never>((_, reject) => (timer = setTimeout(() => reject(new Error("timed out")), TIMEOUT_MS)));
  const result: unknown = await Promise.race([Promise.resolve(request).then(token), timeout])
    .catch((cause: unknown) => {
      throw noToken(`the token function failed: ${String(cause)}`, cause);
    })
    .finally(() => clearTimeout(timer));
  if (result === null) throw signedOut("the token function returned null");
  if (typeof result === "string" && /^[\w-]+\.[\w-]+\.[\w-]+$/.test(result.trim())) return result.trim();
  // This is often the error page of a backend that is restarting.
  throw noToken("the token function must return a JWT as a string");
}

/** Waits for a token unless `userId` is given. */
export async function identify(token: TokenFunction, deviceId: string, userId: string | undefined, tenant?: string): Promise<Identity> {
  let expected: Bearer | undefined = userId === undefined ? undefined : { userId, deviceId, tenant };
  const tokens = tokensOf(async (refused) => {
    const minted = await mint(token, { deviceId, refused });
    const bearer = bearerOf(minted);
    expected ??= bearer;
    if (bearer.userId !== expected.userId) throw signedOut(`the token's sub claim is not ${expected.userId}`);
    if (bearer.deviceId !== expected.deviceId) throw signedOut(`the token's did claim is not ${expected.deviceId}`);
    if (bearer.tenant !== expected.tenant) throw signedOut(`the token's messenger_tenant claim is not ${expected.tenant}`);
    return minted;
  });
  return { ...(expected ?? bearerOf(await tokens.token())), tokens };
}
