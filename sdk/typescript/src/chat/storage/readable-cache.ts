// This device's copy of the messages in server-readable threads.
//
// Owns: merging pages, responses and frames, which can arrive in any order.
// Must not know: how messages are sent.
// Invariants: an outdated response never undoes an edit or a deletion. A change of history can undo an edit, but not a deletion.

import type { KeptMessage } from "../../encryption/types.js";
import { apply, isGone, isNewer, withMetadata, type ChangeFrame, type PlainCache } from "../../messages/cleartext.js";
import type { RowChange, Tables } from "../../storage/tables.js";
import { Turns } from "../files/turns.js";
import { END } from "../messages/holes.js";
import type { Database } from "./database.js";

/** The changes that are remembered. Only pages that are in flight can be older than they are. */
const RECENT_MAX = 1000;

/** `generation` is the number of changes of history that preceded the stored text. It is absent if there were none. */
type Row = KeptMessage & { readonly generation?: number };

const keyOf = ({ threadId, id }: KeptMessage): [string, string] => [threadId, id];
const rowOf = (message: KeptMessage): RowChange<"messages"> => ["messages", keyOf(message), message];

/** Frames omit the user's vote, so a replayed message must not erase it. */
function withOwnVote(message: KeptMessage, { poll }: KeptMessage): KeptMessage {
  return message.poll && poll?.own_votes ? { ...message, poll: { own_votes: poll.own_votes, ...message.poll } } : message;
}

export class ReadableCache implements PlainCache {
  /** `values` holds the unsent messages, so that they are deleted with the cache. */
  readonly tables: Tables<"messages" | "queue" | "values">;
  readonly #writers = new Turns(1);
  /** The latest changes, oldest first. They are applied to every page, because later ones will follow as frames. */
  #recent: ChangeFrame[] = [];

  constructor(
    database: Database,
    private readonly generation: () => number = () => 0,
  ) {
    this.tables = database.open(".readable", { messages: null, queue: "clientSeq", values: null });
  }

  async store(messages: readonly KeptMessage[], isResponse = false): Promise<KeptMessage[]> {
    if (messages.length === 0) return [];
    return this.#writers.take(async () => {
      const known = await this.tables.get<Row>("messages", messages.map(keyOf));
      const stored = messages.map((given, index) => {
        const before = known[index];
        const message = this.#recent
          .filter(({ id, thread_id }) => id === given.id && thread_id === given.threadId)
          .reduce((kept, frame) => apply(kept, frame), this.#current(given));
        if (!before) return message;
        if (isGone(before)) return before;
        // The server may have lost the stored version.
        if ((before.generation ?? 0) < this.generation()) return message;
        if (!isGone(message) && isNewer(before, message)) return before;
        // Reactions, votes, previews and metadata may have arrived on the stream since the server wrote the response.
        const { reactions, poll, linkPreviews, cardPictures } = before;
        return isResponse && !isGone(message)
          ? {
              ...withMetadata(message, before.metadata),
              reactions,
              ...(poll && { poll }),
              ...(linkPreviews && { linkPreviews }),
              ...(cardPictures && { cardPictures }),
            }
          : withOwnVote(message, before);
      });
      await this.tables.write(stored.map(rowOf), true);
      return stored;
    });
  }

  change(frame: ChangeFrame): Promise<KeptMessage | undefined> {
    return this.#writers.take(async () => {
      const [before] = await this.tables.get<KeptMessage>("messages", [[frame.thread_id, frame.id]]);
      const applied = before && apply(before, frame);
      const after = applied && frame.t === "edit" && applied !== before ? this.#current(applied) : applied;
      if (after) await this.tables.write([rowOf(after)], true);
      if (this.#recent.push(frame) > RECENT_MAX) this.#recent.shift();
      return after;
    });
  }

  /** Drops the latest changes, because the device may miss later ones. */
  reset(): void {
    this.#recent = [];
  }

  #current(message: KeptMessage): Row {
    const generation = this.generation();
    return generation > 0 ? { ...message, generation } : message;
  }

  async history(thread: string, count: number, beforeId = END): Promise<KeptMessage[]> {
    return (await this.tables.last<KeptMessage>("messages", [thread], count, beforeId)).reverse();
  }

  /** Returns the latest message of each thread. */
  latest(threads: readonly string[]): Promise<KeptMessage[]> {
    return this.tables.last("messages", threads, 1, END);
  }
}
