// The secret that locks this device's messages after the server ends its session.
//
// Owns: creating the secret, and its copy in the user's private data on the server.
// Must not know: what the secret encrypts.
// Invariant: the secret is marked as stored only after the server has it, so that nothing is locked with a secret that exists nowhere else.

import type { Api } from "messenger-sdk";
import type { Database } from "#sdk/chat/storage/database";

const ESCROW = "escrow";
/** Signing out does not wait longer for the server to delete the secret. */
const DELETE_MS = 3_000;

export interface Escrow {
  user: string;
  device: string;
  /** 32 bytes in base64. */
  secret: string;
  isStored: boolean;
}

/** The name of a device's entry. Device ids may contain characters that names may not. */
async function entryOf(device: string): Promise<string> {
  const digest = new Uint8Array(await crypto.subtle.digest("SHA-256", new TextEncoder().encode(device)));
  return `unlock.${Array.from(digest, (byte) => byte.toString(16).padStart(2, "0")).join("")}`;
}

function newEscrow(user: string, device: string): Escrow {
  return { user, device, secret: btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(32)))), isStored: false };
}

export function escrowOf(database: Database): Promise<Escrow | undefined> {
  return database.value<Escrow>(ESCROW);
}

/** Returns the server's copy of a device's secret. Only the device's user can read it. */
export async function fetchSecret(api: Api, device: string): Promise<string | undefined> {
  const name = await entryOf(device);
  const { entries } = await api.get("/v1/users/me/data", { query: { prefix: name } });
  return entries.find((entry) => entry.name === name)?.value;
}

/** Ensures that this device has a secret, and that the server has a copy. */
export async function deposit(api: Api, database: Database, user: string, device: string): Promise<void> {
  let escrow = await escrowOf(database);
  if (escrow === undefined) {
    escrow = newEscrow(user, device);
    await database.setValue(ESCROW, escrow);
  }
  if ((await fetchSecret(api, device)) !== escrow.secret) {
    await api.post("/v1/users/me/data", { body: { entries: [{ name: await entryOf(device), value: escrow.secret }] } });
  }
  if (!escrow.isStored) await database.setValue(ESCROW, { ...escrow, isStored: true });
}

/** Deletes the server's copy of a device's secret, so that messages which are locked with it can never be read. */
export async function destroySecret(api: Api, device: string): Promise<void> {
  // Without HTTPS there is no digest, and this device has no secret.
  if (!isSecureContext) return;
  await api.post("/v1/users/me/data", { body: { entries: [{ name: await entryOf(device) }] }, signal: AbortSignal.timeout(DELETE_MS) });
}

/** Deletes both copies of this device's secret before the user signs out. The server's copy is useless alone, so that step may fail. */
export async function withdraw(api: Api, database: Database, user: string, device: string): Promise<void> {
  // If the sign-out is interrupted, the next start finds a secret that is not stored, and deletes this device's messages.
  await database.setValue(ESCROW, newEscrow(user, device));
  await destroySecret(api, device).catch(() => undefined);
}
