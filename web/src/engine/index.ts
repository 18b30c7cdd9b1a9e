// Starts the engine of an account, in the tab that holds its lock.

import { forgetEncryption } from "messenger-sdk/encryption";
import { Api, claimsOf, indexedDbStorage, Live, Servers, Session, tokensOf, type CallCluster, type LiveState, type TokenSource } from "messenger-sdk";
import type { Change } from "../model";
import { Database } from "./database";
import { withLifetime } from "./disappearing";
import { openKeep } from "./encrypted";
import { Engine } from "./engine";
import { handlersOf } from "./handlers";
import type { Running } from "./link";
import { unnamed } from "./people";
import { CallError } from "./calls";
import { serversOf } from "./servers";

/** Under what a token of another issuer is kept, where there is no session. */
const TOKEN = "token";
const DELETED = "account_deleted";

/** The node that served this page, and the others that it named. All that use the list move on together. */
const named = document.querySelector<HTMLMetaElement>("meta[name=servers]");
export const SERVERS = new Servers(serversOf(location.origin, named?.content ?? ""));

/** What wakes this device while no page is open. */
const subscription = (): Promise<typeof import("../push/subscription")> => import("../push/subscription");

export function storageOf(account: string): ReturnType<typeof indexedDbStorage> {
  return indexedDbStorage(`messenger.${account}.session`);
}

interface Identity {
  tokens: TokenSource;
  user: string;
  device: string;
  signOut(): Promise<void>;
}

async function identityOf(account: string): Promise<Identity> {
  const storage = storageOf(account);
  const session = await Session.resume({ servers: SERVERS, storage });
  if (session !== undefined) {
    return { tokens: session, user: session.userId, device: session.deviceId, signOut: () => session.signOut() };
  }
  const token = await storage.get(TOKEN);
  if (token === undefined) throw new CallError("token_expired", "not signed in");
  const { sub, did } = claimsOf(token);
  return { tokens: tokensOf(() => token), user: String(sub), device: String(did), signOut: () => storage.delete(TOKEN) };
}

/** Asks the browser not to clear messages and keys when it runs short of room. */
function keepStorage(): void {
  const storage = navigator.storage as Partial<StorageManager> | undefined;
  void storage?.persist?.().catch(() => undefined);
}

export async function startEngine(account: string, push: (changes: Change[]) => void): Promise<Running> {
  const identity = await identityOf(account).catch((error: unknown) => {
    // A sign-in that could not be read is there all the same, and so are the messages.
    if (error instanceof CallError && error.code === "token_expired") push([{ t: "signed_out", reason: error.code }]);
    throw error;
  });
  keepStorage();
  const api = new Api({ servers: SERVERS, tokens: identity.tokens });
  const call: CallCluster = async ({ method, path, idempotencyKey, body }) => {
    const { status, body: text } = await api.answer({ method, path, key: idempotencyKey, body });
    return { status, body: text };
  };
  const database = await Database.open(`messenger.${account}`);
  const send = withLifetime(call, database, (thread) => engine.thread(thread).ttl);
  const opening = openKeep(identity.user, identity.device, send, (news) => engine.heard(news));
  // The list does not wait for the encryption, which has only the last messages to add.
  const known = await database.known();
  push([{ t: "known", me: known.people.find(({ id }) => id === identity.user) ?? unnamed(identity.user), ...known }]);
  const keep = await opening;
  const engine: Engine = new Engine(identity.user, identity.device, api, database, keep, push);
  await engine.load(known);

  // A device that was signed out keeps nothing, whoever did it.
  let ended: string | null = null;
  const signedOut = (reason: string): void => {
    // A connection that ends with its account has nothing to add.
    if (ended === DELETED) return;
    ended = reason;
    push([{ t: "signed_out", reason }]);
  };
  const onState = (state: LiveState): void => {
    if (state.state === "online") {
      engine.connected();
    } else if (state.state === "offline") {
      engine.setConnection("offline");
    } else if (state.state === "ended" && state.reason === "signed_out") {
      signedOut("device_revoked");
    } else if (state.state === "ended" && state.reason !== "closed") {
      engine.setConnection("offline");
    }
  };
  const live = new Live({ servers: SERVERS, tokens: identity.tokens, onFrame: (frame) => engine.take(frame), onState });
  const wake = (): void => live.wake();
  addEventListener("online", wake);
  document.addEventListener("visibilitychange", wake);

  const stop = async (): Promise<void> => {
    removeEventListener("online", wake);
    document.removeEventListener("visibilitychange", wake);
    await live.close();
    await engine.close();
    if (ended !== null) await forgetEncryption(identity.user, identity.device);
  };
  const handlers = handlersOf(engine, {
    typing: (thread, isOver) => live.typing(thread, isOver),
    presence: (status) => live.presence(status),
    async signOut() {
      await subscription().then(({ signOut }) => signOut(engine)).catch(() => undefined);
      await identity.signOut();
      signedOut("");
    },
    deleted: () => signedOut(DELETED),
  });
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
  const stores = ["", ".session", ".files", ".pictures"].map((part) => Database.delete(`messenger.${account}${part}`));
  const pushes = subscription().then(({ forgetWoken }) => forgetWoken(account));
  await Promise.all([...stores, pushes.catch(() => undefined)]);
}
