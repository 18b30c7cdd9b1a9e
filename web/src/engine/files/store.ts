// What a device keeps of files: blobs as the cluster has them, and messages whose files are not uploaded yet.

import type { MessageFile } from "messenger-sdk";
import type { Extras, Millis } from "../../model";
import { Connection } from "../storage/database";

/** One blob that is to be uploaded. */
export interface Part {
  /** Under what it is kept here. */
  blob: string;
  /** Absent in a readable thread, whose files are not encrypted. */
  key?: string;
  /** In bytes, opened. */
  size: number;
  type: string;
  /** As the cluster names it, once its upload has begun. */
  asset: string | null;
  /** When all of it was there. */
  done: Millis | null;
}

export interface SendingFile {
  file: Part;
  thumbnail: Part | null;
  /** What the message says of it beside that. */
  about: Omit<MessageFile, "id" | "key" | "size" | "type" | "thumbnail">;
}

/** A message whose files are not uploaded yet. */
export interface Sending {
  id: string;
  /** That of the call which sent it. */
  call: string;
  thread: string;
  text: string;
  replyTo: string | null;
  extras?: Extras | undefined;
  /** Seconds after which it disappears. */
  ttl: number;
  at: Millis;
  files: SendingFile[];
  error: string | null;
}

/** A file of a message that is here. */
export interface Copy {
  /** As the cluster names it. */
  asset: string;
  blob: string;
  /** In bytes, as it is stored. */
  size: number;
  used: Millis;
  thread: string;
  /** Empty while it is on its way. */
  message: string;
}

/** Milliseconds in which another look at a file is not noted. */
const USED_MS = 60_000;

type Name = "blobs" | "copies" | "sending";
const KEYS: Record<Name, string | null> = { blobs: null, copies: "asset", sending: "id" };

export class FileStore {
  private readonly idb: Connection<Name>;

  constructor(name: string) {
    this.idb = new Connection(name, KEYS);
  }

  private write(stores: Name[], act: (tables: Record<Name, IDBObjectStore>) => void): Promise<void> {
    return this.idb.run(stores, "readwrite", act);
  }

  sending(): Promise<Sending[]> {
    return this.idb.run(["sending"], "readonly", ({ sending }) => sending.getAll() as IDBRequest<Sending[]>);
  }

  /** A message that begins, with its blobs; later how far it is. */
  save(sending: Sending, blobs: ReadonlyMap<string, Blob> = new Map()): Promise<void> {
    return this.write(blobs.size === 0 ? ["sending"] : ["sending", "blobs"], (tables) => {
      tables.sending.put(sending);
      for (const [key, blob] of blobs) tables.blobs.put(blob, key);
    });
  }

  /** Its message goes its way; the blobs are copies now. */
  sent({ id }: Sending, copies: readonly Copy[]): Promise<void> {
    return this.write(["sending", "copies"], (tables) => {
      tables.sending.delete(id);
      for (const copy of copies) tables.copies.put(copy);
    });
  }

  /** A message that was sent begins anew: its copies are no copies of what the cluster has. */
  again(sending: Sending): Promise<void> {
    const blobs = new Set(sending.files.flatMap(({ file, thumbnail }) => [file.blob, thumbnail?.blob]));
    return this.copies().then((copies) =>
      this.write(["sending", "copies"], (tables) => {
        tables.sending.put(sending);
        for (const { asset, blob } of copies) if (blobs.has(blob)) tables.copies.delete(asset);
      }),
    );
  }

  /** Forgets a message that is not to be sent. */
  drop({ id, files }: Sending): Promise<void> {
    return this.write(["sending", "blobs"], (tables) => {
      tables.sending.delete(id);
      for (const { file, thumbnail } of files) for (const part of [file, thumbnail]) if (part !== null) tables.blobs.delete(part.blob);
    });
  }

  blob(key: string): Promise<Blob | undefined> {
    return this.idb.run(["blobs"], "readonly", ({ blobs }) => blobs.get(key) as IDBRequest<Blob | undefined>);
  }

  copies(): Promise<Copy[]> {
    return this.idb.run(["copies"], "readonly", ({ copies }) => copies.getAll() as IDBRequest<Copy[]>);
  }

  /** A file that is here; this counts as a use of it. */
  async find(asset: string): Promise<Blob | undefined> {
    const copy = await this.idb.run(["copies"], "readonly", ({ copies }) => copies.get(asset) as IDBRequest<Copy | undefined>);
    if (copy === undefined) return undefined;
    if (Date.now() - copy.used > USED_MS) await this.put([{ ...copy, used: Date.now() }]);
    return this.blob(copy.blob);
  }

  put(copies: readonly Copy[], blob?: Blob): Promise<void> {
    return this.write(["copies", "blobs"], (tables) => {
      for (const copy of copies) {
        tables.copies.put(copy);
        if (blob !== undefined) tables.blobs.put(blob, copy.blob);
      }
    });
  }

  forget(copies: readonly Copy[]): Promise<void> {
    if (copies.length === 0) return Promise.resolve();
    return this.write(["copies", "blobs"], (tables) => {
      for (const { asset, blob } of copies) {
        tables.copies.delete(asset);
        tables.blobs.delete(blob);
      }
    });
  }

  close(): void {
    this.idb.close();
  }
}

/** The copies to let go of so that so many bytes are left: those that were used longest ago. */
export function surplus(copies: readonly Copy[], most: number): Copy[] {
  let left = copies.reduce((sum, copy) => sum + copy.size, 0);
  return [...copies]
    .sort((a, b) => a.used - b.used)
    .filter((copy) => {
      if (left <= most) return false;
      left -= copy.size;
      return true;
    });
}
