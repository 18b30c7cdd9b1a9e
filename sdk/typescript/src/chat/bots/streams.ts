// Follows the text of streamed replies between their checkpoints. Loaded with the first chunk.
//
// Owns: the text so far, which is never stored, and fetching it after a missed chunk.
// Must not know: how a stream is displayed.
// Invariants: the text of an open stream only grows; a closed stream always has its stored text.

import { sleep } from "../../backoff.js";
import type { KeptMessage, Message } from "../../index.js";
import { byteLength, continued } from "../../messages/chunks.js";
import type { Engine } from "../engine.js";
import { takeFetched } from "../messages/fetched.js";

/** Streams that are followed at once. One that is dropped is fetched again at its next chunk. */
const FOLLOWED_MAX = 500;
/** Chunks of one stream that wait for an earlier one. */
const WAITING_MAX = 200;
/** The server's limit on the text of a stream. */
const BYTES_MAX = 65_536;
/** The minimum time between two requests that missed chunks cause for one stream. */
const FETCH_PAUSE_MS = 1000;

interface Chunk {
  readonly offset: number;
  readonly text: string;
}

interface Followed {
  /** The stored message. It is undefined while it is being read. */
  kept?: KeptMessage | undefined;
  text: string;
  /** The bytes of the stream that `text` covers. */
  offset: number;
  waiting: Chunk[];
  isRecovering?: boolean;
}

export class Streams {
  readonly #followed = new Map<string, Followed>();

  constructor(private readonly engine: Engine) {}

  /** Returns the text so far of an open stream. */
  textOf({ id, text, stream }: KeptMessage): string {
    const followed = this.#followed.get(id);
    return followed && followed.offset > (stream?.offset ?? 0) ? followed.text : text;
  }

  /** Notes the stored state of a message, before it is published. */
  stored(kept: KeptMessage): void {
    const followed = this.#followed.get(kept.id);
    if (followed === undefined) return;
    if (kept.stream?.state !== "open") return void this.#followed.delete(kept.id);
    followed.kept = kept;
    if (kept.stream.offset >= followed.offset) advance(followed, kept.text, kept.stream.offset);
  }

  async take(thread: string, id: string, chunk: Chunk): Promise<void> {
    const followed = await this.#follow(thread, id);
    if (followed === undefined) return;
    const { offset } = followed;
    followed.waiting = [...followed.waiting, chunk].slice(-WAITING_MAX);
    advance(followed, followed.text, offset);
    if (followed.offset > offset) this.#publish(id, followed);
    if (followed.waiting.length > 0 && !followed.isRecovering) void this.#recover(thread, id, followed);
  }

  /** Fetches the text so far. Does nothing unless the message is an open stream. */
  async sync(thread: string, id: string): Promise<void> {
    const { engine } = this;
    const followed = await this.#follow(thread, id);
    if (followed === undefined) return;
    const path = { thread_id: thread, message_id: id };
    const { state, offset, content } = await engine.api.get("/v1/threads/{thread_id}/messages/{message_id}/stream", { path });
    if (this.#followed.get(id) !== followed) return;
    if (state !== "open") return this.#store(thread, await engine.api.get("/v1/messages/{message_id}", { path: { message_id: id } }));
    if (offset <= followed.offset) return;
    advance(followed, content, offset);
    this.#publish(id, followed);
  }

  async stop(thread: string, id: string): Promise<void> {
    const path = { thread_id: thread, message_id: id };
    await this.#store(thread, await this.engine.api.post("/v1/threads/{thread_id}/messages/{message_id}/stream/stop", { path }));
  }

  async #store(thread: string, message: Message): Promise<void> {
    await this.engine.took({ messages: await takeFetched(this.engine, thread, [message]), removed: [], recover: false });
  }

  /** Makes one request for a gap. If the gap remains after the pause, the next chunk causes another. */
  async #recover(thread: string, id: string, followed: Followed): Promise<void> {
    followed.isRecovering = true;
    await this.sync(thread, id).catch(() => undefined);
    const known = followed.waiting.at(-1);
    await sleep(FETCH_PAUSE_MS);
    followed.isRecovering = false;
    // A chunk that arrived during the pause may be the last one for a long time.
    const hasNewGap = followed.waiting.length > 0 && followed.waiting.at(-1) !== known;
    if (hasNewGap && !this.engine.isClosed && this.#followed.get(id) === followed) await this.#recover(thread, id, followed);
  }

  async #follow(thread: string, id: string): Promise<Followed | undefined> {
    // The server must not be able to add text to an encrypted thread.
    if (!this.engine.isReadable(thread)) return undefined;
    // The entry exists before the read, so that `stored` reports a close that overtakes the read.
    const followed = this.#followed.get(id) ?? { text: "", offset: 0, waiting: [] };
    this.#followed.set(id, followed);
    if (followed.kept === undefined) {
      const kept = await this.engine.contents.message(thread, id).catch(() => undefined);
      if (this.#followed.get(id) !== followed) return undefined;
      if (kept) this.stored(followed.kept ?? kept);
      else this.#followed.delete(id);
      const [oldest = ""] = this.#followed.keys();
      if (this.#followed.size > FOLLOWED_MAX) this.#followed.delete(oldest);
    }
    return this.#followed.get(id)?.kept?.threadId === thread ? followed : undefined;
  }

  #publish(id: string, followed: Followed): void {
    if (followed.kept && this.#followed.get(id) === followed) this.engine.push({ t: "message", message: this.engine.shown(followed.kept) });
  }
}

/** Sets the text, and appends the waiting chunks that continue it. */
function advance(followed: Followed, text: string, offset: number): void {
  Object.assign(followed, { text, offset });
  for (const chunk of followed.waiting.splice(0).sort((a, b) => a.offset - b.offset)) {
    const added = continued(followed.offset, chunk);
    if (added === undefined) followed.waiting.push(chunk);
    else if (followed.offset + byteLength(added) <= BYTES_MAX) {
      followed.text += added;
      followed.offset += byteLength(added);
    }
  }
}
