/** Storage in a file, for Node. */
import { mkdir, open, readFile, rename } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { MessengerError } from "../errors.js";
import { storageOf } from "./memory.js";
import type { Storage } from "./types.js";

/**
 * Stores all data in one file that only its owner can read. Each write replaces the whole file, and concurrent writes are batched. Only
 * one process may use the file at a time.
 */
export function fileStorage(path: string): Storage {
  const file = resolve(path);
  let opening: Promise<Storage> | undefined;
  const opened = (): Promise<Storage> => (opening ??= load(file));
  return {
    get: async (key) => (await opened()).get(key),
    set: async (key, value) => (await opened()).set(key, value),
    delete: async (key) => (await opened()).delete(key),
    entries: async (prefix) => (await opened()).entries(prefix),
    write: async (batch) => (await opened()).write(batch),
  };
}

async function load(file: string): Promise<Storage> {
  /** What the file holds. */
  let written: ReadonlyMap<string, string>;
  try {
    written = new Map(Object.entries(JSON.parse(await readFile(file, "utf8")) as Record<string, string>));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw failed(file, error);
    written = new Map();
  }
  let waiting: (readonly [key: string, value?: string])[] = [];
  let last: Promise<void> = Promise.resolve();
  let next: Promise<void> | undefined;

  const write = async (): Promise<void> => {
    // One that failed was answered to those whose it was.
    await last.catch(() => undefined);
    const values = new Map(written);
    for (const [key, value] of waiting) {
      if (value === undefined) values.delete(key);
      else values.set(key, value);
    }
    waiting = [];
    last = next ?? last;
    next = undefined;
    await replace(file, JSON.stringify(Object.fromEntries(values)));
    written = values;
  };
  return storageOf(new Map(written), (batch) => {
    waiting.push(...batch);
    return (next ??= write());
  });
}

async function replace(file: string, text: string): Promise<void> {
  const fresh = `${file}.new`;
  try {
    await mkdir(dirname(file), { recursive: true, mode: 0o700 });
    const handle = await open(fresh, "w", 0o600);
    await handle.writeFile(text).then(() => handle.sync()).finally(() => handle.close());
    await rename(fresh, file);
    // The name is on disk once its folder is; Windows has no such call.
    if (process.platform === "win32") return;
    const folder = await open(dirname(file), "r");
    await folder.sync().finally(() => folder.close());
  } catch (error) {
    throw failed(file, error);
  }
}

function failed(file: string, cause: unknown): MessengerError {
  const detail = cause instanceof Error ? cause.message : String(cause);
  return new MessengerError(`Cannot access the storage file ${file}`, { code: "storage", detail, cause });
}
