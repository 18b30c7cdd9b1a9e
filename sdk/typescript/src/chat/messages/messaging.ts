// Handles unsent messages, forwarding, deletion, pins, thread settings, the unread marker, reply threads and the gallery. Loaded on demand.
//
// Owns: their requests.
// Must not know: how they are displayed.
// Invariants: a file that is forwarded from or to an encrypted thread is uploaded again, so no file key leaves its thread; the gallery of an
// encrypted thread sends no request.

import type { OwnThreadSettings, SettingsChange } from "../../generated/schema.js";
import { isSaid, pendingId, type Message } from "../model.js";
import { CallError, type Args, type FileToSend, type Handlers } from "../tabs/calls.js";
import { applyAccepted } from "../accepted.js";
import type { Engine } from "../engine.js";
import { syncReplyThread } from "../threads/followed.js";
import type { MessagingCall } from "../tabs/handlers.js";
import { eraseMessages } from "./erasing.js";
import type { Intake } from "./intake.js";
import { messageToSend, type Outgoing } from "./messages.js";
import type { NewMessage } from "../files/uploads.js";
import { withSettings } from "../threads/threads.js";
import type { HistoryFilter } from "../../messages/cleartext.js";
import { takeFetched } from "./fetched.js";

const PAGE = 100;
const NEIGHBOURS = 25;
/** Stored messages that one page of an encrypted thread's gallery examines. */
const SCANNED = 1000;

async function copiesOf(engine: Engine, { thread, id: message, files }: Message): Promise<FileToSend[]> {
  const store = await engine.files();
  const copies: FileToSend[] = [];
  for (const { id, name, type, width, height, duration, voice, waveform, preview, hasThumbnail } of files) {
    const blob = await store.file({ thread, message, id, thumbnail: false });
    const thumbnail = hasThumbnail ? await store.file({ thread, message, id, thumbnail: true }).catch(() => null) : null;
    copies.push({ blob, thumbnail, name, type, width, height, duration, voice, waveform, preview });
  }
  return copies;
}

export async function forwardOf(engine: Engine, { from, id, to, key }: Args<"forward">): Promise<Omit<NewMessage, "thread">> {
  const { contents, isReadable } = engine;
  const kept = await contents.message(from, id);
  const message = kept && engine.shown(kept);
  if (message === undefined || !isSaid(message)) throw new CallError("message_deleted", "the message is no longer available");
  await engine.prepareSend(to);
  const attached = kept?.files ?? [];
  const text = [message.text, ...(message.poll?.options ?? []).map((option) => `- ${option.text}`)].join("\n");
  const copy = { key, text, replyTo: null, extras: { forwarded: true } };
  const isShared = attached.length === 0 || (isReadable(from) && isReadable(to));
  return isShared ? { ...copy, files: [], attached } : { ...copy, files: () => copiesOf(engine, message) };
}

/**
 * Stops sending the messages of a thread that has no recipient, and returns them. It returns none if an attempt may have succeeded: that
 * message would be sent twice, and this device would lose the text of its encrypted copy.
 */
async function withhold({ pending }: Engine, thread: string): Promise<Outgoing[]> {
  const ended = new Set<unknown>([undefined]);
  for (;;) {
    const waiting = pending.of(thread).flatMap(({ id }) => pending.find(thread, id) ?? []).filter(({ error }) => error === null);
    const attempt = waiting.find(({ attempt }) => !ended.has(attempt))?.attempt;
    if (attempt === undefined) {
      // The outbox attempts only the first message of a thread, and skips one that has an error.
      const movable = waiting.some(({ delay }) => delay === "nobody") ? waiting.filter(({ files = [] }) => files.length === 0) : [];
      for (const outgoing of movable) outgoing.error = "nobody";
      return movable;
    }
    await Promise.allSettled([attempt]);
    ended.add(attempt);
  }
}

/** Call it during a turn of the thread `to`. */
export async function moveWaiting(engine: Engine, intake: Intake, { from, to }: Args<"moveWaiting">): Promise<null> {
  const { pending } = engine;
  await engine.prepareSend(to);
  const withheld = await withhold(engine, from);
  const isQueued = ({ clientSeq }: Outgoing): boolean => pending.find(from, pendingId(clientSeq)) !== undefined;
  try {
    for (const outgoing of withheld) {
      if (!isQueued(outgoing)) continue;
      const { id, key, text, forwarded } = messageToSend(outgoing, engine.user, engine.device);
      const ttl = await pending.lifetime(outgoing);
      // The copy is queued first, so an interruption loses nothing, and its key prevents a second copy.
      const copy = { thread: to, key: `moved ${key}`, text, replyTo: null, files: [], ttl, extras: forwarded ? { forwarded } : {} };
      await (await intake.place(copy))?.stored;
      await pending.discard(from, id);
    }
  } finally {
    for (const outgoing of withheld.filter(isQueued)) pending.resend(outgoing);
  }
  return null;
}

export function messagingHandlers(engine: Engine): Pick<Handlers, MessagingCall> {
  const { api, contents, isReadable, pending } = engine;

  /** Stores one page of the server's filtered history, and returns it oldest first. */
  async function filtered(thread: string, filter: HistoryFilter, cursor: string | null): Promise<{ messages: Message[]; cursor: string | null }> {
    const query = { page_size: PAGE, ...(cursor === null ? filter : { cursor }) };
    const page = await api.get("/v1/threads/{thread_id}/messages", { path: { thread_id: thread }, query });
    const messages = (await takeFetched(engine, thread, page.messages)).map((kept) => engine.shown(kept)).sort((a, b) => (a.id < b.id ? -1 : 1));
    engine.people.want(messages.map(({ sender }) => sender));
    return { messages, cursor: page.next_cursor };
  }

  function changeSettings(thread: string, body: SettingsChange): Promise<OwnThreadSettings> {
    return engine.lists.unannounced(thread, () => api.patch("/v1/threads/{thread_id}/me", { path: { thread_id: thread }, body }));
  }

  return {
    async sendNow({ thread, id }) {
      await (await engine.files()).sendNow(thread, id);
      return null;
    },
    async resend({ thread, id }) {
      const queued = pending.find(thread, id);
      const lacksFiles = queued?.error === "not_found" && queued.files !== undefined && queued.files.length > 0;
      if (queued === undefined || lacksFiles) await (await engine.files()).resend(id, queued);
      else pending.resend(queued);
      return null;
    },
    async discard({ thread, id, emoji }) {
      if (emoji !== undefined) await engine.reactions?.discard(id, emoji);
      else if (!(await pending.discard(thread, id))) await (await engine.files()).discard(id);
      return null;
    },
    async remove({ thread, id }) {
      await api.delete("/v1/messages/{message_id}", { path: { message_id: id } });
      await applyAccepted(engine, { t: "del", thread_id: thread, id, reason: "sender" });
      return null;
    },
    async pin({ thread, id, on }) {
      const { pins } = engine.thread(thread);
      if (on) await api.post("/v1/threads/{thread_id}/pins", { path: { thread_id: thread }, body: { message_id: id } });
      else await api.delete("/v1/threads/{thread_id}/pins/{message_id}", { path: { thread_id: thread, message_id: id } });
      // A frame that has overtaken the response may be of a later change.
      if (engine.thread(thread).pins === pins) engine.set({ ...engine.thread(thread), pins: [...pins.filter((pin) => pin !== id), ...(on ? [id] : [])] });
      return null;
    },
    async settings({ thread, change }) {
      const { mutedUntil, level, ...rest } = change;
      const until = mutedUntil === undefined ? {} : { muted_until: mutedUntil === null ? null : new Date(mutedUntil).toISOString() };
      const me = await changeSettings(thread, { ...rest, ...until, ...(level !== undefined && { notification_level: level }) });
      return engine.commit(withSettings(engine.thread(thread), me));
    },
    async deleteForMe({ thread, ids }) {
      const known = ids.filter((id) => !engine.lost.has(id));
      if (known.length > 0) await api.post("/v1/threads/{thread_id}/deleted-for-me", { path: { thread_id: thread }, body: { message_ids: known } });
      await eraseMessages(engine, thread, ids);
      return null;
    },
    async markUnread({ thread, on, onlyMarker, from }) {
      const { newest, unread, unreadPartial, markedUnread = false, read, orphanMention = "" } = engine.thread(thread);
      if (!on && !onlyMarker && (unread > 0 || unreadPartial || orphanMention > read)) await engine.reading.read(thread, (await contents.readUpTo(thread, newest)) ?? "", newest);
      if (on === markedUnread && from === undefined) return null;
      const me = await changeSettings(thread, { marked_unread: on });
      return engine.commit(withSettings({ ...engine.thread(thread), unreadFrom: from }, me));
    },
    async replyThread({ root, following, readUpTo }) {
      const change = { ...(following !== undefined && { following }), ...(readUpTo !== undefined && !engine.lost.has(readUpTo) && { read_up_to_msg_id: readUpTo }) };
      await syncReplyThread(engine, root, Object.keys(change).length === 0 ? undefined : change);
      return null;
    },
    replies: ({ thread, root, cursor }) => filtered(thread, { root_id: root }, cursor),
    async neighbours({ thread, id, side }) {
      const query = { page_size: NEIGHBOURS, replies: "exclude" as const, ...(side === "earlier" ? { before: id } : { since: id }) };
      const page = await api.get("/v1/threads/{thread_id}/messages", { path: { thread_id: thread }, query });
      const messages = (await takeFetched(engine, thread, page.messages)).map((kept) => engine.shown(kept));
      const replies = Object.fromEntries(page.messages.flatMap(({ id, replies }) => (replies ? [[id, replies.count]] : [])));
      return { messages: messages.sort((a, b) => (a.id < b.id ? -1 : 1)), replies, more: page.next_cursor !== null };
    },
    async media({ thread, cursor }) {
      const withFiles = (messages: Message[]): Message[] => messages.filter(({ files }) => files.length > 0);
      if (isReadable(thread)) {
        const page = await filtered(thread, { media: true }, cursor);
        return { ...page, messages: withFiles(page.messages) };
      }
      const kept = await contents.history(thread, SCANNED, cursor ?? undefined);
      return { messages: withFiles(kept.map((message) => engine.shown(message))), cursor: kept.length < SCANNED ? null : (kept[0]?.id ?? null) };
    },
  };
}
