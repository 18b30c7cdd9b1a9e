// The local store of an account for what the cluster knows anyway: threads and people. Messages are in the encryption's own.

import type { Member, Millis, OwnSection, Person, Thread } from "../model.js";
import type { Hole } from "../messages/holes.js";
import type { Tally } from "../threads/counts.js";
import { rowsIn, type Databases, type Tables } from "../../storage/tables.js";
import { upgradeThread } from "./migrations.js";

export interface StoredThread extends Thread {
  /** Where messages may be missing on this device. */
  holes: Hole[];
  /** When messages of it disappear. */
  expiring: Record<string, Millis>;
  /** The thread's own maximum age of messages. The device applies it only to lost messages, and the server to all others. */
  maxAgeSeconds?: number | null | undefined;
  /** The cluster may not know yet how far this user has read. */
  isReadUntold?: boolean;
  /** How many displayed messages follow the read marker, which stays before a message that may still be recovered. */
  held?: number;
  /** What the unread counts follow from. */
  tally: Tally;
  /** How many messages the user has deleted for themselves, and how many of those this device has erased. */
  deletedForMe?: number;
  erased?: number;
  /** Hiding the thread has deleted the messages up to this `seq`, and this device has erased those up to `erasedSeq`. */
  cleared?: number;
  erasedSeq?: number;
  /** The memberships that this device has ended, until a frame or a response confirms it. */
  ended?: (Member & { isOwn: boolean })[];
  /** This device has started to continue the group, and has not copied all settings yet. */
  isContinuing?: boolean;
  /** The newest reply on this device that `last` does not display. */
  lastReply?: string;
  /** Counts the reasons to suspect that the server's list differs from this copy. Listing the thread resets it. */
  doubts?: number;
  /** The number of requests in flight that change the thread without a frame. */
  unannounced?: number;
  /** The thread must be requested, because a list by id has omitted it. */
  isUnlisted?: boolean;
  /** The pins were requested, and no frame has concerned them since. */
  hasLoadedPins?: boolean;
  /** The revision of the cluster's limits when `limits` was requested, unless a frame has concerned them since. */
  limitsRevision?: string | undefined;
  /**
   * The history has changed, and the server may have lost the stored messages before the id `before` and from the time `since`, which
   * is 0 if it is unknown. `hadLeft` is the value of `left` at the time of the change.
   */
  unchecked?: { before: string; since: Millis; hadLeft: boolean } | undefined;
  /** The newest event that was heard of. */
  seq: number;
}

export type StoreName = "threads" | "people" | "values";

export interface Stores {
  threads: StoredThread;
  people: Person;
}

/** All that it holds of threads and people. */
export interface Known {
  threads: StoredThread[];
  people: Person[];
  sections?: OwnSection[] | undefined;
}

/** The key of the user's sidebar sections. */
export const SECTIONS = "sections";
/** The key of the unsent reactions. It is absent if there are none. */
export const REACTIONS = "reactions";
/** Whether the keys that this device published last are those of its persistent store. Absent until it has published any. */
export const PUBLISHED = "published";
/** Set once the user has agreed to delete a damaged key store, until the next start has deleted it. */
export const RESET_KEYS = "reset_keys";

/** Deletes the databases of an account. Its encrypted store is separate. */
export async function deleteDatabases(databases: Databases, account: string): Promise<void> {
  await Promise.all(["", ".files", ".pictures", ".readable"].map((part) => databases.delete(`messenger.${account}${part}`)));
}

export class Database {
  readonly tables: Tables<StoreName>;

  constructor(
    private readonly databases: Databases,
    readonly account: string,
  ) {
    this.tables = this.open("", { threads: "id", people: "id", values: null });
  }

  /** Opens one of the account's databases by the suffix of its name. */
  readonly open: Databases["open"] = (suffix, schema) => this.databases.open(`messenger.${this.account}${suffix}`, schema);

  async value<T>(key: string): Promise<T | undefined> {
    return (await this.tables.get<T>("values", [key]))[0];
  }

  /** `undefined` deletes the value. */
  setValue(key: string, value: unknown): Promise<void> {
    return this.tables.write([["values", key, value]]);
  }

  async known(): Promise<Known> {
    const [threads, people, sections] = await Promise.all([
      rowsIn<StoredThread>(this.tables, "threads"),
      rowsIn<Person>(this.tables, "people"),
      this.value<OwnSection[]>(SECTIONS),
    ]);
    // A request that was in flight when the engine stopped may have changed its thread.
    const current = threads.map(upgradeThread).map((thread) => (thread.unannounced ? { ...thread, doubts: 1, unannounced: 0 } : thread));
    return { threads: current, people, sections };
  }

  put<N extends keyof Stores>(store: N, rows: readonly Stores[N][]): Promise<void> {
    return this.tables.write(rows.map((row) => [store, row.id, row]));
  }

  close(): void {
    this.tables.close();
  }
}

/** The size of a page of messages from this device. */
export const PAGE = 150;
