// One message search: merges the results from this device and from the server, a page at a time.
//
// Owns: the order of results, and the state of both sources.
// Must not know: how results are displayed, or which threads the server may search.
// Invariants: a message is listed once; loading a page never reorders the earlier pages.

import { signal } from "@preact/signals";
import { failureOf, isSaid, type Hit, type Message, type Result } from "messenger-sdk/chat";

/** Results that a page takes from this device. */
const PAGE = 20;

export interface Sources {
  device(): Promise<Hit[]>;
  server(cursor: string | null): Promise<Result<"searchServer">>;
}

export interface Results {
  hits: readonly Hit[];
  isLoading: boolean;
  hasMore: boolean;
  /** Why results may be missing: the server searched only some threads, is unreachable, or one source failed. */
  notice: "partial" | "offline" | "failed" | null;
}

export class MessageSearch {
  readonly results = signal<Results>({ hits: [], isLoading: true, hasMore: false, notice: null });
  /** The matches on this device that are not listed yet. */
  private rest: Hit[] | undefined;
  private cursor: string | null = null;
  private isServerDone = false;
  private isPartial = false;
  private isRunning = false;
  /** The current texts of messages that were edited since the search began, and `null` for those that were deleted or have expired. */
  private readonly changed = new Map<string, string | null>();

  constructor(private readonly sources: Sources) {}

  /** Removes the results whose text is outdated, including those that are still on their way. */
  update(messages: readonly Message[]): void {
    for (const message of messages) if (!isSaid(message) || message.edited !== null) this.changed.set(message.id, isSaid(message) ? message.text : null);
    const results = this.results.peek();
    const hits = this.current(results.hits);
    if (hits.length < results.hits.length) this.results.value = { ...results, hits };
  }

  private current(hits: readonly Hit[]): Hit[] {
    return hits.filter(({ message }) => !this.changed.has(message.id) || this.changed.get(message.id) === message.text);
  }

  /** Loads the next page, and repeats a request that failed. Results are listed as they arrive, newest first within the page. */
  async next(): Promise<void> {
    if (this.isRunning) return;
    this.isRunning = true;
    const earlier = this.results.peek().hits;
    const listed = new Set(earlier.map(({ message }) => message.id));
    const page: Hit[] = [];
    let failure: Results["notice"] = null;
    const show = (hits: readonly Hit[], isLoading = true): void => {
      for (const hit of hits) {
        if (!listed.has(hit.message.id)) page.push(hit);
        listed.add(hit.message.id);
      }
      page.sort((a, b) => (a.message.id < b.message.id ? 1 : -1));
      this.rest = this.rest?.filter(({ message }) => !listed.has(message.id));
      const hasMore = (this.rest?.length ?? 0) > 0 || this.cursor !== null;
      this.results.value = { hits: this.current([...earlier, ...page]), isLoading, hasMore, notice: failure ?? (this.isPartial ? "partial" : null) };
    };
    const fromDevice = async (): Promise<void> => {
      this.rest ??= await this.sources.device();
      show(this.rest.slice(0, PAGE));
    };
    const fromServer = async (): Promise<void> => {
      if (this.isServerDone) return;
      const { hits, cursor, partial } = await this.sources.server(this.cursor);
      this.cursor = cursor;
      this.isServerDone = cursor === null;
      this.isPartial ||= partial;
      show(hits);
    };
    const failed = (error: unknown): void => void (failure = failureOf(error).code === "offline" ? "offline" : "failed");
    show([]);
    await Promise.all([fromDevice().catch(failed), fromServer().catch(failed)]);
    this.isRunning = false;
    show([], false);
  }
}
