/**
 * Owns: a `Storage` in one SQLite table.
 * Invariants: operations run in call order. A batch is one statement, so it is atomic without a transaction that spans several calls.
 */
import { MessengerError } from "../errors.js";
import type { Storage } from "../storage/types.js";

/** The methods of an `expo-sqlite` database that the storage uses. */
export interface SqliteDatabase {
  execAsync(sql: string): Promise<unknown>;
  runAsync(sql: string, parameters: (string | number)[]): Promise<unknown>;
  getAllAsync(sql: string, parameters: (string | number)[]): Promise<unknown[]>;
}

interface Row {
  key: string;
  value: string;
}

/** The trigger lets one INSERT both set and delete keys. */
const SCHEMA = `
  PRAGMA journal_mode = WAL;
  PRAGMA synchronous = FULL;
  CREATE TABLE IF NOT EXISTS messenger_storage (key TEXT PRIMARY KEY NOT NULL, value TEXT);
  CREATE TRIGGER IF NOT EXISTS messenger_storage_delete AFTER INSERT ON messenger_storage WHEN new.value IS NULL
  BEGIN DELETE FROM messenger_storage WHERE key = new.key; END;`;
const WRITE = `
  INSERT OR REPLACE INTO messenger_storage
  SELECT json_extract(value, '$[0]'), json_extract(value, '$[1]') FROM json_each(?) ORDER BY key`;
/** No UTF-8 text contains the byte FF, so every key with a prefix sorts before this. */
const PREFIX_END = "? || x'ff'";

/** Stores data in the table `messenger_storage` of a dedicated database. Operations reject with the code `storage`. */
export function sqliteStorage(database: SqliteDatabase): Storage {
  if (typeof (database as Partial<SqliteDatabase> | undefined)?.runAsync !== "function") {
    throw new TypeError("sqliteStorage requires an open database, such as the result of openDatabaseSync from expo-sqlite");
  }
  let hasSchema = false;
  let previous: Promise<unknown> = Promise.resolve();

  function enqueue<T>(operation: () => Promise<T>): Promise<T> {
    const result = previous.then(async () => {
      try {
        if (!hasSchema) await database.execAsync(SCHEMA);
        hasSchema = true;
        return await operation();
      } catch (cause) {
        throw new MessengerError("The storage failed", { code: "storage", detail: String(cause), cause });
      }
    });
    previous = result.catch(() => undefined);
    return result;
  }

  const select = (condition: string, ...parameters: (string | number)[]): Promise<Row[]> =>
    enqueue(() => database.getAllAsync(`SELECT key, value FROM messenger_storage WHERE ${condition}`, parameters) as Promise<Row[]>);
  const write: Storage["write"] = async (batch) => {
    const changes = JSON.stringify(batch);
    await enqueue(() => database.runAsync(WRITE, [changes]));
  };

  return {
    get: async (key) => (await select("key = ?", key))[0]?.value,
    set: (key, value) => write([[key, value]]),
    delete: (key) => write([[key]]),
    async entries(prefix) {
      const rows = await select(`key >= ? AND key < ${PREFIX_END} ORDER BY key`, prefix, prefix);
      return rows.map(({ key, value }) => [key, value]);
    },
    async last(prefix, before, count) {
      const limit = Number.isFinite(count) ? count : -1;
      const rows = await select(`key >= ? AND key < min(${PREFIX_END}, ?) ORDER BY key DESC LIMIT ?`, prefix, prefix, before, limit);
      return rows.map(({ value }) => value);
    },
    write,
  };
}
