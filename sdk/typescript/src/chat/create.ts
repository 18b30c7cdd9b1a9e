// Creates a chat for an application: chooses its credentials, its storage and its encryption.

import { sleep } from "../backoff.js";
import type { Identity } from "../core.js";
import type { EncryptionOptions, FullEncryption } from "../encryption/types.js";
import type { Activity } from "../realtime/live.js";
import { Servers } from "../servers.js";
import type { Session } from "../session.js";
import { indexedDatabases } from "../storage/indexeddb.js";
import { storageIn, type Databases } from "../storage/tables.js";
import type { Storage } from "../storage/types.js";
import { ownerOf } from "../token.js";
import { Chat } from "./chat.js";
import { loadOffline } from "./chunks.js";
import { failureOf } from "./failure.js";
import { deviceIdIn, identify, type TokenFunction } from "./identity.js";
import { startEngine } from "./start.js";
import { Database, deleteDatabases } from "./storage/database.js";
import { CallError } from "./tabs/calls.js";
import { conversationHandlers } from "./tabs/conversation-handlers.js";
import { withDeferred } from "./tabs/deferred.js";
import { signOutTabs, type LinkedDevice } from "./tabs/link.js";
import { listHandlers } from "./tabs/list-handlers.js";

/** The module `messenger-sdk/encryption`. */
export interface EncryptionModule {
  openEncryption(options: EncryptionOptions): Promise<FullEncryption>;
  /** In a tenant, `userId` is `tenant:user`. */
  forgetEncryption?(userId: string, deviceId: string): Promise<void>;
}

export interface ChatOptions {
  /** The URL of a load balancer or a node, or the URLs of several nodes of one cluster. */
  server: string | readonly string[];
  /** Supplies tokens from your backend. Give either this or `session`. */
  token?: TokenFunction | undefined;
  /** The session of an account on the cluster. */
  session?: Session | undefined;
  /** The `sub` claim of the tokens. With it, the chat opens from its cache without a token, and `did` must be the requested device id. */
  user?: string | undefined;
  /** The `messenger_tenant` claim of the tokens. Required with `user` in a tenant; without `user`, the first token determines it. */
  tenant?: string | undefined;
  /** Enables encrypted threads: `() => import("messenger-sdk/encryption")`. */
  encryption?: (() => Promise<EncryptionModule>) | undefined;
  /** Holds messages to a verified contact whose keys have changed until the user accepts them. Default: `true`. */
  holdForVerified?: boolean | undefined;
  /**
   * With `watched`, the chat receives typing and presence only for the threads that it displays, and connects much faster if the user has
   * many threads. Call `watch` for those threads, as the React components do. Default: `all`.
   */
  activity?: Activity | undefined;
  /** Holds the cache and unsent messages, for one chat at a time. Default: IndexedDB, which tabs share, or memory if there is none. */
  storage?: Storage | undefined;
  /** Separates the stored data of different clusters that one application uses. Default: `chat`. */
  name?: string | undefined;
}

interface Home {
  databases: Databases;
  deviceId: string;
  isInMemory: boolean;
}

async function homeIn(databases: Databases, name: string, isInMemory = false): Promise<Home> {
  const tables = databases.open(`messenger-${name}`, { values: null });
  return { databases, isInMemory, deviceId: await deviceIdIn(storageIn(tables)).finally(() => tables.close()) };
}

/** The storages of running engines. Two engines on one storage would overwrite each other's changes. */
const inUse = new WeakSet<object>();

/** Waits up to 10 seconds for a chat that is closing. */
async function reserve(storage: Storage): Promise<void> {
  for (let attempt = 0; inUse.has(storage); attempt++) {
    if (attempt === 200) throw new Error("another chat is using this storage");
    await sleep(50);
  }
  inUse.add(storage);
}

/** Creates a chat. It has no effects until it is opened, so it can be created during server rendering. */
export function createChat(options: ChatOptions): Chat {
  const { server, token, session, user, encryption, holdForVerified, activity, storage, name = "chat" } = options;
  if (!server) throw new TypeError("the server option is required");
  if (session ? token !== undefined : typeof token !== "function") throw new TypeError("give either a token function or a session");
  const servers = new Servers(server);
  let home: Home | undefined;
  let identity: Identity | undefined;
  const accountOf = (own: Identity): string => `${name}:${ownerOf(own)}:${own.deviceId}:cache`;

  const forgetEncryption = async (userId: string, deviceId: string): Promise<void> =>
    (await encryption?.())?.forgetEncryption?.(userId, deviceId);

  /** With `known`, it opens that user's data and does not connect. */
  async function device(known?: Identity): Promise<LinkedDevice> {
    if (encryption && typeof WebAssembly === "undefined") {
      throw new CallError("encryption_unavailable", "the encryption option requires WebAssembly, which this platform lacks");
    }
    const fallback = async (): Promise<Home> => homeIn((await import("./storage/fallback.js")).fallbackDatabases(storage), name, !storage);
    home ??= await (storage ? fallback() : homeIn(indexedDatabases, name).catch(fallback));
    const { databases, deviceId, isInMemory } = home;
    const own = (identity =
      known ??
      (session
        ? { userId: session.userId, deviceId: session.deviceId, tokens: session }
        : await identify(token as TokenFunction, deviceId, user, options.tenant)));
    return {
      sharedAs: databases === indexedDatabases ? accountOf(own) : undefined,
      async start(push, lock) {
        if (storage) await reserve(storage);
        const release = (): void => void (storage && inUse.delete(storage));
        const engine = await startEngine({
          servers,
          identity: own,
          database: new Database(databases, accountOf(own)),
          isInMemory,
          openEncryption: encryption && (async (given) => (await encryption()).openEncryption(given)),
          // The classes open the key store, so its module is fetched at the same time.
          loadEncryptionClasses:
            encryption && (async () => (await Promise.all([import("./encryption-classes.js"), encryption()]))[0].encryptionClasses),
          forgetEncryption,
          holdForVerified,
          activity,
          // Only encrypted history, which cannot be fetched again, justifies a prompt.
          isProtected: Promise.resolve(
            storage !== undefined ||
              (globalThis.navigator?.storage?.[encryption ? "persist" : "persisted"]?.().catch(() => false) ?? false),
          ),
          lock,
          push,
          // The data is kept, because a misconfigured backend must not cost users their keys.
          onState(state) {
            if (state.state === "ended" && state.reason === "signed_out")
              push([{ t: "signed_out", reason: state.detail || "the token was rejected" }]);
          },
        }).catch((error: unknown) => {
          release();
          throw error;
        });
        if (!known) engine.core.connect();
        const first = { ...listHandlers(engine), ...conversationHandlers(engine) };
        const handlers = withDeferred(first, async () => (await loadOffline()).onDemandHandlers(engine));
        return { handlers, stop: () => engine.close().finally(release) };
      },
    };
  }

  async function signOut(close: () => Promise<void>, force: boolean): Promise<void> {
    // A known user is not identified again, because the token function may return another user's token by now.
    if (!identity) await device();
    const [own, { databases, isInMemory }] = [identity as Identity, home as Home];
    const checking = loadOffline().then(({ checkSignOut }) => checkSignOut(chat, force, () => device(own)));
    await (force ? checking.catch(() => undefined) : checking);
    await session?.signOut();
    await close();
    const erase = async (): Promise<void> => {
      await deleteDatabases(databases, accountOf(own));
      if (!isInMemory) await forgetEncryption(ownerOf(own), own.deviceId);
    };
    await (databases === indexedDatabases ? signOutTabs(accountOf(own), erase) : erase());
  }

  const chat = new Chat({
    servers,
    device,
    signOut: (close, force) => signOut(close, force).catch((error: unknown) => Promise.reject(failureOf(error))),
  });
  return chat;
}
