// The messages of threads that the server can read: this device's copy of them, and those that wait to be sent. Loaded on demand.
//
// Owns: the only code that sends a message's text unencrypted.
// Must not know: the encryption, and the order in which messages are delivered.
// Invariants: nothing is sent unless the thread is readable at that moment; a queued message is sent under the same idempotency key until
// it is committed or discarded; an outdated response never undoes an edit or a deletion.

import { attachmentOf, EncryptionError, fieldsOf, freshKey, problemOf, textOf, type CallCluster, type KeptMessage, type LiveFrame, type Message, type QueuedMessage, type QueueOptions, type Taken } from "messenger-sdk";
import { Connection } from "./database";
import { END } from "../messages/holes";

/** The encrypted store numbers its messages from the full millisecond, so the two sequences do not collide. */
const OFFSET_US = 500;
const LAST_NUMBER = "last_number";
/** Messages that a search reads in one transaction. */
const SCANNED = 500;
/** Changes of unknown messages that are remembered. Only pages that are in flight can be older than they are. */
const EARLY_MAX = 1000;

interface Queued extends QueuedMessage {
  readonly key: string;
}

type Name = "messages" | "queue" | "values";
type Change = Extract<LiveFrame, { t: "edit" | "del" | "reaction" }>;
type Update = readonly [thread: string, id: string, change: (before: KeptMessage | undefined) => KeptMessage | undefined];

const KEYS: Record<Name, string | null> = { messages: null, queue: "clientSeq", values: null };

const isGone = ({ kind }: KeptMessage): boolean => kind === "deleted" || kind === "expired";
const isOlder = (editedAt: string | undefined, than: string | undefined): boolean => than !== undefined && (editedAt === undefined || Date.parse(editedAt) < Date.parse(than));

function merged(before: KeptMessage | undefined, wire: Message): KeptMessage {
  const message = textOf(wire);
  if (before === undefined) return message;
  return isGone(before) || (!wire.deleted && isOlder(message.editedAt, before.editedAt)) ? before : message;
}

function changed(message: KeptMessage, frame: Change): KeptMessage {
  if (isGone(message)) return message;
  switch (frame.t) {
    case "edit":
      return typeof frame.content !== "string" || isOlder(frame.edited_at, message.editedAt) ? message : { ...message, text: frame.content, editedAt: frame.edited_at };
    case "del":
      return { ...message, kind: frame.reason === "expired" ? "expired" : "deleted", text: "", files: [], reactions: [] };
    case "reaction": {
      const { emoji, by } = frame;
      const others = message.reactions.filter((other) => other.emoji !== emoji || other.by !== by);
      if (frame.op === "removed") return { ...message, reactions: others };
      return others.length < message.reactions.length ? message : { ...message, reactions: [...others, { emoji, by }] };
    }
  }
}

/** Visits the messages in a range from the last one, until `visit` returns false. It can return a key to continue at. */
function backwards(messages: IDBObjectStore, range: IDBKeyRange | null, visit: (message: KeptMessage) => boolean | IDBValidKey[]): void {
  const request = messages.openCursor(range, "prev");
  request.onsuccess = () => {
    const next = request.result !== null && visit(request.result.value as KeptMessage);
    if (next === true) request.result?.continue();
    else if (next !== false) request.result?.continue(next);
  };
}

export class ReadableStore {
  private readonly database: Connection<Name>;
  /** Changes that arrived before their message was stored, oldest first. */
  private early: Change[] = [];

  constructor(
    name: string,
    private readonly call: CallCluster,
    private readonly isReadable: (thread: string) => boolean,
  ) {
    this.database = new Connection(name, KEYS);
  }

  take(given: object): Promise<Taken> {
    const frame = given as LiveFrame;
    if (frame.t === "msg") return this.takeMessages([frame]);
    if (frame.t !== "edit" && frame.t !== "del" && frame.t !== "reaction") return this.update([]);
    const change = (before: KeptMessage | undefined): KeptMessage | undefined => {
      if (before === undefined) this.early = [...this.early, frame].slice(-EARLY_MAX);
      return before && changed(before, frame);
    };
    return this.update([[frame.thread_id, frame.id, change]]);
  }

  takeMessages(messages: readonly object[]): Promise<Taken> {
    return this.update((messages as Message[]).map((wire) => [wire.thread_id, wire.id, (before) => merged(before, wire)]));
  }

  /**
   * Applies changes in one transaction, and returns the resulting messages. Unchanged ones are returned too: a message that a list or a
   * page of history stored first must still count as unread when the stream delivers it.
   */
  private async update(updates: readonly Update[]): Promise<Taken> {
    let stored: KeptMessage[] = [];
    await this.database.run(["messages"], "readwrite", ({ messages }) => {
      stored = [];
      for (const [thread, id, change] of updates) {
        const request = messages.get([thread, id]) as IDBRequest<KeptMessage | undefined>;
        request.onsuccess = () => {
          let after = change(request.result);
          if (after === undefined) return;
          if (request.result === undefined) after = this.early.filter((frame) => frame.id === id && frame.thread_id === thread).reduce(changed, after);
          if (after !== request.result) messages.put(after, [thread, id]);
          stored.push(after);
        };
      }
    }, "strict");
    return { messages: stored, removed: [], recover: false };
  }

  async queue(threadId: string, text: string, options: QueueOptions = {}): Promise<number> {
    let clientSeq = 0;
    await this.database.run(["queue", "values"], "readwrite", ({ queue, values }) => {
      const last = values.get(LAST_NUMBER) as IDBRequest<number | undefined>;
      last.onsuccess = () => {
        // A device that lost its storage must not use a number again, so the numbers follow the clock.
        clientSeq = Math.max((last.result ?? 0) + 1, Date.now() * 1000 + OFFSET_US);
        values.put(clientSeq, LAST_NUMBER);
        queue.put({ clientSeq, threadId, text, key: freshKey(), ...options } satisfies Queued);
      };
    }, "strict");
    return clientSeq;
  }

  waiting(): Promise<QueuedMessage[]> {
    return this.database.run(["queue"], "readonly", ({ queue }) => queue.getAll() as IDBRequest<Queued[]>);
  }

  /** Returns the committed message, or `null` if it is no longer queued. */
  async deliver(clientSeq: number): Promise<KeptMessage | null> {
    const queued = await this.database.run(["queue"], "readonly", ({ queue }) => queue.get(clientSeq) as IDBRequest<Queued | undefined>);
    if (queued === undefined) return null;
    const { threadId, text, replyTo, files, key } = queued;
    const body = { client_seq: clientSeq, content: text, reply_to_msg_id: replyTo, attachments: files?.map(attachmentOf), ...fieldsOf(queued, true) };
    const sent = await this.send(threadId, "POST", `/v1/threads/${threadId}/messages`, key, body);
    await this.giveUp(clientSeq);
    return sent;
  }

  giveUp(clientSeq: number): Promise<void> {
    return this.database.run(["queue"], "readwrite", ({ queue }) => void queue.delete(clientSeq), "strict");
  }

  edit(threadId: string, id: string, text: string, _members: readonly string[], reason?: string): Promise<KeptMessage | null> {
    return this.send(threadId, "PATCH", `/v1/messages/${id}`, freshKey(), { content: text, edit_reason: reason });
  }

  /** Sends a request, stores the message in its response, and returns that message as it is stored. */
  private async send(thread: string, method: "POST" | "PATCH", path: string, idempotencyKey: string, body: { content: string; [field: string]: unknown }): Promise<KeptMessage | null> {
    if (!this.isReadable(thread)) throw new EncryptionError({ code: "kind_changed", message: "the conversation is encrypted", retryable: false });
    const response = await this.call({ method, path, idempotencyKey, body: JSON.stringify(body) });
    const problem = response.status < 300 ? undefined : problemOf(response.status, response.body);
    // The server forgets an idempotency key after a day, but not the number: an earlier attempt was committed.
    const existing = problem?.existing;
    const isSame = existing !== undefined && (existing.content === body.content || existing.deleted || existing.edited_at !== null);
    if (problem !== undefined && !isSame) throw problem;
    const wire = existing ?? (JSON.parse(response.body) as Message);
    // Reactions may have arrived on the stream since the server wrote the response.
    const change = (before: KeptMessage | undefined): KeptMessage => ({ ...merged(before, { ...wire, thread_id: thread }), ...(before && { reactions: before.reactions }) });
    return (await this.update([[thread, wire.id, change]])).messages[0] ?? null;
  }

  /** Returns the last `count` messages of a thread before `beforeId`, oldest first. */
  async history(thread: string, count: number, beforeId = END): Promise<KeptMessage[]> {
    return (await this.last(IDBKeyRange.bound([thread], [thread, beforeId], false, true), count)).reverse();
  }

  private async last(range: IDBKeyRange | null, count: number): Promise<KeptMessage[]> {
    let found: KeptMessage[] = [];
    await this.database.run(["messages"], "readonly", ({ messages }) => {
      found = [];
      backwards(messages, range, (message) => found.push(message) < count);
    });
    return found;
  }

  /** Returns the latest message of each thread. */
  async latest(): Promise<KeptMessage[]> {
    let found: KeptMessage[] = [];
    await this.database.run(["messages"], "readonly", ({ messages }) => {
      found = [];
      backwards(messages, null, (message) => (found.push(message), [message.threadId]));
    });
    return found;
  }

  /** Returns up to `count` matching messages of a thread, newest first. It reads in batches, so that arriving messages are not blocked. */
  async find(thread: string, count: number, matches: (message: KeptMessage) => boolean): Promise<KeptMessage[]> {
    const found: KeptMessage[] = [];
    for (let before: string | undefined = END; before !== undefined && found.length < count; ) {
      const page: KeptMessage[] = await this.history(thread, SCANNED, before);
      before = page.length < SCANNED ? undefined : page[0]?.id;
      found.push(...page.filter(matches).reverse());
    }
    return found.slice(0, count);
  }

  close(): void {
    this.database.close();
  }
}
