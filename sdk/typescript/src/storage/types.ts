/** Key-value storage of a device: tokens, and messages that wait to be sent. */

/** One change in a batch. Omit the value to delete the key. */
export type StorageChange = readonly [key: string, value?: string];

/** Storage for data that must survive a reload. The adapters are `memoryStorage`, `indexedDbStorage` and, in Node.js, `fileStorage`. */
export interface Storage {
  get(key: string): Promise<string | undefined>;
  set(key: string, value: string): Promise<void>;
  delete(key: string): Promise<void>;
  /** Returns all entries whose key starts with `prefix`, sorted by key. */
  entries(prefix: string): Promise<readonly (readonly [key: string, value: string])[]>;
  /** Applies the changes atomically. They are durable when the promise resolves. */
  write(batch: readonly StorageChange[]): Promise<void>;
}
