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
  /**
   * Returns the values of the last `count` keys that start with `prefix` and sort before the key `before`, last one first. Without this
   * method, the chat stores read all of a thread's cached messages for each page.
   */
  last?(prefix: string, before: string, count: number): Promise<readonly string[]>;
  /** Applies the changes atomically. They are durable when the promise resolves. */
  write(batch: readonly StorageChange[]): Promise<void>;
}
