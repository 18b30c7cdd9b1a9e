/** Reader for the messages that a `gap` frame left out. */
import type { Api } from "../api.js";
import type { GapFrame, Message } from "../generated/schema.js";

/** Rows asked for at a time. */
const PAGE = 100;

/**
 * Fetches the messages omitted by a `gap` frame, one page at a time. Returns the current state of every message created or changed since
 * the start of the gap, in order of change, including those in the frames that follow it. If the connection drops and the same gap is
 * reported again, reading resumes where it stopped.
 */
export class GapReader {
  readonly #api: Api;
  /** Where the reading of a thread's gap stands. */
  readonly #places = new Map<string, { readonly afterSeq: number; readonly cursor: string }>();

  constructor(api: Api) {
    this.#api = api;
  }

  /** Discards the positions of unfinished gaps. Call it after a `reload` frame. */
  reset(): void {
    this.#places.clear();
  }

  async *pages({ thread_id, after_seq }: GapFrame): AsyncGenerator<readonly Message[], void, undefined> {
    const before = this.#places.get(thread_id);
    let cursor = before?.afterSeq === after_seq ? before.cursor : undefined;
    do {
      const query = cursor === undefined ? { page_size: PAGE, changed_since: after_seq } : { page_size: PAGE, cursor };
      const page = await this.#api.get("/v1/threads/{thread_id}/messages", { path: { thread_id }, query });
      yield page.messages;
      cursor = page.next_cursor ?? undefined;
      if (cursor !== undefined) this.#places.set(thread_id, { afterSeq: after_seq, cursor });
    } while (cursor !== undefined);
    this.#places.delete(thread_id);
  }
}
