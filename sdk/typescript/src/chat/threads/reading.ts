// The user's read markers.
//
// Owns: moving a marker, sending it to the server, and correcting the server's figures when it moves into the messages that they cover.
// Must not know: how a message comes to be unread.
// Invariant: a marker is stored before it is sent, and stays due until the server has accepted it.

import type { KeptMessage } from "../../index.js";
import { isGone } from "../../messages/cleartext.js";
import { successorOf } from "../../messages/ids.js";
import type { Engine } from "../engine.js";
import { isOver } from "../failure.js";
import { between, END } from "../messages/holes.js";
import { isMentioned, isWrittenBy, unreadSince } from "../model.js";
import { Retry } from "../retry.js";
import { PAGE, type StoredThread } from "../storage/database.js";
import { later, withDoubt } from "./counts.js";

/** The most messages that are examined to count the unread ones. */
const COUNTED_MAX = 1000;
/** The device id of imported messages, which never count as unread. */
const IMPORT_DEVICE = "~import";

export class Reading {
  readonly sending = new Retry(() => this.#send());

  constructor(private readonly engine: Engine) {}

  /** The user reads on this device. `shownTo` is the newest message that was displayed. */
  async read(id: string, upTo: string, shownTo = upTo): Promise<void> {
    const { engine } = this;
    const isFurther = upTo > engine.thread(id).read;
    await this.move(id, upTo, shownTo, isFurther);
    await engine.save();
    if (isFurther) this.sending.start();
  }

  /** Moves the marker after a read on any device. */
  async move(id: string, upTo: string, shownTo = "", isUntold = false): Promise<void> {
    const { engine } = this;
    const before = engine.thread(id);
    if (upTo <= before.read && shownTo <= (before.seen ?? "")) return;
    const recent = upTo < before.tally.upTo || upTo < shownTo ? await this.#latestAfter(id, upTo) : [];
    const thread = engine.thread(id);
    const markers = { read: later(upTo, thread.read), seen: later(shownTo, thread.seen ?? ""), ...(isUntold && { isReadUntold: true }) };
    engine.set(this.#recounted({ ...thread, ...markers }, recent, markers.read > thread.read));
  }

  /** A recovered message has not been displayed yet, so the messages after the read marker are unread again. */
  async noteRecovered(id: string): Promise<void> {
    const { engine } = this;
    const { read = "", seen = "" } = engine.threads.get(id) ?? {};
    if (seen <= read || ((await engine.contents.readUpTo(id, seen)) ?? "") <= read) return;
    engine.set({ ...engine.thread(id), seen: "", held: 0 });
  }

  /** Counts again from the `recent` messages on this device. Only the server can confirm a result for which some may be missing. */
  #recounted(thread: StoredThread, recent: readonly KeptMessage[], hasMoved: boolean): StoredThread {
    const { engine } = this;
    const { tally, read, seen = "", holes, followed = {} } = thread;
    const since = unreadSince(thread, engine.user);
    const incoming = recent
      .filter((kept) => kept.id > read && !isGone(kept) && kept.senderDeviceId !== IMPORT_DEVICE)
      .map((kept) => engine.shown(kept))
      .filter((message) => !isWrittenBy(message, engine.user) && !(message.at < since));
    const countTo = (last: string): number => incoming.filter(({ id, rootId }) => id <= last && !rootId).length;
    const held = countTo(seen);
    if (!hasMoved || read >= tally.upTo || tally.unread + tally.mentions === 0) return { ...thread, held };
    const isComplete = (recent[0]?.id ?? END) <= read && !between(holes, read, successorOf(tally.upTo));
    const mentioning = incoming.filter((it) => it.id <= tally.upTo && isMentioned(it, engine.user) && !followed[it.rootId ?? ""]);
    const mentions = isComplete ? Math.min(tally.mentions, mentioning.length) : tally.mentions;
    const counted = { ...thread, held, tally: { ...tally, unread: countTo(tally.upTo), mentions } };
    return isComplete && tally.mentions === 0 ? counted : withDoubt(counted);
  }

  /** Returns the messages among which those after `read` are counted. Replies do not count, so one page may not be enough. */
  async #latestAfter(id: string, read: string): Promise<KeptMessage[]> {
    const { contents, lost } = this.engine;
    const page = await contents.history(id, PAGE);
    return lost.without((page[0]?.id ?? "") > read && page.some(({ rootId }) => rootId) ? await contents.history(id, COUNTED_MAX) : page);
  }

  async #send(): Promise<void> {
    const { engine } = this;
    for (const { id, read, isReadUntold, unchecked } of engine.threads.values()) {
      // The marker of an unchecked thread may name a lost message. It is sent after the comparison.
      if (!isReadUntold || unchecked) continue;
      const upTo = await engine.lost.surviving(id, read);
      try {
        if (upTo) await engine.api.post("/v1/threads/{thread_id}/read", { path: { thread_id: id }, body: { up_to_msg_id: upTo } });
      } catch (error) {
        if (!isOver(error)) throw error;
      }
      const thread = engine.thread(id);
      if (thread.read === read) engine.set({ ...thread, read: upTo, isReadUntold: false });
      // A read on another device moves the marker without starting this again, and a due marker postpones the thread's doubts.
      else this.sending.start();
    }
    await engine.save();
    // The server's figures were of no use while it had an older marker.
    engine.lists.schedule();
  }
}
