// Where this page stores its data: in IndexedDB, or in memory for the life of the page if IndexedDB does not work.

import { indexedDatabases } from "#sdk/storage/indexeddb";
import type { Databases } from "#sdk/storage/tables";

export let databases: Databases = indexedDatabases;

export function isInMemory(): boolean {
  return databases !== indexedDatabases;
}

export async function keepInMemory(): Promise<void> {
  const [{ databasesIn }, { memoryStorage }] = await Promise.all([import("#sdk/storage/json-tables"), import("#sdk/storage/memory")]);
  if (!isInMemory()) databases = databasesIn(memoryStorage());
}
