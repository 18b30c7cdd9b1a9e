/**
 * Owns: the interface of a database with several tables, and its use as a key-value `Storage`.
 * Must not know: what the tables hold.
 */
import type { Storage } from "./types.js";

/** A pair is a group and a key within that group. */
export type Key = string | number | [group: string, key: string];

/** One change in a batch. Omit the value to delete the row. */
export type RowChange<N extends string> = readonly [table: N, key: Key, value?: unknown];

/** For each table, the field of a row that holds its key, or `null` if none does. */
export type Schema<N extends string> = Readonly<Record<N, string | null>>;

export interface Tables<N extends string> {
  get<T>(table: N, keys: readonly Key[]): Promise<(T | undefined)[]>;
  /** Returns the rows whose key starts with `prefix`, sorted by key. */
  entries<T>(table: N, prefix?: string): Promise<[key: string, value: T][]>;
  keys(table: N): Promise<string[]>;
  /** Returns the last `count` rows of each group whose key sorts before `before`, last one first. */
  last<T>(table: N, groups: readonly string[], count: number, before: string): Promise<T[]>;
  /** Applies the changes atomically. Unless `isDurable` is set, a power failure can undo them. */
  write(changes: readonly RowChange<N>[], isDurable?: boolean): Promise<void>;
  close(): void;
}

export interface Databases {
  open<N extends string>(name: string, schema: Schema<N>): Tables<N>;
  delete(name: string): Promise<void>;
}

export async function rowsIn<T, N extends string = string>(tables: Tables<N>, table: N): Promise<T[]> {
  return (await tables.entries<T>(table)).map(([, row]) => row);
}

/** Presents the table `values` as a `Storage`. */
export function storageIn(tables: Tables<"values">): Storage {
  const write: Storage["write"] = (batch) =>
    tables.write(
      batch.map((change) => ["values", ...change]),
      true,
    );
  return {
    get: async (key) => (await tables.get<string>("values", [key]))[0],
    set: (key, value) => write([[key, value]]),
    delete: (key) => write([[key]]),
    entries: (prefix) => tables.entries("values", prefix),
    write,
  };
}
