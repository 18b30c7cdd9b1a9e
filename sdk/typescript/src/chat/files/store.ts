// What a device keeps of files: blobs as the cluster has them, and messages whose files are not uploaded yet.

import type { MessageFile, QueuedMessage } from "../../index.js";
import type { Extras, Millis } from "../model.js";
import { rowsIn, type RowChange, type Tables } from "../../storage/tables.js";
import type { Database } from "../storage/database.js";

/** One blob that is to be uploaded. */
export interface Part {
  /** Under what it is kept here. */
  blob: string;
  /** Absent in a readable thread, whose files are not encrypted. */
  key?: string;
  keepLocation?: boolean;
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

/** A message whose files are not uploaded yet, or that follows such a message. */
export interface Sending {
  id: string;
  /** That of the call which sent it. */
  call: string;
  thread: string;
  text: string;
  replyTo: string | null;
  extras?: (Extras & Pick<QueuedMessage, "poll">) | undefined;
  /** Seconds after which it disappears. */
  ttl: number;
  at: Millis;
  files: SendingFile[];
  /** The files that the server already has, in a forward between readable threads. */
  attached?: readonly MessageFile[] | undefined;
  /** The user has chosen to send later messages without waiting for this one. */
  mayBeOvertaken?: boolean;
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
type Row = RowChange<Name>;

const rowOf = (copy: Copy): Row => ["copies", copy.asset, copy];
const blobsOf = ({ files }: Sending): string[] =>
  files.flatMap(({ file, thumbnail }) => (thumbnail ? [file.blob, thumbnail.blob] : file.blob));

export class FileStore {
  readonly tables: Tables<Name>;

  constructor(database: Database) {
    this.tables = database.open(".files", { blobs: null, copies: "asset", sending: "id" });
  }

  sending(): Promise<Sending[]> {
    return rowsIn(this.tables, "sending");
  }

  /** Stores a new message with its blobs, or its progress. */
  save(sending: Sending, blobs: ReadonlyMap<string, Blob> = new Map()): Promise<void> {
    return this.tables.write([["sending", sending.id, sending], ...[...blobs].map((blob): Row => ["blobs", ...blob])]);
  }

  /** Turns the blobs of a queued message into copies. */
  sent({ id }: Sending, copies: readonly Copy[]): Promise<void> {
    return this.tables.write([["sending", id], ...copies.map(rowOf)]);
  }

  /** Reverses {@link sent} for a message whose files must be uploaded again. */
  async again(sending: Sending): Promise<void> {
    const copies = (await this.copies()).filter(({ blob }) => blobsOf(sending).includes(blob));
    return this.tables.write([["sending", sending.id, sending], ...copies.map(({ asset }): Row => ["copies", asset])]);
  }

  /** Deletes a discarded message. */
  drop(sending: Sending): Promise<void> {
    return this.tables.write([["sending", sending.id], ...blobsOf(sending).map((blob): Row => ["blobs", blob])]);
  }

  async blob(key: string): Promise<Blob | undefined> {
    return (await this.tables.get<Blob>("blobs", [key]))[0];
  }

  copies(): Promise<Copy[]> {
    return rowsIn(this.tables, "copies");
  }

  /** Returns the copy of a file, and marks it as used. */
  async find(asset: string): Promise<Blob | undefined> {
    const [copy] = await this.tables.get<Copy>("copies", [asset]);
    if (copy === undefined) return undefined;
    if (Date.now() - copy.used > USED_MS) await this.put([{ ...copy, used: Date.now() }]);
    return this.blob(copy.blob);
  }

  put(copies: readonly Copy[], blob?: Blob): Promise<void> {
    return this.tables.write(copies.flatMap((copy): Row[] => (blob ? [rowOf(copy), ["blobs", copy.blob, blob]] : [rowOf(copy)])));
  }

  forget(copies: readonly Copy[]): Promise<void> {
    return this.tables.write(
      copies.flatMap(({ asset, blob }): Row[] => [
        ["copies", asset],
        ["blobs", blob],
      ]),
    );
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
