// Presents the encrypted store and the store of readable threads as one `Encryption`.
//
// Owns: which store handles a thread, and loading the readable store on demand.
// Must not know: how a store keeps or sends messages.
// Invariants: the encrypted store never receives a server-provided `content`, and the readable store receives only readable threads.

import type { CallCluster, FullEncryption } from "messenger-sdk";
import type { Thread } from "../../model";
import type { ReadableStore } from "./readable-store";

export interface Kinds {
  isReadable(thread: string): boolean;
  threads(): Thread[];
  /** The encrypted store knows this thread as encrypted. */
  sawEncrypted(thread: string): void;
  /** The server sent readable content for an encrypted thread. */
  sawContent(thread: string): void;
}

export interface Stores extends FullEncryption {
  readable(): Promise<ReadableStore>;
  /** Checks a readable thread against the encrypted store, which may hold restored messages of it. Call it before sending anything. */
  confirm(thread: string): Promise<void>;
}

/** The fields of frames and messages that select a store. */
interface Wire {
  thread_id?: string;
  content?: unknown;
}

/** `name` is that of the account's database, and `call` sends the requests of the readable store. */
export function storesOf(keep: FullEncryption, kinds: Kinds, name: string, call: CallCluster): Stores {
  const { isReadable } = kinds;
  let opening: Promise<ReadableStore> | undefined;
  const readable = (): Promise<ReadableStore> =>
    (opening ??= import("./readable-store").then(
      ({ ReadableStore }) => new ReadableStore(`${name}.readable`, call, isReadable),
      (error: unknown) => {
        opening = undefined;
        throw error;
      },
    ));
  const confirmed = new Set<string>();
  const confirm = async (thread: string): Promise<void> => {
    if (!isReadable(thread)) return;
    if ((await keep.pinEncryption(thread, "server")) === "server") confirmed.add(thread);
    else kinds.sawEncrypted(thread);
  };
  /** A readable thread is confirmed before its first use, because it may have been listed after a restore. */
  const of = async (thread = ""): Promise<FullEncryption | ReadableStore> => {
    if (!confirmed.has(thread)) await confirm(thread);
    return isReadable(thread) ? readable() : keep;
  };
  /** Whether the readable store may hold anything. */
  const hasReadable = (): boolean => kinds.threads().some(({ readable, disputed }) => readable || disputed);
  /** The numbers of the messages that wait in the readable store. */
  const queued = new Set<number>();
  const isForReadable = ({ thread_id = "" }: Wire): boolean => isReadable(thread_id);
  const isForEncrypted = (wire: Wire): boolean => {
    if (isForReadable(wire)) return false;
    if (wire.content !== undefined) kinds.sawContent(wire.thread_id ?? "");
    return wire.content === undefined;
  };

  return {
    ...keep,
    readable,
    confirm,
    async take(frame: Wire) {
      const store = await of(frame.thread_id);
      return store !== keep || isForEncrypted(frame) ? store.take(frame) : { messages: [], removed: [], recover: false };
    },
    async takeMessages(messages: readonly Wire[]) {
      for (const { thread_id } of messages) await of(thread_id);
      const plain = messages.filter(isForReadable);
      const taken = await keep.takeMessages(messages.filter(isForEncrypted));
      return plain.length === 0 ? taken : { ...taken, messages: [...taken.messages, ...(await (await readable()).takeMessages(plain)).messages] };
    },
    async queue(thread, text, options) {
      const store = await of(thread);
      const clientSeq = await store.queue(thread, text, options);
      if (store !== keep) queued.add(clientSeq);
      return clientSeq;
    },
    async waiting() {
      const plain = hasReadable() ? await (await readable()).waiting() : [];
      for (const { clientSeq } of plain) queued.add(clientSeq);
      return [...(await keep.waiting()), ...plain];
    },
    deliver: async (clientSeq, members) => (queued.has(clientSeq) ? await readable() : keep).deliver(clientSeq, members),
    giveUp: async (clientSeq) => (queued.has(clientSeq) ? await readable() : keep).giveUp(clientSeq),
    edit: async (thread, id, text, members, reason) => (await of(thread)).edit(thread, id, text, members, reason),
    history: async (thread, count, before) => (await of(thread)).history(thread, count, before),
    async latest() {
      // The engine calls this at its start and after each restore. A thread without stored messages needs no check.
      const latest = await keep.latest();
      for (const { threadId } of latest) {
        confirmed.delete(threadId);
        await confirm(threadId);
      }
      const plain = hasReadable() ? await (await readable()).latest() : [];
      return [...latest.filter(({ threadId }) => !isReadable(threadId)), ...plain.filter(({ threadId }) => isReadable(threadId))];
    },
    readUpTo: async (thread, shownTo) => (isReadable(thread) ? shownTo : keep.readUpTo(thread, shownTo)),
    async close() {
      await opening?.then((store) => store.close(), () => undefined);
      await keep.close();
    },
  };
}
