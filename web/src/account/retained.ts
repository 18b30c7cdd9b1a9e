// The messages of devices whose session the server ended, for example after a password reset.
//
// Owns: locking them, unlocking them at the same user's next sign-in, and deleting them.
// Must not know: how a user signs in.
// Invariants: the browser keeps nothing that decrypts retained data; the secret is only on the server (see `escrow.ts`). Every step can be
// repeated after a crash.

import { EncryptionError, type Api, type KeptMessage } from "messenger-sdk";
import { forgetEncryption, lockEncryption, unlockEncryption } from "messenger-sdk/encryption";
import type { Millis } from "messenger-sdk/chat";
import type { Database, Known, StoreName } from "#sdk/chat/storage/database";
import { FileStore, type Sending } from "#sdk/chat/files/store";
import { ReadableCache } from "#sdk/chat/storage/readable-cache";
import { QUEUE } from "#sdk/messages/cleartext";
import { deposit, escrowOf, fetchSecret } from "./escrow";
import { UNKNOWN } from "#sdk/chat/messages/holes";
import { rowsIn, type RowChange, type Tables } from "#sdk/storage/tables";
import { withTables } from "./tables";

export { withdraw } from "./escrow";

export interface Retained {
  user: string;
  device: string;
  at: Millis;
  nonce: Uint8Array<ArrayBuffer>;
  /** {@link Content} as encrypted JSON. */
  sealed: ArrayBuffer;
  /** The number of unsent messages that were not retained. The files of unfinished uploads can be too large to copy. */
  lost?: number;
}

/** An account's database, which holds names, titles and drafts. */
interface Content extends Known {
  values: [key: string, value: unknown][];
  /** The unsent messages of readable threads. Those of encrypted threads are in the locked store. */
  outbox?: [key: string, value: unknown][];
  /** The messages without files that were waiting for an upload. */
  held?: Sending[];
  /** The readable messages that the server may be unable to return. */
  messages?: KeptMessage[];
}

/** The most readable messages that are retained, of one thread and of all. */
const THREAD_MESSAGES_MAX = 500;
const MESSAGES_MAX = 5000;

const TABLES: StoreName[] = ["threads", "people", "values"];

function withRetained<T>(use: (tables: Tables<"devices">) => Promise<T>): Promise<T> {
  return withTables("messenger-retained", { devices: null }, use);
}

/** Without `retained`, deletes the row. */
function setRetained(user: string, device: string, retained?: Retained): Promise<void> {
  return withRetained((tables) => tables.write([["devices", [user, device], retained]], true));
}

/** Returns the retained devices, newest first. */
export async function retainedDevices(): Promise<Retained[]> {
  const all = await withRetained((tables) => rowsIn<Retained>(tables, "devices"));
  return all.sort((a, b) => b.at - a.at);
}

/** Derives the secret of the message store and the key of the database's content. */
async function keysOf(secret: string): Promise<{ store: Uint8Array<ArrayBuffer>; content: CryptoKey }> {
  const root = await crypto.subtle.importKey("raw", Uint8Array.from(atob(secret), (char) => char.charCodeAt(0)), "HKDF", false, ["deriveBits", "deriveKey"]);
  const purpose = (info: string): HkdfParams => ({ name: "HKDF", hash: "SHA-256", salt: new Uint8Array(), info: new TextEncoder().encode(info) });
  return {
    store: new Uint8Array(await crypto.subtle.deriveBits(purpose("store"), root, 256)),
    content: await crypto.subtle.deriveKey(purpose("content"), root, { name: "AES-GCM", length: 256 }, false, ["encrypt", "decrypt"]),
  };
}

async function unsentIn(database: Database): Promise<{ outbox: Content["values"]; held: Sending[]; uploads: number }> {
  const [cache, files] = [new ReadableCache(database).tables, new FileStore(database).tables];
  try {
    const sending = await rowsIn<Sending>(files, "sending");
    const held = sending.filter((message) => message.files.length === 0);
    return { outbox: (await cache.entries("values")).filter(([key]) => key.includes(QUEUE)), held, uploads: sending.length - held.length };
  } finally {
    cache.close();
    files.close();
  }
}

/** Returns the newest readable messages. A restore can both end the session and lose them on the server. */
async function recentIn(database: Database): Promise<KeptMessage[]> {
  const cache = new ReadableCache(database);
  try {
    const threads = (await database.known()).threads.filter(({ readable }) => readable);
    let recent: KeptMessage[] = [];
    for (const { id } of threads) {
      recent = [...recent, ...(await cache.history(id, THREAD_MESSAGES_MAX))].sort((a, b) => (a.id < b.id ? 1 : -1)).slice(0, MESSAGES_MAX);
    }
    return recent;
  } finally {
    cache.tables.close();
  }
}

/** Locks the data of an account whose encryption is closed, and returns whether it did. Without a secret on the server, it deletes the store. */
export async function retain(database: Database): Promise<boolean> {
  const escrow = await escrowOf(database);
  if (escrow === undefined) return false;
  const { user, device } = escrow;
  const keys = await keysOf(escrow.secret);
  if (!escrow.isStored || !(await lockEncryption(user, device, keys.store))) {
    await discard(user, device);
    return false;
  }
  // A damaged cache must not cost the locked history.
  const { outbox, held, uploads } = await unsentIn(database).catch(() => ({ outbox: [], held: [], uploads: 0 }));
  const seal = async (content: Content, lost: number): Promise<void> => {
    const nonce = crypto.getRandomValues(new Uint8Array(12));
    const sealed = await crypto.subtle.encrypt({ name: "AES-GCM", iv: nonce }, keys.content, new TextEncoder().encode(JSON.stringify(content)));
    await setRetained(user, device, { user, device, at: Date.now(), nonce, sealed, lost });
  };
  // This deletes the browser's copy of the secret.
  const clear = async (): Promise<void> => {
    const rows = TABLES.map(async (table) => (await database.tables.keys(table)).map((key) => [table, key] as const));
    await database.tables.write((await Promise.all(rows)).flat());
  };
  try {
    const content = { ...(await database.known()), values: await database.tables.entries("values"), outbox, held };
    // The messages are the first to be left out if the cache is damaged or the quota is too small.
    await recentIn(database).then((messages) => seal({ ...content, messages }, uploads)).catch(() => seal(content, uploads));
  } catch {
    // The quota may have no room for a copy. Names and titles can be fetched again, but the locked messages cannot.
    await clear();
    await seal({ threads: [], people: [], values: [] }, uploads + outbox.length + held.length);
  }
  await clear();
  return true;
}

/** Returns `undefined` if the secret is not the one that the data was locked with. */
async function unlock({ user, device, nonce, sealed }: Retained, secret: string): Promise<Content | undefined> {
  try {
    const keys = await keysOf(secret);
    const text = new TextDecoder().decode(await crypto.subtle.decrypt({ name: "AES-GCM", iv: nonce }, keys.content, sealed));
    return (await unlockEncryption(user, device, keys.store)) ? (JSON.parse(text) as Content) : undefined;
  } catch (error) {
    const isWrong = error instanceof EncryptionError ? error.code === "locked" : error instanceof DOMException && error.name === "OperationError";
    if (isWrong) return undefined;
    throw error;
  }
}

/** Unlocks the retained data of a device that has signed in again, into its new database. Deletes the data if its secret was destroyed. */
export async function resume(api: Api, database: Database, user: string, device: string): Promise<void> {
  const [retained] = await withRetained((tables) => tables.get<Retained>("devices", [[user, device]]));
  if (retained === undefined) return;
  const secret = await fetchSecret(api, device);
  const content = secret === undefined ? undefined : await unlock(retained, secret);
  if (content === undefined) return discard(user, device);
  // The cache comes first, because the next write marks the account as resumed.
  const cache = new ReadableCache(database).tables;
  const outbox = (content.outbox ?? []).map((entry) => ["values", ...entry] as const);
  const messages = (content.messages ?? []).map((message): RowChange<"messages"> => ["messages", [message.threadId, message.id], message]);
  await cache.write([...outbox, ...messages], true).finally(() => cache.close());
  const files = new FileStore(database).tables;
  await files.write((content.held ?? []).map((message) => ["sending", message.id, message]), true).finally(() => files.close());
  await database.tables.write([
    // Only the newest messages of readable threads were retained, so their pages are fetched again.
    ...content.threads.map((thread): RowChange<StoreName> => ["threads", thread.id, thread.readable ? { ...thread, holes: [...UNKNOWN] } : thread]),
    ...content.people.map((person) => ["people", person.id, person] as const),
    ...content.values.map((entry) => ["values", ...entry] as const),
  ]);
}

/** Prepares a connected device for the end of its session. Its earlier retained copy, if any, is outdated by then. */
export async function prepare(api: Api, database: Database, user: string, device: string): Promise<void> {
  await setRetained(user, device);
  await deposit(api, database, user, device);
}

/** Deletes a device's messages and keys, whether or not they are locked. */
export async function discard(user: string, device: string): Promise<void> {
  await forgetEncryption(user, device);
  await setRetained(user, device);
}
