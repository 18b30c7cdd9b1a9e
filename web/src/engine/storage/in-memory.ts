// Replaces IndexedDB with an implementation in memory, for the life of the page, in browsers where IndexedDB does not work.

import { Connection } from "./database";

let isReplaced = false;

export function isInMemory(): boolean {
  return isReplaced;
}

export async function keepInMemory(): Promise<void> {
  const { indexedDB, IDBKeyRange } = await import("fake-indexeddb");
  Object.defineProperties(globalThis, { indexedDB: { value: indexedDB, configurable: true }, IDBKeyRange: { value: IDBKeyRange, configurable: true } });
  isReplaced = true;
}

export async function hasIndexedDb(): Promise<boolean> {
  const probe = new Connection("messenger-probe", { probe: null });
  return probe.run(["probe"], "readwrite", (tables) => tables.probe.put(0, 0)).then(() => true, () => false).finally(() => probe.close());
}
