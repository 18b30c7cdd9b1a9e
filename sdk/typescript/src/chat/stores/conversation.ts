// The timeline of one conversation in one tab.
//
// Owns: when pages are loaded and released.
// Must not know: where a page comes from.
// Invariant: pages are loaded one at a time, and the changes that arrive during a load are applied after its page.

import { signal, type Signal } from "@preact/signals-core";
import type { Chat } from "../chat.js";
import { failureOf } from "../failure.js";
import { Turns } from "../files/turns.js";
import { isPending, partnerOf } from "../model.js";
import type { TimelineStore } from "./store.js";
import { EMPTY, trimmed, withOlder, type Timeline } from "./timeline.js";

/** Messages that stay loaded without a subscriber. */
const KEPT = 200;

type Update = (timeline: Timeline) => Timeline;

export class ConversationTimeline {
  readonly store: Signal<Timeline> & TimelineStore;
  readonly #loads = new Turns(1);
  #missed: Update[] | undefined;
  #older: Promise<void> | undefined;
  #isWatched = false;
  /** A reload failed, or a page was read offline and may have holes. */
  #isStale = false;

  constructor(
    private readonly chat: Chat,
    private readonly thread: string,
  ) {
    // A subscription can start while a component renders, when no store may change.
    const watch = (isWatched: boolean) => (): void => {
      this.#isWatched = isWatched;
      queueMicrotask(() => (this.#isWatched ? void this.resume() : this.update((timeline) => timeline)));
    };
    const loadOlder = (downTo?: string): Promise<void> =>
      downTo === undefined ? (this.#older ??= this.#load(false).finally(() => (this.#older = undefined))) : this.#load(false, downTo);
    this.store = Object.assign(signal(EMPTY, { watched: watch(true), unwatched: watch(false) }), { loadOlder });
  }

  update(update: Update): void {
    this.#missed?.push(update);
    // After a failed load, new and unsent messages are still displayed.
    if (!this.store.peek().ready && !this.store.peek().error) return;
    const timeline = update(this.store.peek());
    this.store.value = this.#isWatched || this.#missed ? timeline : trimmed(timeline, KEPT);
  }

  /**
   * Loads what a subscriber lacks: the first page, and the receipts, pins, limits, presence and streamed text that no frame has reported.
   * With `isOutdated`, it also reads the loaded messages again.
   */
  async resume(isOutdated = this.#isWatched && this.#isStale): Promise<void> {
    const { chat } = this;
    if (isOutdated) this.reload();
    if (!this.#isWatched) return;
    if (!this.store.peek().ready || this.store.peek().error) await this.store.loadOlder();
    const thread = chat.threads.peek().get(this.thread);
    const user = thread && partnerOf(thread, chat.me.peek()?.id);
    const args = { thread: this.thread };
    const streams = this.store
      .peek()
      .messages.flatMap(({ id, stream }) => (stream === "open" ? chat.call("syncStream", { ...args, id }) : []));
    await Promise.allSettled([
      chat.call("members", args),
      chat.call("loadLimits", { ...args, ifChanged: true }),
      user && chat.call("presence", { user, ifChanged: true }),
      ...streams,
    ]);
  }

  /** Reads the loaded messages again, because changes may have been missed. */
  reload(): void {
    this.#isStale = false;
    void this.#load(true);
  }

  #load(isReload: boolean, wanted?: string): Promise<void> {
    const { store, thread } = this;
    return this.#loads.take(async () => {
      const { messages, more, ready, error } = store.peek();
      const oldest = ready ? messages.find(({ id }) => !isPending(id))?.id : undefined;
      if (isReload ? !ready : !more || (wanted && oldest && oldest <= wanted)) return;
      const downTo = isReload ? oldest : wanted;
      const missed: Update[] = (this.#missed = []);
      const withMissed: Update = (loaded) => missed.reduce((timeline, update) => update(timeline), loaded);
      if (error) store.value = { messages, more, ready };
      try {
        const page = await this.chat.call("history", { thread, before: isReload ? null : (oldest ?? null), ...(downTo && { downTo }) });
        store.value = withMissed(withOlder(isReload || !ready ? EMPTY : store.peek(), page.messages, page.more));
      } catch (cause) {
        const error = failureOf(cause);
        if (isReload) this.#isStale = true;
        else if (error.code !== "closed") store.value = { ...(ready ? store.peek() : withMissed(store.peek())), error };
      }
      this.#isStale ||= ["offline", "suspended"].includes(this.chat.connection.peek());
      this.#missed = undefined;
    });
  }
}
