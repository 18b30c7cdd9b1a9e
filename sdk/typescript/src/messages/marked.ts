/**
 * Owns: the encryption module as a client uses it, with reply threads, mentions, forwarding marks and the user's own deletions.
 * Must not know: connections, and how the module stores a message.
 * Invariants: no message that it returns has marks in its text. The root of a decrypted message comes from its ciphertext; the root that
 * the server reports is used only for a message without text.
 */
import type { Encryption, KeptMessage, MessageExtras, QueuedMessage, QueueOptions, Taken } from "../encryption/types.js";
import { MessengerError } from "../errors.js";
import type { SendFields } from "./fields.js";
import { successorOf } from "./ids.js";
import { marked, unmarked } from "./marks.js";
import type { Storage } from "../storage/types.js";
import type { LiveFrame } from "../realtime/live.js";

const NOTE = "note/";
const HIDDEN = "hidden";

/** What must be known of a message after its text is erased: the id of its root, or {@link HIDDEN}. */
export interface Notes {
  /** Whether a root is recorded only when its reply is deleted, so that all notes fit in memory. */
  readonly isSparse?: boolean;
  get(id: string): Promise<string | undefined> | string | undefined;
  set(ids: readonly string[], note: string): Promise<void>;
}

export function storedNotes(storage: Storage): Notes {
  return { get: (id) => storage.get(NOTE + id), set: (ids, note) => storage.write(ids.map((id) => [NOTE + id, note])) };
}

export class MarkedContent {
  readonly module: Encryption;
  readonly #notes: Notes;
  readonly #sends: SendFields;

  constructor(encryption: Encryption, notes: Notes, sends: SendFields) {
    this.module = encryption;
    this.#notes = notes;
    this.#sends = sends;
  }

  async take(frame: LiveFrame): Promise<Taken> {
    if (frame.t === "msg") await this.#noteRoots([frame]);
    if (frame.t === "del" && this.#notes.isSparse) {
      await this.#noteRoots([{ id: frame.id, root_id: (await this.stored(frame.thread_id, frame.id))?.rootId, deleted: true }]);
    }
    return this.converted(await this.module.take(frame));
  }

  async takeMessages(messages: readonly object[]): Promise<Taken> {
    await this.#noteRoots(messages);
    return this.converted(await this.module.takeMessages(messages));
  }

  /** Converts a result that came directly from the module. */
  async converted(taken: Taken): Promise<Taken> {
    return { ...taken, messages: await this.displayed(taken.messages) };
  }

  /** Converts stored messages, and leaves out those that the user deleted for themselves. */
  async displayed(messages: readonly KeptMessage[]): Promise<KeptMessage[]> {
    const shown: KeptMessage[] = [];
    for (const message of messages) {
      const note = await this.#notes.get(message.id);
      if (message.kind !== "encrypted") {
        if (note !== HIDDEN) shown.push(note === undefined ? message : { ...withoutQuote(message), rootId: note });
      } else if (note === HIDDEN) {
        // A backup or a linked device has restored the text.
        await this.erase(message.threadId, [message.id]);
      } else {
        shown.push(unmarked(message));
      }
    }
    return shown;
  }

  /** Erases this device's copy of messages, and hides what remains of them. */
  async erase(threadId: string, messageIds: readonly string[]): Promise<void> {
    await this.#notes.set(messageIds, HIDDEN);
    for (const id of messageIds) await this.module.take({ t: "del", id, thread_id: threadId, reason: "sender" });
  }

  async queue(threadId: string, given: string, extras: QueueOptions & MessageExtras = {}): Promise<number> {
    if (extras.metadata !== undefined) {
      throw new MessengerError("An encrypted message cannot have metadata", { code: "encryption_mismatch", detail: "the server could read it" });
    }
    const { text, options } = marked(given, extras);
    return this.module.queue(threadId, text, options);
  }

  async waiting(): Promise<QueuedMessage[]> {
    return (await this.module.waiting()).map(unmarked);
  }

  /** Sends a message that {@link queue} or {@link waiting} described. */
  async send(message: QueuedMessage, memberIds: readonly string[]): Promise<KeptMessage | null> {
    const sent = await this.#sends.during(message, () => this.module.deliver(message.clientSeq, memberIds));
    return sent && unmarked(sent);
  }

  async edit(threadId: string, messageId: string, text: string, memberIds: readonly string[], reason: string | undefined, parseMentions: boolean): Promise<KeptMessage | null> {
    const original = await this.stored(threadId, messageId);
    const ignoresMentions = parseMentions ? original?.ignoresMentions === true : (original?.mentions ?? original?.groupMentions ?? original?.mentionAll) === undefined;
    const edited = await this.module.edit(threadId, messageId, marked(text, { ...original, ignoresMentions }).text, memberIds, reason);
    return edited && unmarked(edited);
  }

  async stored(threadId: string, messageId: string): Promise<KeptMessage | undefined> {
    const latest = await this.module.history(threadId, 1, successorOf(messageId));
    return (await this.displayed(latest)).find(({ id }) => id === messageId);
  }

  /** Returns the stored versions of a message, oldest first, including the current one. */
  async versions(threadId: string, messageId: string): Promise<KeptMessage[]> {
    const current = await this.stored(threadId, messageId);
    return [...((await this.module.versions?.(threadId, messageId)) ?? []).map(unmarked), ...(current ? [current] : [])];
  }

  /** Returns the last `count` stored messages that `wanted` accepts, oldest first. The search ends at the message `afterId`. */
  async history(threadId: string, count: number, beforeId?: string, wanted?: (message: KeptMessage) => boolean, afterId = ""): Promise<KeptMessage[]> {
    const size = wanted ? Math.max(count, 200) : count;
    let found: KeptMessage[] = [];
    for (let before = beforeId; found.length < count; ) {
      const page = await this.module.history(threadId, size, before);
      found = [...(await this.displayed(page)).filter(wanted ?? (() => true)), ...found];
      before = page[0]?.id;
      if (page.length < size || before === undefined || before <= afterId) break;
    }
    return found.slice(Math.max(0, found.length - count));
  }

  async #noteRoots(messages: readonly { id?: unknown; root_id?: unknown; deleted?: unknown }[]): Promise<void> {
    for (const { id, root_id: root, deleted } of messages) {
      if (typeof id !== "string" || typeof root !== "string" || root === HIDDEN || (this.#notes.isSparse && !deleted)) continue;
      if ((await this.#notes.get(id)) === undefined) await this.#notes.set([id], root);
    }
  }
}

/** The encrypted `replyTo` of a reply names its root, and the module keeps it after a deletion. */
function withoutQuote(message: KeptMessage): KeptMessage {
  return Object.fromEntries(Object.entries(message).filter(([name]) => name !== "replyTo")) as unknown as KeptMessage;
}
