/** Adapters for React Native. They accept the platform's modules as arguments, so the SDK depends on none of them. */
export { followAppState, type AppStateSource, type NetworkSource } from "./app-state.js";
export { blobFromUri } from "./files.js";
export { installGlobals, type GlobalsOptions } from "./globals.js";
export { sqliteStorage, type SqliteDatabase } from "./sqlite.js";
