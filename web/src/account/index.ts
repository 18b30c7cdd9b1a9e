// Runs the SDK's chat for an account of this browser, and adds what happens when its session ends.

import { encryptionClasses } from "#sdk/chat/encryption-classes";
import { Retry } from "#sdk/chat/retry";
import { startEngine } from "#sdk/chat/start";
import { isDeactivation } from "#sdk/chat/failure";
import { Database, deleteDatabases } from "#sdk/chat/storage/database";
import { ownerOf } from "#sdk/token";
import { withDeferred } from "#sdk/chat/tabs/deferred";
import { listHandlers } from "#sdk/chat/tabs/list-handlers";
import type { Running, Start } from "#sdk/chat/tabs/link";
import { ACCOUNT_DELETED } from "#sdk/realtime/live";
import { Api, Servers } from "messenger-sdk";
import { CallError, Chat, type Change } from "messenger-sdk/chat";
import { openEncryption } from "messenger-sdk/encryption";
import { databases, keepInMemory } from "./databases";
import { identityOf } from "./identity";
import { serversOf } from "./servers";

const DELETED = "account_deleted";
const DEACTIVATED = "account_deactivated";
const REVOKED = "device_revoked";

/** The account's calls that are not repeated if the tab that accepted them has closed. */
const ONCE = ["changePassword", "changeEmail", "verifyEmail", "deleteAccount"] as const;

const startWorker = (): Worker => new Worker(new URL("../../../sdk/typescript/src/encryption/worker.ts", import.meta.url), { type: "module" });

/** The node that served this page, and the others that it named. All that use the list move on together. */
const named = document.querySelector<HTMLMetaElement>("meta[name=servers]");
export const SERVERS = new Servers(serversOf(location.origin, named?.content ?? ""));

/** What wakes this device while no page is open. */
const subscription = (): Promise<typeof import("../push/subscription")> => import("../push/subscription");

/** Keeps the messages of a device whose session has ended. */
const retention = (): Promise<typeof import("./retained")> => import("./retained");

/** Asks the browser not to evict messages and keys, and returns whether it agreed. Firefox responds only after the user has decided. */
async function keepStorage(): Promise<boolean> {
  const storage = navigator.storage as Partial<StorageManager> | undefined;
  return (await storage?.persist?.().catch(() => false)) ?? false;
}

/** Locks the messages of an account whose session the server has ended, and returns whether there were any to lock. */
async function retain(account: string): Promise<boolean> {
  // The session is deleted first, so that the next start repeats an interrupted attempt.
  await databases.delete(`messenger.${account}.session`);
  const database = new Database(databases, account);
  try {
    return await (await retention()).retain(database);
  } finally {
    database.close();
  }
}

/** `isInMemory` is set if the browser has no working IndexedDB. */
export function chatOf(account: string, isInMemory?: boolean): Chat {
  const start: Start = (push, lock) => startAccount(account, push, isInMemory, lock);
  return new Chat({ servers: SERVERS, device: () => Promise.resolve({ sharedAs: account, start, once: [...ONCE, "signOut"] }) });
}

export async function startAccount(account: string, push: (changes: Change[]) => void, isInMemory = false, lock?: AbortSignal): Promise<Running> {
  if (isInMemory) await keepInMemory();
  const identity = await identityOf(account, SERVERS).catch(async (error: unknown) => {
    // A sign-in that could not be read is there all the same, and so are the messages.
    if (error instanceof CallError && error.code === "token_expired") {
      await retain(account);
      push([{ t: "signed_out", reason: error.code }]);
    }
    throw error;
  });
  const [user, device] = [ownerOf(identity), identity.deviceId];
  const isProtected = keepStorage();
  const api = new Api({ servers: SERVERS, tokens: identity.tokens });
  const database = new Database(databases, account);
  if ((await database.tables.keys("values")).length === 0) await (await retention()).resume(api, database, user, device);
  const engine = await startEngine({
    servers: SERVERS,
    identity,
    database,
    isInMemory,
    isProtected,
    activity: "watched",
    lock,
    push(changes) {
      if (changes.some((it) => it.t === "connection" && it.state === "online") && engine.encryption?.isPersistent) prepareIfChanged();
      push(changes);
    },
    openEncryption: (options) => openEncryption({ ...options, startWorker }),
    loadEncryptionClasses: () => encryptionClasses,
    forgetEncryption: async (...ids) => (await import("#sdk/encryption/keep")).forgetKeptDevice(...ids),
    onState(state) {
      if (state.state === "ended" && state.reason === "signed_out") void signedOut(isDeactivation(state.detail) ? DEACTIVATED : state.detail === ACCOUNT_DELETED ? DELETED : REVOKED);
    },
  });
  const preparing = new Retry(async () => (await retention()).prepare(api, database, user, device));
  let preparedAt: string | undefined;
  /** Another client may have deleted the server's copy of this device's secret. */
  const prepareIfChanged = (): void => {
    const revision = engine.revisions.of("private_data");
    if (revision === undefined || revision !== preparedAt) preparing.start();
    preparedAt = revision;
  };

  let closing: Promise<void> | undefined;
  const close = async (): Promise<void> => {
    preparing.close();
    await engine.close();
  };
  let ending: Promise<void> = Promise.resolve();
  /** Why the user ended the session on this device. The server then closes the connection too. */
  let chosen: string | null = null;
  /** The user's request to end the session. The connection can close before its response arrives, which is not a revocation. */
  let leaving: Promise<unknown> = Promise.resolve();
  const leave = (request: Promise<unknown>, reason: string): Promise<unknown> => (leaving = request.then(() => (chosen = reason)));
  // Tabs delete the account's databases as soon as they are notified, so the messages are locked first.
  const signedOut = (reason = REVOKED): Promise<void> => {
    ending = ending.then(async () => {
      await leaving.catch(() => undefined);
      await (closing ??= close()).catch(() => undefined);
      const isRetained = chosen === null && reason !== DELETED && (await retain(account).catch(() => false));
      if (!isRetained) await retention().then(({ discard }) => discard(user, device)).catch(() => undefined);
      push([{ t: "signed_out", reason: chosen ?? reason }]);
    });
    return ending;
  };
  const stop = async (): Promise<void> => {
    await (closing ??= close());
    await ending;
  };
  const deleting = (request: Promise<unknown>): Promise<void> => leave(request, DELETED).then(() => void signedOut());
  const signOut = async (): Promise<null> => {
    await subscription().then(({ signOut }) => signOut(engine)).catch(() => undefined);
    // Without a secret, nothing is retained even if this tab is closed in the middle of the sign-out.
    await (await retention()).withdraw(api, database, user, device);
    await leave(identity.signOut(), "").catch((error: unknown) => {
      if (engine.encryption?.isPersistent) preparing.start();
      throw error;
    });
    await signedOut();
    return null;
  };
  const handlers = withDeferred({ ...listHandlers(engine), signOut }, async () => (await import("./deferred-handlers")).deferredHandlers(engine, deleting), true);
  engine.core.connect();
  return { handlers, stop };
}

/** Deletes what this device keeps of an account. */
export async function forget(account: string): Promise<void> {
  const stores = [deleteDatabases(databases, account), databases.delete(`messenger.${account}.session`)];
  const pushes = subscription().then(({ forgetWoken }) => forgetWoken(account));
  await Promise.all([...stores, pushes.catch(() => undefined)]);
}
