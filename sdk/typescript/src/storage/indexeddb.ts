/** Storage in a browser's IndexedDB, shared by the tabs of an origin. */
import { MessengerError } from "../errors.js";
import { storageIn, type Databases, type Schema, type Tables } from "./tables.js";
import type { Storage } from "./types.js";

/** The errors of a lost connection. Safari closes connections when it restarts its storage process, sometimes without an event. */
const LOST = ["InvalidStateError", "UnknownError", "AbortError"];

/** Stores all data in the IndexedDB database `name`. Use a different name for each account. */
export function indexedDbStorage(name: string): Storage {
  return storageIn(openTables(name, { values: null }, true));
}

export const indexedDatabases: Databases = {
  open: openTables,
  delete: (name) =>
    new Promise((resolve) => {
      const request = indexedDB.deleteDatabase(name);
      request.onsuccess =
        request.onerror =
        request.onblocked =
          () => {
            resolve();
          };
    }),
};

/** Connects on first use. After the database is deleted, calls fail unless `isRecreated` is set. */
function openTables<N extends string>(name: string, schema: Schema<N>, isRecreated = false): Tables<N> {
  let opening: Promise<IDBDatabase> | undefined;
  let isClosed = false;

  const disconnect = (): void => {
    opening?.then(
      (database) => {
        database.close();
      },
      () => undefined,
    );
    opening = undefined;
  };

  const connect = (): Promise<IDBDatabase> =>
    new Promise((resolve, reject) => {
      const request = indexedDB.open(name, 1);
      request.onupgradeneeded = () => {
        for (const [table, keyPath] of Object.entries<string | null>(schema)) request.result.createObjectStore(table, { keyPath });
      };
      request.onerror = () => {
        reject(request.error ?? new Error("IndexedDB failed"));
      };
      request.onsuccess = () => {
        request.result.onversionchange = () => {
          isClosed ||= !isRecreated;
          request.result.close();
          disconnect();
        };
        resolve(request.result);
      };
    });

  /** Runs a transaction, which writes if `durability` is given. It is repeated once if the connection was lost, as it then had no effect. */
  async function run<T>(tables: N[], act: (transaction: IDBTransaction) => T, durability?: IDBTransactionDurability): Promise<T> {
    for (let isRepeat = false; ; isRepeat = true) {
      if (isClosed) throw new MessengerError("The database is closed", { code: "closed" });
      const used = (opening ??= connect());
      let database: IDBDatabase | undefined;
      try {
        database = await used;
        const transaction = durability ? database.transaction(tables, "readwrite", { durability }) : database.transaction(tables);
        let result: T;
        try {
          result = act(transaction);
          // An automatic commit needs the page, which would block the other tabs if it were suspended now.
          if (durability) transaction.commit();
        } catch (error) {
          // The earlier requests of the batch would be committed otherwise.
          transaction.abort();
          throw error;
        }
        await new Promise((resolve, reject) => {
          transaction.oncomplete = resolve;
          transaction.onabort = () => {
            reject(transaction.error ?? new Error("the transaction was aborted"));
          };
        });
        return result;
      } catch (cause) {
        const isLost = !database || (cause instanceof DOMException && LOST.includes(cause.name));
        if (isLost && opening === used) disconnect();
        if (isLost && !isRepeat) continue;
        const detail = cause instanceof Error ? cause.message : "";
        throw new MessengerError("Cannot access browser storage", { code: "storage", retryable: true, detail, cause });
      }
    }
  }

  const read = async <T>(table: N, act: (rows: IDBObjectStore) => { result: unknown }[]): Promise<T> =>
    (await run([table], (transaction) => act(transaction.objectStore(table)))).map(({ result }) => result) as T;

  return {
    get: (table, keys) => read(table, (rows) => keys.map((key) => rows.get(key))),
    keys: async (table) => (await read<[string[]]>(table, (rows) => [rows.getAllKeys()]))[0],
    async entries(table, prefix) {
      const range = prefix ? IDBKeyRange.bound(prefix, `${prefix}\uffff`) : null;
      const [keys, values] = await read<[string[], unknown[]]>(table, (rows) => [rows.getAllKeys(range), rows.getAll(range)]);
      return keys.map((key, index) => [key, values[index] as never]);
    },
    async last(table, groups, count, before) {
      const scan = (rows: IDBObjectStore, group: string): { result: unknown[] } => {
        const result: unknown[] = [];
        const request = rows.openCursor(IDBKeyRange.bound([group], [group, before], false, true), "prev");
        request.onsuccess = () => {
          if (request.result && result.push(request.result.value) < count) request.result.continue();
        };
        return { result };
      };
      return (await read<never[][]>(table, (rows) => groups.map((group) => scan(rows, group)))).flat();
    },
    async write(changes, isDurable) {
      const apply = (transaction: IDBTransaction): void => {
        for (const [table, key, value] of changes) {
          if (value === undefined) transaction.objectStore(table).delete(key);
          else transaction.objectStore(table).put(value, schema[table] ? undefined : key);
        }
      };
      if (changes.length > 0) await run([...new Set(changes.map(([table]) => table))], apply, isDurable ? "strict" : "relaxed");
    },
    close() {
      isClosed = true;
      disconnect();
    },
  };
}
