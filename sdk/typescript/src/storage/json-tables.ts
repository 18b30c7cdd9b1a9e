/** Databases for platforms without IndexedDB. */
import { MessengerError } from "../errors.js";
import type { Databases, Key } from "./tables.js";
import type { Storage } from "./types.js";

/** Stores databases as JSON in a `Storage`. A batch that contains a file is rejected. */
export function databasesIn(storage: Storage): Databases {
  const parse = (text: string | undefined): never => (text === undefined ? undefined : JSON.parse(text)) as never;
  return {
    open(name) {
      const keyOf = (table: string, key: Key = ""): string => [name, table, key].flat().join("/");
      const entries = async (table: string, prefix?: string): Promise<[string, never][]> =>
        (await storage.entries(keyOf(table, prefix))).map(([key, text]) => [key.slice(keyOf(table).length), parse(text)]);
      const last = async (prefix: string, before: string, count: number): Promise<readonly string[]> =>
        storage.last?.(prefix, before, count) ??
        (await storage.entries(prefix))
          .flatMap(([key, text]) => (key < before ? text : []))
          .slice(-count)
          .reverse();
      return {
        get: (table, keys) => Promise.all(keys.map(async (key) => parse(await storage.get(keyOf(table, key))))),
        entries,
        keys: async (table) => (await entries(table)).map(([key]) => key),
        async last(table, groups, count, before) {
          const pages = groups.map((group) => last(keyOf(table, [group, ""]), keyOf(table, [group, before]), count));
          return (await Promise.all(pages)).flat().map(parse);
        },
        async write(changes) {
          if (changes.some(([, , value]) => value instanceof Blob)) throw new MessengerError("Cannot store files", { code: "storage" });
          if (changes.length === 0) return;
          await storage.write(
            changes.map(([table, key, value]) => (value === undefined ? [keyOf(table, key)] : [keyOf(table, key), JSON.stringify(value)])),
          );
        },
        close: () => undefined,
      };
    },
    delete: async (name) => storage.write((await storage.entries(`${name}/`)).map(([key]) => [key])),
  };
}
