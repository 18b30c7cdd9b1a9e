// Where this page stores its data: in IndexedDB, or in memory for the life of the page if IndexedDB does not work.

import { indexedDatabases } from "#sdk/storage/indexeddb";
import type { Databases, Schema, Tables } from "#sdk/storage/tables";

export let databases: Databases = indexedDatabases;

export function isInMemory(): boolean {
  return databases !== indexedDatabases;
}

export async function keepInMemory(): Promise<void> {
  const [{ databasesIn }, { memoryStorage }] = await Promise.all([import("#sdk/storage/json-tables"), import("#sdk/storage/memory")]);
  if (!isInMemory()) databases = databasesIn(memoryStorage());
}

/** Opens a database for the duration of `use`. */
export function withTables<N extends string, T>(name: string, schema: Schema<N>, use: (tables: Tables<N>) => Promise<T>): Promise<T> {
  const tables = databases.open(name, schema);
  return use(tables).finally(() => tables.close());
}

export function hasIndexedDb(): Promise<boolean> {
  return withTables("messenger-probe", { probe: null }, (tables) => tables.write([["probe", 0, 0]])).then(
    () => true,
    () => false,
  );
}
