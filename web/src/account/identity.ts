// The stored credentials of an account, which the engine and the service worker both use.

import type { Identity } from "#sdk/core";
import { storageIn } from "#sdk/storage/tables";
import { claimsOf, indexedDbStorage, Session, tokensOf, type Servers, type Storage } from "messenger-sdk";
import { CallError } from "messenger-sdk/chat";
import { databases, isInMemory } from "./databases";

/** The storage key of a token from another issuer, for an account without a session. */
export const TOKEN = "token";

export function storageOf(account: string): Storage {
  const name = `messenger.${account}.session`;
  return isInMemory() ? storageIn(databases.open(name, { values: null })) : indexedDbStorage(name);
}

export async function identityOf(account: string, servers: Servers): Promise<Identity & { signOut(): Promise<void> }> {
  const storage = storageOf(account);
  const session = await Session.resume({ servers, storage });
  if (session !== undefined) {
    return { tokens: session, userId: session.userId, deviceId: session.deviceId, signOut: () => session.signOut() };
  }
  const token = await storage.get(TOKEN);
  if (token === undefined) throw new CallError("token_expired", "not signed in");
  const { sub, did, messenger_tenant: tenant } = claimsOf(token);
  return {
    tokens: tokensOf(() => token),
    userId: String(sub),
    deviceId: String(did),
    tenant: tenant as string | undefined,
    signOut: () => storage.delete(TOKEN),
  };
}
