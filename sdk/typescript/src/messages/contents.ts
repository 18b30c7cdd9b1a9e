/**
 * Owns: routing frames, queued messages and reads to the encryption module or to the plain-text client.
 * Must not know: connections, and how either of them stores a message.
 * Invariants: the encryption module never receives `content`. With encryption, the plain-text client is used only if the program has
 * set `allowReadable`.
 */
import type { Api } from "../api.js";
import { ClearText, NOTHING, READABLE_FIRST, type Content, type HistoryFilter } from "./cleartext.js";
import type { Encryption, KeptMessage, QueuedMessage, Taken } from "../encryption/types.js";
import type { Message } from "../generated/schema.js";
import { hasContent, type Kinds } from "./kinds.js";
import type { LiveFrame } from "../realtime/live.js";
import { MarkedContent } from "./marked.js";
import type { SendFields } from "./marks.js";
import type { Members } from "../members.js";
import type { Storage } from "../storage/types.js";

export interface ContentsOptions {
  readonly api: Api;
  readonly storage: Storage;
  readonly encryption: Encryption | undefined;
  readonly kinds: Kinds;
  readonly members: Members;
  readonly sends: SendFields;
}

function merged(first: Taken, second: Taken): Taken {
  return { messages: [...first.messages, ...second.messages], removed: [...first.removed, ...second.removed], recover: first.recover || second.recover };
}

export class Contents {
  /** Handles all threads of a client without encryption, and otherwise the readable ones. */
  readonly plain: ClearText;
  readonly #encryption: MarkedContent | undefined;
  readonly #kinds: Kinds;
  readonly #members: Members;

  constructor({ api, storage, encryption, kinds, members, sends }: ContentsOptions) {
    this.plain = new ClearText({ api, storage, kinds, isReadableOnly: encryption !== undefined });
    this.#encryption = encryption && new MarkedContent(encryption, storage, sends);
    this.#kinds = kinds;
    this.#members = members;
  }

  /** Returns the encryption module if it handles this thread. Sends a request only if the program uses both kinds of thread. */
  async encryptionOf(threadId: string): Promise<MarkedContent | undefined> {
    return this.#isMixed && (await this.#kinds.of(threadId)) === "server" ? undefined : this.#encryption;
  }

  /** Like {@link encryptionOf}, but waits through network outages. */
  async encryptionForSend(threadId: string, signal: AbortSignal | undefined): Promise<MarkedContent | undefined> {
    return this.#isMixed && (await this.#kinds.forSend(threadId, signal)) === "server" ? undefined : this.#encryption;
  }

  async connected(): Promise<void> {
    await this.#encryption?.connected();
  }

  async take(frame: LiveFrame): Promise<Taken> {
    const encryption = this.#encryption;
    if (frame.t === "msg" || frame.t === "edit") {
      await this.#kinds.record(frame.thread_id, hasContent(frame) ? "server" : "e2e");
      return encryption && !hasContent(frame) ? encryption.take(frame) : this.#takePlain(frame);
    }
    // Deletions and reactions have the same form in both kinds of thread.
    return merged(encryption ? await encryption.take(frame) : NOTHING, await this.#takePlain(frame));
  }

  async takeMessages(messages: readonly Message[]): Promise<Taken> {
    for (const message of messages) await this.#kinds.record(message.thread_id, hasContent(message) ? "server" : "e2e");
    const plain = await this.plain.takeMessages(messages);
    return this.#encryption ? merged(await this.#encryption.takeMessages(messages.filter((message) => !hasContent(message))), plain) : plain;
  }

  async waiting(): Promise<readonly QueuedMessage[]> {
    if (!this.#isMixed) return (this.#encryption ?? this.plain).waiting();
    const all = [...((await this.#encryption?.waiting()) ?? []), ...(await this.plain.waiting())];
    return all.sort((a, b) => (a.clientSeq % READABLE_FIRST) - (b.clientSeq % READABLE_FIRST));
  }

  async deliver(message: QueuedMessage): Promise<KeptMessage | null> {
    const queue = this.#queueOf(message.clientSeq);
    return queue instanceof MarkedContent ? queue.send(message, await this.#members.of(message.threadId)) : this.plain.deliver(message.clientSeq);
  }

  /** Converts a result that came directly from the encryption module. */
  async converted(taken: Taken): Promise<Taken> {
    return this.#encryption ? this.#encryption.converted(taken) : taken;
  }

  /** Returns an API message as this device displays it. An encrypted one comes from the store, so nothing is decrypted out of order. */
  async displayed(message: Message): Promise<KeptMessage | undefined> {
    if (this.#encryption && !hasContent(message)) return this.#encryption.stored(message.thread_id, message.id);
    return (await this.plain.displayed([message]))[0];
  }

  /** Returns the last `count` messages that match a filter, oldest first. */
  async history(threadId: string, count: number, beforeId?: string, filter?: HistoryFilter): Promise<KeptMessage[]> {
    const encryption = await this.encryptionOf(threadId);
    if (!encryption) return this.plain.history(threadId, count, beforeId, filter);
    if (!filter) return encryption.history(threadId, count, beforeId);
    if ("root_id" in filter) return encryption.history(threadId, count, beforeId, ({ rootId }) => rootId === filter.root_id, filter.root_id);
    return encryption.history(threadId, count, beforeId, ({ rootId, files = [] }) => ("media" in filter ? files.length > 0 : rootId === undefined));
  }

  /** Erases this device's copies of messages that the user deleted for themselves. */
  async erase(threadId: string, messageIds: readonly string[]): Promise<void> {
    this.plain.forget(messageIds);
    if ((await this.#kinds.known(threadId)) !== "server") await this.#encryption?.erase(threadId, messageIds);
  }

  giveUp(clientSeq: number): Promise<void> {
    return this.#queueOf(clientSeq).giveUp(clientSeq);
  }

  async close(): Promise<void> {
    await Promise.all([this.plain.close(), this.#encryption?.close()]);
  }

  get #isMixed(): boolean {
    return this.#encryption !== undefined && this.#kinds.allowsReadable;
  }

  #queueOf(clientSeq: number): Content {
    return this.#encryption && clientSeq < READABLE_FIRST ? this.#encryption : this.plain;
  }

  async #takePlain(frame: LiveFrame): Promise<Taken> {
    const isMessage = frame.t === "msg" || frame.t === "edit" || frame.t === "del" || frame.t === "reaction";
    return isMessage && (await this.#kinds.admitsPlain(frame.thread_id)) ? this.plain.take(frame) : NOTHING;
  }
}
