import sqlite from "node-sqlite3-wasm";

/** Opens a real SQLite database with the method names of `expo-sqlite`. */
export function openDatabase(path) {
  const database = new sqlite.Database(path);
  // This build has no shared memory, so it supports a write-ahead log only with an exclusive lock.
  database.exec("PRAGMA locking_mode = EXCLUSIVE");
  return {
    execAsync: async (sql) => database.exec(sql),
    runAsync: async (sql, parameters) => database.run(sql, parameters),
    getAllAsync: async (sql, parameters) => database.all(sql, parameters),
    closeSync: () => database.close(),
  };
}
