/**
 * Where a browser keeps a device's store: in a file of the origin (OPFS), otherwise in IndexedDB, otherwise in memory. A store stays where
 * it was created. Only workers can write files synchronously.
 */
import { memoryDisk, type Disk } from "./disk.js";
import { deletePages, pagedDisk, readPages } from "./paged.js";
import { keyOf, nameOf, putKey, recordOf, withKeys } from "./store-key.js";
import { EncryptionError, type StoreKind } from "./types.js";

const FOLDER = "messenger";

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

/** A device's disk, and the key that its content is encrypted with. */
export interface KeptDevice {
  readonly disk: Disk;
  readonly key: Uint8Array;
  readonly store: StoreKind;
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

function inUse(): EncryptionError {
  return new EncryptionError({ code: "in_use", message: "another tab has this device open", retryable: true });
}

async function fileDisk(name: string): Promise<Disk> {
  const file = await (await folder()).getFileHandle(name, { create: true });
  try {
    return diskOf(await (file as unknown as SyncFileHandle).createSyncAccessHandle());
  } catch (error) {
    // Safari reports a locked file as InvalidStateError.
    throw error instanceof DOMException && ["NoModificationAllowedError", "InvalidStateError"].includes(error.name) ? inUse() : error;
  }
}

async function databaseDisk(name: string): Promise<Disk> {
  const release = await new Promise<() => void>((resolve, reject) => {
    const hold = (lock: Lock | null): Promise<void> => (lock ? new Promise((done) => { resolve(done); }) : Promise.reject(inUse()));
    navigator.locks.request(`messenger-store ${name}`, { ifAvailable: true }, hold).catch(reject);
  });
  return pagedDisk(name, release).catch((error: unknown) => {
    release();
    throw error;
  });
}

/** Opens the disk of one kind. Creates its key if the device is new. */
async function openStore(name: string, store: StoreKind): Promise<KeptDevice> {
  const isPaged = store === "indexeddb";
  const disk = await (isPaged ? databaseDisk(name) : fileDisk(name));
  try {
    // The record is read under the disk's lock, because another tab may have created it in the meantime.
    const record = await recordOf(name);
    if (record && (record.isPaged === true) !== isPaged) throw new Error("the store is in another location");
    if (record) return { disk, key: await keyOf(record), store };
    if (disk.size() > 0) {
      const message = "the key for this browser's store is missing; remove the device's local data to start with new keys";
      throw new EncryptionError({ code: "store", message, retryable: false });
    }
    const key = crypto.getRandomValues(new Uint8Array(32));
    await putKey(name, key, isPaged);
    return { disk, key, store };
  } catch (error) {
    disk.close();
    throw error;
  }
}

/** A device that is lost with the page. */
export function memoryDevice(): KeptDevice {
  return { disk: memoryDisk(), key: crypto.getRandomValues(new Uint8Array(32)), store: "memory" };
}

/** Opens a device's store exclusively, or creates it in the best location that works. */
export async function keptDevice(userId: string, deviceId: string): Promise<KeptDevice> {
  // A page that was loaded over plain HTTP from another host can neither protect a key nor lock a store.
  if (typeof crypto.subtle === "undefined") return memoryDevice();
  const name = nameOf(userId, deviceId);
  // An existing store that cannot be opened is an error: a fallback would hide its messages and replace its keys.
  const record = await recordOf(name).catch(async (error: unknown) => {
    if (await folder().then((files) => files.getFileHandle(name)).then((file) => file.getFile()).then(({ size }) => size > 0, () => false)) throw error;
  });
  if (record) return openStore(name, record.isPaged ? "indexeddb" : "file");
  for (const store of ["file", "indexeddb"] as const) {
    try {
      return await openStore(name, store);
    } catch (error) {
      if (error instanceof EncryptionError) throw error;
    }
  }
  return memoryDevice();
}

/** Opens a store that was open before. If the browser has deleted it, a new one would have keys that no other device knows. */
export async function reopenedDevice(userId: string, deviceId: string): Promise<KeptDevice> {
  const name = nameOf(userId, deviceId);
  const record = await recordOf(name);
  const kept = record && (await openStore(name, record.isPaged ? "indexeddb" : "file"));
  if (kept && kept.disk.size() > 0) return kept;
  kept?.disk.close();
  throw new EncryptionError({ code: "store", message: "the browser has deleted this device's store", retryable: false });
}

/**
 * A copy of a device's disk in memory, and its key. Any worker can make one, also while a page has the device open. Rejects a store of
 * more than `most` bytes.
 */
export async function copyKeptDevice(userId: string, deviceId: string, most: number): Promise<{ disk: Disk; key: Uint8Array }> {
  const name = nameOf(userId, deviceId);
  const record = await recordOf(name);
  if (!record) throw new EncryptionError({ code: "store", message: "this device has no store", retryable: false });
  const file = record.isPaged ? new Blob([await readPages(name)]) : await (await (await folder()).getFileHandle(name)).getFile();
  if (file.size === 0 || file.size > most) {
    throw new EncryptionError({ code: "store", message: `cannot copy a store of ${String(file.size)} bytes`, retryable: false });
  }
  return { disk: memoryDisk(new Uint8Array(await file.arrayBuffer())), key: await keyOf(record) };
}

/** Deletes a device's store from this browser, its key first. */
export async function forgetKeptDevice(userId: string, deviceId: string): Promise<void> {
  if (!isSecureContext) return;
  const name = nameOf(userId, deviceId);
  await withKeys("readwrite", (keys) => keys.delete(name));
  await deletePages(name);
  const files = await folder().catch(() => undefined);
  try {
    await files?.removeEntry(name);
  } catch (error) {
    if (!(error instanceof DOMException && error.name === "NotFoundError")) throw error;
  }
}
