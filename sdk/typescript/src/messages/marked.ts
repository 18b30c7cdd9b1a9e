/**
 * Owns: the encryption module as a client uses it, with reply threads, mentions, forwarding marks and the user's own deletions.
 * Must not know: connections, and how the module stores a message.
 * Invariants: no message that it returns has marks in its text. The root of a decrypted message comes from its ciphertext; the root that
 * the server reports is used only for a message without text.
 */
import type { Content } from "./cleartext.js";
import type { Encryption, KeptMessage, MessageExtras, QueuedMessage, QueueOptions, Taken } from "../encryption/types.js";
import { MessengerError } from "../errors.js";
import { successorOf } from "./history.js";
import { marked, unmarked, type SendFields } from "./marks.js";
import type { Storage } from "../storage/types.js";

/** The storage prefix of what must be known of a message after its text is erased: the id of its root, or {@link HIDDEN}. */
const NOTE = "note/";
const HIDDEN = "hidden";

export class MarkedContent implements Content {
  readonly #encryption: Encryption;
  readonly #storage: Storage;
  readonly #sends: SendFields;

  constructor(encryption: Encryption, storage: Storage, sends: SendFields) {
    this.#encryption = encryption;
    this.#storage = storage;
    this.#sends = sends;
  }

  connected(): Promise<void> {
    return this.#encryption.connected();
  }

  async take(frame: object): Promise<Taken> {
    if ("t" in frame && frame.t === "msg") await this.#noteRoots([frame as object]);
    return this.converted(await this.#encryption.take(frame));
  }

  async takeMessages(messages: readonly object[]): Promise<Taken> {
    await this.#noteRoots(messages);
    return this.converted(await this.#encryption.takeMessages(messages));
  }

  /** Converts a result that came directly from the module. */
  async converted(taken: Taken): Promise<Taken> {
    return { ...taken, messages: await this.displayed(taken.messages) };
  }

  /** Converts stored messages, and leaves out those that the user deleted for themselves. */
  async displayed(messages: readonly KeptMessage[]): Promise<KeptMessage[]> {
    const shown: KeptMessage[] = [];
    for (const message of messages) {
      const note = await this.#storage.get(NOTE + message.id);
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
    await this.#storage.write(messageIds.map((id) => [NOTE + id, HIDDEN]));
    for (const id of messageIds) await this.#encryption.take({ t: "del", id, thread_id: threadId, reason: "sender" });
  }

  async queue(threadId: string, given: string, extras: QueueOptions & MessageExtras = {}): Promise<number> {
    if (extras.metadata !== undefined) {
      throw new MessengerError("An encrypted message cannot have metadata", { code: "encryption_mismatch", detail: "the server could read it" });
    }
    const { text, options } = marked(given, extras);
    return this.#encryption.queue(threadId, text, options);
  }

  async waiting(): Promise<QueuedMessage[]> {
    return (await this.#encryption.waiting()).map(unmarked);
  }

  /** Sends a message that {@link queue} or {@link waiting} described. */
  async send(message: QueuedMessage, memberIds: readonly string[]): Promise<KeptMessage | null> {
    const sent = await this.#sends.during(message, () => this.#encryption.deliver(message.clientSeq, memberIds));
    return sent && unmarked(sent);
  }

  giveUp(clientSeq: number): Promise<void> {
    return this.#encryption.giveUp(clientSeq);
  }

  async edit(threadId: string, messageId: string, text: string, memberIds: readonly string[], reason?: string): Promise<KeptMessage | null> {
    const original = await this.stored(threadId, messageId);
    const ignoresMentions = original?.mentions === undefined && original?.mentionAll === undefined;
    const edited = await this.#encryption.edit(threadId, messageId, marked(text, { ...original, ignoresMentions }).text, memberIds, reason);
    return edited && unmarked(edited);
  }

  async stored(threadId: string, messageId: string): Promise<KeptMessage | undefined> {
    const latest = await this.#encryption.history(threadId, 1, successorOf(messageId));
    return (await this.displayed(latest)).find(({ id }) => id === messageId);
  }

  /** Returns the stored versions of a message, oldest first, including the current one. */
  async versions(threadId: string, messageId: string): Promise<KeptMessage[]> {
    const current = await this.stored(threadId, messageId);
    return [...((await this.#encryption.versions?.(threadId, messageId)) ?? []).map(unmarked), ...(current ? [current] : [])];
  }

  /** Returns the last `count` stored messages that `wanted` accepts, oldest first. The search ends at the message `afterId`. */
  async history(threadId: string, count: number, beforeId?: string, wanted?: (message: KeptMessage) => boolean, afterId = ""): Promise<KeptMessage[]> {
    const size = wanted ? Math.max(count, 200) : count;
    let found: KeptMessage[] = [];
    for (let before = beforeId; found.length < count; ) {
      const page = await this.#encryption.history(threadId, size, before);
      found = [...(await this.displayed(page)).filter(wanted ?? (() => true)), ...found];
      before = page[0]?.id;
      if (page.length < size || before === undefined || before <= afterId) break;
    }
    return found.slice(Math.max(0, found.length - count));
  }

  close(): Promise<void> {
    return this.#encryption.close();
  }

  async #noteRoots(messages: readonly { id?: unknown; root_id?: unknown }[]): Promise<void> {
    for (const { id, root_id: root } of messages) {
      if (typeof id !== "string" || typeof root !== "string" || root === HIDDEN) continue;
      if ((await this.#storage.get(NOTE + id)) === undefined) await this.#storage.set(NOTE + id, root);
    }
  }
}

/** The encrypted `replyTo` of a reply names its root, and the module keeps it after a deletion. */
function withoutQuote(message: KeptMessage): KeptMessage {
  return Object.fromEntries(Object.entries(message).filter(([name]) => name !== "replyTo")) as unknown as KeptMessage;
}
