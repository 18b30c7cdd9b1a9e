/** One thread, as a client writes and reads it. */
import type { Api } from "./api.js";
import type { Content } from "./cleartext.js";
import type { KeptMessage, MessageFile, QueuedMessage } from "./encryption/types.js";
import { MessengerError } from "./errors.js";
import type { Events } from "./events.js";
import type { Files, FileToSend } from "./files/files.js";
import type { Thread } from "./generated/schema.js";
import type { Members } from "./members.js";
import type { Outbox } from "./outbox.js";
import type { Typing } from "./typing.js";

/** The parts of a client that its threads share. */
export interface Parts {
  readonly api: Api;
  readonly content: Content;
  readonly events: Events;
  readonly files: Files;
  readonly members: Members;
  readonly outbox: Outbox;
  readonly typing: Typing;
  readonly read: (threadId: string, shownTo: string) => Promise<void>;
  readonly changed: (message: KeptMessage) => Promise<void>;
}

export interface SendOptions {
  /** The id of the message to reply to. */
  readonly replyTo?: string;
  /** Up to 16 attachments: files to upload, or results of `messenger.files.upload`. */
  readonly files?: readonly (Blob | FileToSend | MessageFile)[];
  /** Reports upload progress, in bytes across all files. */
  readonly onProgress?: (sent: number, of: number) => void;
  /** Aborts the file uploads. */
  readonly signal?: AbortSignal;
}

/** A handle to a thread. Creating one sends no request. */
export class Conversation {
  readonly id: string;
  readonly #parts: Parts;

  constructor(id: string, parts: Parts) {
    this.id = id;
    this.#parts = parts;
  }

  /** Fetches the thread's title, members and settings. */
  get(): Promise<Thread> {
    return this.#parts.api.get("/v1/threads/{thread_id}", { path: { thread_id: this.id } });
  }

  /**
   * Sends a message and resolves once it is committed, retrying through network outages. The message is stored locally first and survives
   * a restart. Attachments are uploaded before it is stored, so their uploads do not survive a restart.
   */
  async send(text: string, options: SendOptions = {}): Promise<KeptMessage> {
    const message = await this.#store(text, options);
    const committed = this.#parts.outbox.committed(message.clientSeq);
    this.#parts.outbox.add(message);
    const sent = await committed;
    if (sent === null) throw new MessengerError("The message was discarded", { code: "aborted" });
    return sent;
  }

  /**
   * Queues a message and resolves once its attachments are uploaded and it is stored locally. The `sent` and `failed` events report the
   * outcome.
   */
  async queue(text: string, options: SendOptions = {}): Promise<QueuedMessage> {
    const message = await this.#store(text, options);
    this.#parts.outbox.add(message);
    return message;
  }

  async #store(text: string, { replyTo, files: given = [], onProgress, signal }: SendOptions): Promise<QueuedMessage> {
    const files = await this.#upload(given, onProgress, signal);
    const options = { ...(replyTo === undefined ? {} : { replyTo }), ...(files.length === 0 ? {} : { files }) };
    const clientSeq = await this.#parts.content.queue(this.id, text, options);
    const message = { clientSeq, threadId: this.id, text, ...options };
    this.#parts.typing.sent(this.id);
    void this.#parts.events.emit("queued", message);
    return message;
  }

  async #upload(
    given: NonNullable<SendOptions["files"]>,
    onProgress: SendOptions["onProgress"],
    signal: AbortSignal | undefined,
  ): Promise<MessageFile[]> {
    const all = given.map((file) => (file instanceof Blob ? { data: file } : file));
    const of = all.reduce((sum, file) => sum + ("data" in file ? file.data.size : 0), 0);
    const files: MessageFile[] = [];
    let before = 0;
    for (const file of all) {
      if (!("data" in file)) {
        files.push(file);
        continue;
      }
      const onPart = (sent: number): void => onProgress?.(before + sent, of);
      files.push(await this.#parts.files.upload(file, { onProgress: onPart, ...(signal ? { signal } : {}) }));
      before += file.data.size;
    }
    return files;
  }

  /** Edits one of the user's own messages. The server accepts edits for 15 minutes after sending. */
  async edit(messageId: string, text: string): Promise<void> {
    const members = await this.#parts.members.of(this.id);
    const message = await this.#parts.content.edit(this.id, messageId, text, members);
    if (message) await this.#parts.changed(message);
  }

  async delete(messageId: string): Promise<void> {
    await this.#parts.api.delete("/v1/messages/{message_id}", { path: { message_id: messageId } });
  }

  async react(messageId: string, emoji: string): Promise<void> {
    await this.#parts.api.post("/v1/messages/{message_id}/reactions", { path: { message_id: messageId }, body: { emoji } });
  }

  async unreact(messageId: string, emoji: string): Promise<void> {
    await this.#parts.api.delete("/v1/messages/{message_id}/reactions/{emoji}", { path: { message_id: messageId, emoji } });
  }

  /** Returns the latest `count` messages, or the last `count` before `beforeId`, oldest first. */
  history(count: number, beforeId?: string): Promise<KeptMessage[]> {
    return this.#parts.content.history(this.id, count, beforeId);
  }

  /** Marks the thread as read up to a message. */
  read(messageId: string): Promise<void> {
    return this.#parts.read(this.id, messageId);
  }

  /** Shows a typing indicator to the other members. Safe to call on every keystroke. */
  typed(): void {
    this.#parts.typing.typed(this.id);
  }

  /** Clears the typing indicator. Call it when the input is cleared or loses focus. */
  stopped(): void {
    this.#parts.typing.stopped(this.id);
  }
}
