/**
 * Where a browser keeps a device: the store in a file of the origin (OPFS), and its key in IndexedDB, encrypted with a key that
 * scripts can use and never read. Only workers can write such files at once.
 */
import { memoryDisk, type Disk } from "./disk.js";
import { EncryptionError } from "./types.js";

const FOLDER = "messenger";
const DATABASE = "messenger-keys";
const KEYS = "keys";

/** What only workers have, and so is not among the types of pages. */
interface SyncAccessHandle {
  getSize(): number;
  read(into: Uint8Array, options: { at: number }): number;
  write(bytes: Uint8Array, options: { at: number }): number;
  truncate(size: number): void;
  flush(): void;
  close(): void;
}

interface SyncFileHandle {
  createSyncAccessHandle(): Promise<SyncAccessHandle>;
}

/** A store's key as it is kept. */
interface SealedKey {
  readonly wrapping: CryptoKey;
  readonly nonce: Uint8Array<ArrayBuffer>;
  readonly sealed: ArrayBuffer;
}

function nameOf(userId: string, deviceId: string): string {
  // No id has a space in it.
  return `${userId} ${deviceId}`;
}

function done<T>(request: IDBRequest<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => { resolve(request.result); };
    request.onerror = () => { reject(request.error ?? new Error("IndexedDB failed")); };
  });
}

async function withKeys<T>(mode: IDBTransactionMode, use: (keys: IDBObjectStore) => IDBRequest<T>): Promise<T> {
  const opening = indexedDB.open(DATABASE, 1);
  opening.onupgradeneeded = () => void opening.result.createObjectStore(KEYS);
  const database = await done(opening);
  try {
    const transaction = database.transaction(KEYS, mode, { durability: "strict" });
    const over = new Promise<void>((resolve, reject) => {
      transaction.oncomplete = () => { resolve(); };
      transaction.onabort = () => { reject(transaction.error ?? new Error("IndexedDB failed")); };
    });
    const [result] = await Promise.all([done(use(transaction.objectStore(KEYS))), over]);
    return result;
  } finally {
    database.close();
  }
}

async function keyOf(name: string, isNew: boolean): Promise<Uint8Array> {
  const known = (await withKeys("readonly", (keys) => keys.get(name))) as SealedKey | undefined;
  if (known) {
    const key = await crypto.subtle.decrypt({ name: "AES-GCM", iv: known.nonce }, known.wrapping, known.sealed);
    return new Uint8Array(key);
  }
  if (!isNew) {
    const message = "the key for this browser's store is missing; remove the device's local data to start with new keys";
    throw new EncryptionError({ code: "store", message, retryable: false });
  }
  const key = crypto.getRandomValues(new Uint8Array(32));
  const wrapping = await crypto.subtle.generateKey({ name: "AES-GCM", length: 256 }, false, ["encrypt", "decrypt"]);
  const nonce = crypto.getRandomValues(new Uint8Array(12));
  const sealed = await crypto.subtle.encrypt({ name: "AES-GCM", iv: nonce }, wrapping, key);
  await withKeys("readwrite", (keys) => keys.put({ wrapping, nonce, sealed } satisfies SealedKey, name));
  return key;
}

function diskOf(handle: SyncAccessHandle): Disk {
  return {
    size: () => handle.getSize(),
    read(at, into) {
      if (handle.read(into, { at }) !== into.length) throw new Error("unexpected end of the store");
    },
    write(at, bytes) {
      if (handle.write(bytes, { at }) !== bytes.length) throw new Error("not enough space to write the store");
    },
    resize: (size) => { handle.truncate(size); },
    flush: () => { handle.flush(); },
    close: () => { handle.close(); },
  };
}

async function folder(): Promise<FileSystemDirectoryHandle> {
  const root = await navigator.storage.getDirectory();
  return root.getDirectoryHandle(FOLDER, { create: true });
}

/** Whether a worker of this browser has a place for it; it has none where the page came unencrypted from another machine. */
export function canKeep(): boolean {
  return (
    typeof FileSystemFileHandle !== "undefined" &&
    "createSyncAccessHandle" in FileSystemFileHandle.prototype &&
    typeof indexedDB !== "undefined" &&
    typeof crypto.subtle !== "undefined"
  );
}

/** The disk and key of a device, made if there are none. Nobody else has them until the disk is closed. */
export async function keptDevice(userId: string, deviceId: string): Promise<{ disk: Disk; key: Uint8Array }> {
  const name = nameOf(userId, deviceId);
  const file = await (await folder()).getFileHandle(name, { create: true });
  let handle: SyncAccessHandle;
  try {
    handle = await (file as unknown as SyncFileHandle).createSyncAccessHandle();
  } catch (error) {
    if (!(error instanceof DOMException && error.name === "NoModificationAllowedError")) throw error;
    throw new EncryptionError({ code: "in_use", message: "another tab has this device open", retryable: true });
  }
  try {
    return { disk: diskOf(handle), key: await keyOf(name, handle.getSize() === 0) };
  } catch (error) {
    handle.close();
    throw error;
  }
}

/**
 * A copy of a device's disk in memory, and its key. Any worker can make one, also while a page has the device open. Refuses a store of
 * more than `most` bytes.
 */
export async function copyKeptDevice(userId: string, deviceId: string, most: number): Promise<{ disk: Disk; key: Uint8Array }> {
  const name = nameOf(userId, deviceId);
  const file = await (await (await folder()).getFileHandle(name)).getFile();
  if (file.size === 0 || file.size > most) {
    throw new EncryptionError({ code: "store", message: `cannot copy a store of ${String(file.size)} bytes`, retryable: false });
  }
  const content = new Uint8Array(await file.arrayBuffer());
  return { disk: memoryDisk(content), key: await keyOf(name, false) };
}

/** Deletes what this browser keeps of a device, its keys first. */
export async function forgetKeptDevice(userId: string, deviceId: string): Promise<void> {
  // Where there is no such place, nothing was kept.
  if (!isSecureContext) return;
  const name = nameOf(userId, deviceId);
  await withKeys("readwrite", (keys) => keys.delete(name));
  try {
    await (await folder()).removeEntry(name);
  } catch (error) {
    if (!(error instanceof DOMException && error.name === "NotFoundError")) throw error;
  }
}
