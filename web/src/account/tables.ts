// Short-lived access to a database, which only on-demand modules need.

import type { Schema, Tables } from "#sdk/storage/tables";
import { databases } from "./databases";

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
