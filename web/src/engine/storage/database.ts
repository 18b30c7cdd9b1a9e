// The local store of an account for what the cluster knows anyway: threads and people. Messages are in the encryption's own.

import type { Member, Millis, Person, Thread } from "../../model";
import type { Hole } from "../messages/holes";

export interface StoredThread extends Thread {
  /** Where messages may be missing on this device. */
  holes: Hole[];
  /** When messages of it disappear. */
  expiring: Record<string, Millis>;
  /** The cluster may not know yet how far this user has read. */
  isReadUntold?: boolean;
  /** How many displayed messages follow the read marker, which stays before a message that may still be recovered. */
  held?: number;
  /** The conversation has an unread mention until this message is read. */
  mentionedUntil?: string;
  /** How many messages the user has deleted for themselves, and how many of those this device has erased. */
  deletedForMe?: number;
  erased?: number;
  /** The memberships that this device has ended, until a frame or a response confirms it. */
  ended?: (Member & { isOwn: boolean })[];
  /** The newest event that was heard of. */
  seq: number;
}

export type StoreName = "threads" | "people" | "values";

export interface Stores {
  threads: StoredThread;
  people: Person;
}

/** All that it holds of threads and people. */
export interface Known {
  threads: StoredThread[];
  people: Person[];
}

const VERSION = 1;
const KEYS: Record<StoreName, string | null> = {
  threads: "id",
  people: "id",
  values: null,
};

export type Tables = Record<StoreName, IDBObjectStore>;

/** Opens a database, and makes its tables, each with the path of its keys, where there is none. */
export function openTables(name: string, keys: Readonly<Record<string, string | null>>): Promise<IDBDatabase> {
  return new Promise((resolve, reject) => {
    const request = indexedDB.open(name, VERSION);
    request.onupgradeneeded = () => {
      for (const [store, keyPath] of Object.entries(keys)) request.result.createObjectStore(store, { keyPath });
    };
    request.onerror = () => reject(request.error ?? new Error("IndexedDB failed"));
    request.onsuccess = () => {
      request.result.onversionchange = () => request.result.close();
      resolve(request.result);
    };
  });
}

/** One transaction. Resolves once it is on disk, with what `act` gave: a request's result, or nothing. */
export function transact<N extends string, T>(
  idb: IDBDatabase,
  stores: readonly N[],
  mode: IDBTransactionMode,
  act: (tables: Record<N, IDBObjectStore>) => IDBRequest<T> | void,
  durability: IDBTransactionDurability = "relaxed",
): Promise<T> {
  return new Promise((resolve, reject) => {
    const transaction = idb.transaction(stores, mode, { durability });
    const request = act(Object.fromEntries(stores.map((name) => [name, transaction.objectStore(name)])) as Record<N, IDBObjectStore>);
    transaction.oncomplete = () => resolve(request === undefined ? (undefined as T) : request.result);
    transaction.onabort = () => reject(transaction.error ?? new Error("the browser storage transaction was aborted"));
  });
}

/** A connection that reopens itself. Safari closes connections when it restarts its storage process, sometimes without an event. */
export class Connection<N extends string> {
  private opening: Promise<IDBDatabase> | undefined;
  private isClosed = false;

  constructor(
    readonly name: string,
    private readonly keys: Readonly<Record<N, string | null>>,
  ) {}

  private async open(): Promise<IDBDatabase> {
    const idb = await openTables(this.name, this.keys);
    // The database is being deleted. Reopening would create it again.
    idb.onversionchange = () => this.close();
    return idb;
  }

  /** See {@link transact}. `act` runs again if the connection was lost; the first transaction then had no effect. */
  async run<T>(stores: readonly N[], mode: IDBTransactionMode, act: (tables: Record<N, IDBObjectStore>) => IDBRequest<T> | void, durability?: IDBTransactionDurability): Promise<T> {
    for (let isRepeat = false; ; isRepeat = true) {
      if (this.isClosed) throw new Error("the database is closed");
      const opening = (this.opening ??= this.open());
      let idb: IDBDatabase | undefined;
      try {
        idb = await opening;
        return await transact(idb, stores, mode, act, durability);
      } catch (error) {
        const isLost = idb === undefined || (error instanceof DOMException && ["InvalidStateError", "UnknownError", "AbortError"].includes(error.name));
        if (!isLost) throw error;
        idb?.close();
        if (this.opening === opening) this.opening = undefined;
        if (isRepeat) throw error;
      }
    }
  }

  close(): void {
    this.isClosed = true;
    this.opening?.then((idb) => idb.close(), () => undefined);
  }
}

export class Database extends Connection<StoreName> {
  static async open(name: string): Promise<Database> {
    const database = new Database(name, KEYS);
    await database.run(["values"], "readonly", () => undefined);
    return database;
  }

  static delete(name: string): Promise<void> {
    return new Promise((resolve) => {
      const request = indexedDB.deleteDatabase(name);
      request.onsuccess = request.onerror = request.onblocked = () => resolve();
    });
  }

  value<T>(key: string): Promise<T | undefined> {
    return this.run(["values"], "readonly", ({ values }) => values.get(key) as IDBRequest<T | undefined>);
  }

  setValue(key: string, value: unknown): Promise<void> {
    return this.run(["values"], "readwrite", ({ values }) => void values.put(value, key));
  }

  all<N extends keyof Stores>(store: N): Promise<Stores[N][]> {
    return this.run([store], "readonly", (tables) => tables[store].getAll() as IDBRequest<Stores[N][]>);
  }

  async known(): Promise<Known> {
    const [threads, people] = await Promise.all([this.all("threads"), this.all("people")]);
    // One that was stored before there were notes and pictures has none.
    return { threads: threads.map((thread) => Object.assign({ notes: [], picture: null }, thread)), people };
  }

  put<N extends keyof Stores>(store: N, rows: readonly Stores[N][]): Promise<void> {
    if (rows.length === 0) return Promise.resolve();
    return this.run([store], "readwrite", (tables) => rows.forEach((row) => tables[store].put(row)));
  }
}
