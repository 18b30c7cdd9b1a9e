// Applies the frames of the connection, one at a time.
//
// Owns: which part of the engine a frame changes, and the frames of threads that could not be fetched.
// Must not know: how a frame is acknowledged.
// Invariant: when `take` resolves, the frame's effects are stored, or the next start can detect that they are missing.

import type { CaughtUpFrame, MsgFrame } from "../generated/schema.js";
import type { LiveFrame, Taken, ThreadFrame } from "../index.js";
import type { Engine } from "./engine.js";
import { isOver } from "./failure.js";
import { display } from "./messages/display.js";
import { takeImport } from "./messages/imported.js";
import type { Message } from "./model.js";
import { withArrival, withDoubt } from "./threads/counts.js";
import { countReply, takeReplyThread } from "./threads/followed.js";
import {
  holeUpTo,
  withDeletion,
  withExpiry,
  withFrame,
  withMark,
  withNewest,
  withNotes,
  withReadElsewhere,
  withSettings,
} from "./threads/threads.js";
import { personOf } from "./users/people.js";

/** The limit on threads with unapplied frames, and on such frames per thread. */
const UNAPPLIED_MAX = 200;

export class Frames {
  /** The `notify` of arriving messages, by id, until they are decrypted. The message stores do not keep it. */
  readonly notifies = new Map<string, Message["notify"]>();
  /** Frames of threads that could not be fetched. A list that was requested before them may still arrive. */
  readonly #unapplied = new Map<string, ThreadFrame[]>();

  constructor(private readonly engine: Engine) {}

  async take(frame: LiveFrame): Promise<void> {
    const { engine } = this;
    switch (frame.t) {
      case "msg":
        return this.#message(frame);
      case "gap":
        engine.lists.outdate(frame.thread_id);
        // If the module cannot be loaded, the frame is not acknowledged, as when one of its pages cannot be fetched.
        return (await import("./messages/gap.js")).readGap(engine, frame);
      case "del":
      case "edit":
      case "reaction":
      case "poll":
      case "metadata":
      case "link_previews": {
        await engine.pin(frame.thread_id);
        if (frame.t === "reaction" && frame.by === engine.user) engine.reactions?.announced(frame);
        if (frame.t === "del") engine.lists.update(frame.thread_id, (thread) => withDeletion(thread, frame.id));
        const taken = await this.#store(frame);
        // The inbox can have an item for a message that is not on this device.
        if (taken.messages.length === 0 && engine.connection !== "online") engine.push({ t: "changed", what: "inbox" });
        return engine.took(taken);
      }
      case "chunk":
      case "private_message":
      case "form":
      case "app_home":
      case "app_prompts":
      case "assistant":
        // These frames are not replayed, so a new connection would not help if the module cannot be loaded.
        return engine.loadBots().then(
          (bots) => bots.take(frame),
          () => undefined,
        );
      case "device":
        if (frame.user_id === engine.user) engine.ownKeys?.devicesChanged();
        await engine.took(await engine.contents.take(frame));
        if (frame.user_id === engine.user && engine.ownKeys?.isPublished) engine.ownDevices?.check();
        return;
      case "caught_up":
        return this.#caughtUp(frame);
      case "thread": {
        if (!frame.op.startsWith("participant") || frame.participant?.user_id === engine.user) engine.lists.outdate(frame.thread_id);
        await this.#threadChanged(frame);
        // Messages that wait for slow mode may be allowed now.
        if (frame.op === "updated") engine.core.outbox.wake();
        if (frame.imported) {
          await engine.lists.doubt(frame.thread_id);
          await takeImport(engine, frame.thread_id, frame.imported);
        }
        return engine.push({ t: "event", thread: frame.thread_id, op: frame.op });
      }
      case "members": {
        const thread = engine.threads.get(frame.thread_id);
        if (thread?.channel && frame.seq > thread.seq)
          engine.set({ ...thread, seq: frame.seq, channel: { ...thread.channel, count: frame.member_count } });
        return engine.save();
      }
      case "me":
        // The frame has only the latest settings. An earlier change may have cleared the history or accepted a request.
        engine.lists.update(frame.thread_id, (thread) => withDoubt(withSettings(thread, frame)));
        // The list omits a hidden or declined thread, so the device may not know one that the user has opened again.
        if (!engine.threads.has(frame.thread_id) && !frame.hidden && frame.state !== "declined") await this.#tryFetch(frame.thread_id);
        return engine.save();
      case "delivered":
      case "read":
        return this.#marked(frame.thread_id, frame.by, frame.t, frame.t === "read" ? frame.up_to : frame.id);
      case "typing":
        engine.push({
          t: "typing",
          thread: frame.thread_id,
          user: frame.user_id,
          until: frame.ttl_s === 0 ? 0 : Date.now() + frame.ttl_s * 1000,
        });
        return;
      case "presence":
        engine.people.seen(frame);
        engine.people.announced.add(frame.user_id);
        return;
      case "user":
        await engine.people.keep([personOf(frame)]);
        return frame.deleted ? engine.pending.run() : undefined;
      case "reply_thread":
        takeReplyThread(engine, frame);
        return engine.save();
      case "changed":
        return frame.what === "blocks" ? engine.lists.blocksChanged() : engine.push({ t: "changed", what: frame.what });
      default:
        return;
    }
  }

  /** Applies the frames that arrived before the thread was known. */
  applyKept(id: string): void {
    const { engine } = this;
    const later = this.#unapplied.get(id)?.filter(({ seq }) => seq > engine.thread(id).seq) ?? [];
    this.#unapplied.delete(id);
    for (const frame of later) engine.set(withFrame(withNotes(engine.thread(id), frame), frame, engine.user));
  }

  /** Drops the frames of an earlier history. */
  reset(): void {
    this.#unapplied.clear();
  }

  async #message(frame: MsgFrame): Promise<void> {
    const { engine } = this;
    const { id, thread_id: thread } = frame;
    try {
      if (!engine.threads.has(thread)) await engine.meet(thread);
    } catch (error) {
      // Otherwise every connection would stop at this frame.
      if (isOver(error)) return;
      throw error;
    }
    if (frame.group_mentions) await engine.groups.refresh();
    await this.#count(frame);
    if (await engine.skips(thread, Date.parse(frame.created_at))) return;
    if (frame.expires_at !== null) await engine.commit(withExpiry(engine.thread(thread), id, Date.parse(frame.expires_at)));
    await engine.pin(thread);
    // A message from another of the user's devices accepts a request.
    if (frame.sender_id === engine.user && engine.thread(thread).state !== "accepted") await engine.lists.doubt(thread);
    await engine.lost.found([frame]);
    if (frame.notify) this.notifies.set(id, frame.notify);
    await display(engine, await this.#store(frame), true);
  }

  /** A store reports a message or its change only once, and a page may have fetched either before the frame. */
  async #store(frame: LiveFrame & { thread_id: string; id: string }): Promise<Taken> {
    const { contents } = this.engine;
    const taken = await contents.take(frame);
    const fetched = taken.messages.some(({ id }) => id === frame.id) ? undefined : await contents.message(frame.thread_id, frame.id);
    return fetched ? { ...taken, messages: [...taken.messages, fetched] } : taken;
  }

  /** Counts a message by the fields that the server counts by, so the result does not depend on whether it can be decrypted. */
  async #count(frame: MsgFrame): Promise<void> {
    const { engine } = this;
    const { id, thread_id: thread, root_id: root } = frame;
    const isOwn = frame.sender_id === engine.user && frame.content_type !== "system" && !frame.incoming_webhook;
    const isNamed = frame.mentions?.includes(engine.user) === true || frame.group_mentions?.some((it) => engine.groups.has(it)) === true;
    // The frame is late, and must not end the hiding that has deleted its message.
    if (frame.seq <= (engine.thread(thread).cleared ?? 0)) return;
    engine.set(withNewest(engine.thread(thread), id, Date.parse(frame.created_at)));
    if (root) await countReply(engine, frame, root, isOwn, isNamed);
    else if (!isOwn && !frame.deleted && frame.envelope_type !== "control")
      engine.set(withArrival(engine.thread(thread), { id, seq: frame.seq, ...((isNamed || frame.mention_all) && { mentions: true }) }));
  }

  async #caughtUp(frame: CaughtUpFrame): Promise<void> {
    const { engine } = this;
    await engine.took(await engine.contents.take(frame));
    this.notifies.clear();
    // Pages receive these changes together with the connection's state, and so reload once.
    for (const what of await engine.revisions.take(frame.revisions)) engine.push({ t: "changed", what });
    engine.setConnection("online");
    engine.lists.start();
    engine.ownKeys?.caughtUp();
  }

  /** Fetches a thread, and leaves it to a complete list if the request fails. */
  #tryFetch(id: string): Promise<void> {
    const { engine } = this;
    return engine
      .meet(id)
      .catch((error: unknown) => (isOver(error) ? undefined : engine.lists.doubtAll().then(() => engine.lists.schedule())));
  }

  #keepUnapplied(frame: ThreadFrame): void {
    this.#unapplied.set(frame.thread_id, [...(this.#unapplied.get(frame.thread_id) ?? []), frame].slice(-UNAPPLIED_MAX));
    const [oldest] = this.#unapplied.keys();
    if (oldest !== undefined && this.#unapplied.size > UNAPPLIED_MAX) this.#unapplied.delete(oldest);
  }

  async #threadChanged(frame: ThreadFrame): Promise<void> {
    const { engine } = this;
    const { user } = engine;
    const before = engine.threads.get(frame.thread_id);
    // A deletion removes every member. The others stay listed, so that neither it nor a restore is displayed as their removal.
    if (frame.thread_deleted) {
      if (before && frame.user_id === user && frame.seq > before.seq)
        await engine.commit({ ...before, seq: frame.seq, left: true, isDeleted: true });
      return;
    }
    const isReturn = frame.op === "participant_added" && frame.participant?.user_id === user;
    if (before === undefined || isReturn) {
      // The thread may be unreadable by now, if this is a replay or the user was removed.
      await this.#tryFetch(frame.thread_id);
      let met = engine.threads.get(frame.thread_id);
      // The device may have listed the channel only after the return, and so never have seen it as left.
      if (isReturn && met?.channel && met.newest) met = { ...met, holes: [...met.holes, holeUpTo(met.newest)] };
      // The server has rejected any marker that moved while the user was not a member. The doubt fetches its marker.
      if (isReturn && met && !met.isReadUntold) met = { ...met, read: "", seen: "" };
      // The server remembers the reply threads that the user followed before leaving.
      if (isReturn && before) engine.lists.outdateFollowed();
      if (met === undefined) this.#keepUnapplied(frame);
      else engine.set(withDoubt(frame.seq > met.seq ? withFrame(withNotes(met, frame), frame, user) : withNotes(met, frame)));
      // No frame has reported the changes of the pins during the user's absence.
      if (isReturn) engine.push({ t: "imported", thread: frame.thread_id });
      return engine.save();
    }
    const noted = withNotes(before, frame);
    const isPin = frame.op.endsWith("pinned");
    // No list has the pins. The server omits those of the messages that the user has deleted for themselves, but still sends their frames.
    const isIgnored = isPin
      ? engine.hidden.has({ id: frame.message_id ?? "", threadId: before.id, seq: frame.seq })
      : frame.seq <= before.seq;
    // The server's list orders a thread by its last change too.
    const isActivity = before.readable && !isPin && !frame.imported;
    const active = Math.max(before.active, isActivity ? Date.parse(frame.at) : 0);
    engine.set(isIgnored ? noted : { ...withFrame(noted, frame, user), active });
    if (before.channel === undefined || noted !== before)
      engine.people.want([frame.by, frame.participant?.user_id, frame.user_id].filter((other) => other !== undefined));
    // A channel's member who becomes an admin may not be listed yet.
    if (before.channel !== undefined && frame.promoted != null) await engine.lists.doubt(before.id);
    await engine.save();
  }

  async #marked(id: string, by: string, kind: "delivered" | "read", upTo: string): Promise<void> {
    const { engine } = this;
    const thread = engine.threads.get(id);
    if (by !== engine.user) {
      if (thread) engine.set(withMark(thread, by, kind, upTo));
    } else if (kind === "read") {
      engine.lists.update(id, (known) => withReadElsewhere(known, upTo));
      if (thread) await engine.reading.move(id, upTo);
    }
    await engine.save();
  }
}
