// Starts the engine of an account, in the tab that holds its lock.

import { Api, Live, SendFields, Servers, tokensOf, type CallCluster, type FullEncryption, type LiveState } from "messenger-sdk";
import type { Change, Durability } from "../model";
import { Database } from "./storage/database";
import { withLifetime } from "./messages/disappearing";
import { openKeep } from "./storage/encrypted";
import { Engine } from "./engine";
import { handlersOf } from "./tabs/handlers";
import { identityOf, storageOf, TOKEN } from "./devices/identity";
import type { Running } from "./tabs/link";
import { withMarks } from "./messages/marks";
import { unnamed } from "./users/people";
import { CallError } from "./tabs/calls";
import { Retry } from "./retry";
import { serversOf } from "./servers";
import { storesOf, type Kinds } from "./storage/stores";

const DELETED = "account_deleted";
const REVOKED = "device_revoked";

/** The node that served this page, and the others that it named. All that use the list move on together. */
const named = document.querySelector<HTMLMetaElement>("meta[name=servers]");
export const SERVERS = new Servers(serversOf(location.origin, named?.content ?? ""));

/** What wakes this device while no page is open. */
const subscription = (): Promise<typeof import("../push/subscription")> => import("../push/subscription");

/** Keeps the messages of a device whose session has ended. */
const retention = (): Promise<typeof import("./devices/retained")> => import("./devices/retained");

/** Asks the browser not to evict messages and keys, and returns whether it agreed. Firefox responds only after the user has decided. */
async function keepStorage(): Promise<boolean> {
  const storage = navigator.storage as Partial<StorageManager> | undefined;
  return (await storage?.persist?.().catch(() => false)) ?? false;
}

async function durabilityOf({ store }: FullEncryption, isGranted: Promise<boolean>): Promise<Durability> {
  if (store === "memory") return isSecureContext ? "memory" : "insecure";
  if (store === "indexeddb") return "private";
  return (await isGranted) ? "durable" : "evictable";
}

/** Locks the messages of an account whose session the server has ended, and returns whether there were any to lock. */
async function retain(account: string): Promise<boolean> {
  // The session is deleted first, so that the next start repeats an interrupted attempt.
  await Database.delete(`messenger.${account}.session`);
  const database = await Database.open(`messenger.${account}`);
  try {
    return await (await retention()).retain(database);
  } finally {
    database.close();
  }
}

/** `isInMemory` is set if the browser has no working IndexedDB. */
export async function startEngine(account: string, push: (changes: Change[]) => void, isInMemory = false): Promise<Running> {
  if (isInMemory) await (await import("./storage/in-memory")).keepInMemory();
  const identity = await identityOf(account, SERVERS).catch(async (error: unknown) => {
    // A sign-in that could not be read is there all the same, and so are the messages.
    if (error instanceof CallError && error.code === "token_expired") {
      await retain(account);
      push([{ t: "signed_out", reason: error.code }]);
    }
    throw error;
  });
  const { user, device } = identity;
  const isGranted = keepStorage();
  const api = new Api({ servers: SERVERS, tokens: identity.tokens });
  const call: CallCluster = async ({ method, path, idempotencyKey, body }) => {
    const { status, body: text } = await api.answer({ method, path, key: idempotencyKey, body });
    return { status, body: text };
  };
  const database = await Database.open(`messenger.${account}`);
  const isFirstStart = (await database.run(["values"], "readonly", ({ values }) => values.count())) === 0;
  if (isFirstStart) await (await retention()).resume(api, database, user, device);
  const send = withLifetime(call, database, (thread) => engine.thread(thread).ttl);
  const fields = new SendFields();
  const opening = openKeep(user, device, (request) => send(fields.call(request)), (news) => engine.heard(news), isInMemory);
  // A failure is handled below, but may occur before then.
  opening.catch(() => undefined);
  // The list does not wait for the encryption, which has only the last messages to add.
  const known = await database.known();
  push([{ t: "known", me: known.people.find(({ id }) => id === user) ?? unnamed(user), ...known }]);
  const kinds: Kinds = {
    isReadable: (thread) => engine.threads.get(thread)?.readable === true,
    threads: () => [...engine.threads.values()],
    sawEncrypted: (thread) => engine.sawEncrypted(thread),
    sawContent: (thread) => engine.dispute(thread),
  };
  const keep = storesOf(await withMarks(await opening, fields, database), kinds, database.name, send);
  const engine: Engine = new Engine(user, device, api, database, keep, push);
  await engine.load(known);
  void durabilityOf(keep, isGranted).then((durability) => engine.setDurability(durability));
  const preparing = new Retry(async () => (await retention()).prepare(api, database, user, device));

  let closing: Promise<void> | undefined;
  const close = async (): Promise<void> => {
    removeEventListener("online", wake);
    document.removeEventListener("visibilitychange", wake);
    preparing.close();
    await live.close();
    await engine.close();
  };
  let ending: Promise<void> = Promise.resolve();
  /** Why the user ended the session on this device. The server then closes the connection too. */
  let chosen: string | null = null;
  /** The user's request to end the session. The connection can close before its response arrives, which is not a revocation. */
  let leaving: Promise<unknown> = Promise.resolve();
  const leave = (request: Promise<unknown>, reason: string): Promise<unknown> => (leaving = request.then(() => (chosen = reason)));
  // Tabs delete the account's databases as soon as they are notified, so the messages are locked first.
  const signedOut = (): Promise<void> => {
    ending = ending.then(async () => {
      await leaving.catch(() => undefined);
      await (closing ??= close()).catch(() => undefined);
      const isRetained = chosen === null && (await retain(account).catch(() => false));
      if (!isRetained) await retention().then(({ discard }) => discard(user, device)).catch(() => undefined);
      push([{ t: "signed_out", reason: chosen ?? REVOKED }]);
    });
    return ending;
  };
  const onState = (state: LiveState): void => {
    if (state.state === "online") {
      engine.connected();
      if (keep.isPersistent) preparing.start();
    } else if (state.state === "offline") {
      engine.setConnection("offline");
    } else if (state.state === "ended" && state.reason === "signed_out") {
      void signedOut();
    } else if (state.state === "ended" && state.reason !== "closed") {
      engine.setConnection("offline");
    }
  };
  const live = new Live({ servers: SERVERS, tokens: identity.tokens, onFrame: (frame) => engine.take(frame), onState });
  const wake = (): void => live.wake();
  addEventListener("online", wake);
  document.addEventListener("visibilitychange", wake);

  const stop = async (): Promise<void> => {
    await (closing ??= close());
    await ending;
  };
  const handlers = handlersOf(engine, {
    typing: (thread, isOver) => live.typing(thread, isOver),
    presence: (status) => live.presence(status),
    async signOut() {
      await subscription().then(({ signOut }) => signOut(engine)).catch(() => undefined);
      // Without a secret, nothing is retained even if this tab is closed in the middle of the sign-out.
      await (await retention()).withdraw(api, database, user, device);
      await leave(identity.signOut(), "").catch((error: unknown) => {
        if (keep.isPersistent) preparing.start();
        throw error;
      });
      await signedOut();
    },
    deleting: (request) => leave(request, DELETED).then(() => void signedOut()),
  }, keep);
  return { handlers, stop };
}

/** Keeps a token that somebody pasted, after the cluster has accepted it. */
export async function adoptToken(account: string, token: string): Promise<string> {
  const user = await new Api({ servers: SERVERS, tokens: tokensOf(() => token) }).get("/v1/users/me");
  await storageOf(account).set(TOKEN, token);
  return user.display_name ?? user.username ?? user.user_id;
}

/** Deletes what this device keeps of an account. */
export async function forget(account: string): Promise<void> {
  const stores = ["", ".session", ".files", ".pictures", ".readable"].map((part) => Database.delete(`messenger.${account}${part}`));
  const pushes = subscription().then(({ forgetWoken }) => forgetWoken(account));
  await Promise.all([...stores, pushes.catch(() => undefined)]);
}
