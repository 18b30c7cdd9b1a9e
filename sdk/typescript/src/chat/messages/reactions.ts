// The user's reactions that the server has not accepted yet. Loaded on demand.
//
// Owns: their stored queue, and how they are displayed.
// Must not know: whether a thread is encrypted, because reactions have the same form in both kinds.
// Invariants: a change is stored before it is displayed or sent, and only the latest one is kept for each message and emoji. A thread's
// changes are sent one at a time, in order. Repeating one after a crash is harmless, because it sets a state instead of toggling it.

import { closedError } from "../../core.js";
import { isRetryable } from "../../errors.js";
import { Outbox } from "../../messages/outbox.js";
import { isShownReaction } from "../../text/reactions.js";
import { applyAccepted } from "../accepted.js";
import type { Engine } from "../engine.js";
import { failureOf } from "../failure.js";
import { Turns } from "../files/turns.js";
import type { Message, UnsentReaction } from "../model.js";
import { REACTIONS } from "../storage/database.js";
import { CallError, type Args } from "../tabs/calls.js";

/** The limit on waiting changes. Rejected ones have the same limit, beyond which the oldest are dropped. */
const QUEUED_MAX = 200;

interface Queued extends UnsentReaction {
  threadId: string;
  clientSeq: number;
  id: string;
}

const isWaiting = ({ error }: Queued): boolean => error === null;

export class Reactions {
  #queue: readonly Queued[];
  #lastSeq: number;
  readonly #writes = new Turns(1);
  readonly #outbox = new Outbox<Queued>({
    deliver: (change) => this.#deliver(change),
    // Only storage errors get here. The change is still stored, so the next start repeats it.
    onFailed: () => this.#releaseCallers(),
  });
  readonly #overtaken = new WeakSet<Queued>();
  /** The calls that are waiting for their first attempt. */
  readonly #callers = new Map<Queued, (error?: CallError) => void>();

  constructor(
    private readonly engine: Engine,
    stored: readonly Queued[] = [],
  ) {
    this.#queue = stored;
    this.#lastSeq = stored.at(-1)?.clientSeq ?? 0;
    if (engine.isClosed) this.close();
    for (const change of stored.filter(isWaiting)) this.#outbox.add(change);
  }

  get waiting(): number {
    return this.#queue.filter(isWaiting).length;
  }

  async add({ thread, id, emoji, on }: Args<"react">): Promise<null> {
    const change: Queued = { threadId: thread, clientSeq: ++this.#lastSeq, id, emoji, on, error: null };
    await this.#update(change, (queue) => {
      const others = queue.filter((other) => other.id !== id || other.emoji !== emoji);
      if (others.filter(isWaiting).length >= QUEUED_MAX) throw new CallError("full", `${QUEUED_MAX} reactions are waiting to be sent`);
      const dropped = others.filter((other) => !isWaiting(other)).slice(0, -QUEUED_MAX);
      return [...others.filter((other) => !dropped.includes(other)), change];
    });
    return new Promise((resolve, reject) => {
      if (this.engine.connection === "offline" || this.engine.isClosed) resolve(null);
      else this.#callers.set(change, (error) => (error ? reject(error) : resolve(null)));
      this.#outbox.add(change);
    });
  }

  async discard(id: string, emoji: string): Promise<void> {
    const rejected = this.#queue.find((change) => change.id === id && change.emoji === emoji && !isWaiting(change));
    if (rejected) await this.#replace(rejected, []);
  }

  /** Adds the unsent changes to a message that is about to be displayed. */
  applyTo(message: Message): void {
    const own = this.#queue.filter(({ id, emoji }) => id === message.id && isShownReaction(emoji));
    if (own.length === 0 || message.content === "deleted" || message.content === "expired") return;
    const { user } = this.engine;
    const users = new Map(message.reactions.map(({ emoji, by }) => [emoji, by]));
    for (const { emoji, on } of own.filter(isWaiting)) {
      const others = users.get(emoji)?.filter((other) => other !== user) ?? [];
      users.set(emoji, on ? [...others, user] : others);
    }
    message.reactions = [...users].flatMap(([emoji, by]) => (by.length > 0 ? { emoji, by } : []));
    message.unsentReactions = own.map(({ emoji, on, error }) => ({ emoji, on, error }));
  }

  /** A frame has reported a reaction of this user. A response that arrives after it may be of an earlier change. */
  announced({ id, emoji }: Pick<Queued, "id" | "emoji">): void {
    for (const change of this.#queue) if (change.id === id && change.emoji === emoji) this.#overtaken.add(change);
  }

  wake(): void {
    this.#outbox.wake();
  }

  close(): void {
    this.#outbox.close(closedError());
    this.#releaseCallers();
  }

  /** Makes one attempt for the outbox. A rejection goes to the caller if it is still waiting, and is stored otherwise. */
  async #deliver(change: Queued): Promise<null> {
    try {
      const rejection = this.#queue.includes(change) ? await this.#send(change) : undefined;
      const caller = this.#callers.get(change);
      this.#callers.delete(change);
      await this.#replace(change, rejection && !caller ? [{ ...change, error: rejection.code }] : []).finally(() => caller?.(rejection));
      return null;
    } catch (error) {
      this.#releaseCallers();
      throw error;
    }
  }

  /** Returns the server's rejection, if any. Throws if the change must be retried. */
  async #send(change: Queued): Promise<CallError | undefined> {
    const { threadId, id, emoji, on } = change;
    const { api, user } = this.engine;
    this.#overtaken.delete(change);
    try {
      if (on) await api.post("/v1/messages/{message_id}/reactions", { path: { message_id: id }, body: { emoji } });
      else await api.delete("/v1/messages/{message_id}/reactions/{emoji}", { path: { message_id: id, emoji } });
    } catch (error) {
      if (isRetryable(error)) throw error;
      const failure = failureOf(error);
      // The change stays queued for the next session.
      if (failure.code === "signed_out") throw Object.assign(failure, { retryable: true });
      return failure;
    }
    if (!this.#overtaken.has(change))
      await applyAccepted(this.engine, { t: "reaction", thread_id: threadId, id, emoji, by: user, op: on ? "added" : "removed" });
    return undefined;
  }

  #releaseCallers(): void {
    for (const resolve of this.#callers.values()) resolve();
    this.#callers.clear();
  }

  #replace(change: Queued, replacement: Queued[]): Promise<void> {
    return this.#update(change, (queue) => queue.flatMap((other) => (other === change ? replacement : other)));
  }

  /** Stores an edit of the queue, and then publishes the affected message. */
  #update({ threadId, id }: Queued, edit: (queue: readonly Queued[]) => Queued[]): Promise<void> {
    const { engine } = this;
    return this.#writes.take(async () => {
      // The next engine may own the queue by now.
      if (engine.isClosed) throw closedError();
      const queue = edit(this.#queue);
      await engine.database.tables.write([["values", REACTIONS, queue.length > 0 ? queue : undefined]], true);
      this.#queue = queue;
      const kept = await engine.contents.message(threadId, id).catch(() => undefined);
      if (kept) engine.push({ t: "message", message: engine.shown(kept) });
      engine.flush();
    });
  }
}
