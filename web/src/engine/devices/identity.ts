// The stored credentials of an account, which the engine and the service worker both use.

import { claimsOf, indexedDbStorage, Session, tokensOf, type Servers, type TokenSource } from "messenger-sdk";
import { CallError } from "../tabs/calls";

/** The storage key of a token from another issuer, for an account without a session. */
export const TOKEN = "token";

export function storageOf(account: string): ReturnType<typeof indexedDbStorage> {
  return indexedDbStorage(`messenger.${account}.session`);
}

interface Identity {
  tokens: TokenSource;
  user: string;
  device: string;
  signOut(): Promise<void>;
}

export async function identityOf(account: string, servers: Servers): Promise<Identity> {
  const storage = storageOf(account);
  const session = await Session.resume({ servers, storage });
  if (session !== undefined) {
    return { tokens: session, user: session.userId, device: session.deviceId, signOut: () => session.signOut() };
  }
  const token = await storage.get(TOKEN);
  if (token === undefined) throw new CallError("token_expired", "not signed in");
  const { sub, did } = claimsOf(token);
  return { tokens: tokensOf(() => token), user: String(sub), device: String(did), signOut: () => storage.delete(TOKEN) };
}
