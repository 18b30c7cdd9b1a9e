// What a device knows of its threads, and how events change it. Pure.

import type { Limits as WireLimits, MeFrame, OwnThreadSettings, Participant, Thread as WireThread, ThreadFrame } from "../../index.js";
import type { Limits, Member, Message, Millis, Note, ReadingPosition } from "../model.js";
import type { StoredThread } from "../storage/database.js";
import { behind, streamed, UNKNOWN, type Hole } from "../messages/holes.js";
import { later, NO_UNREAD, withDoubt, withRemoval } from "./counts.js";
import { withNote } from "./members.js";
import { successorOf } from "../../messages/ids.js";

/** The cluster says so as well by then, and the encryption keeps it. */
const EXPIRED_KEPT_MS = 30 * 86_400_000;
/** A larger channel has no notes about other users joining and leaving. */
const ANNOUNCED_MAX = 100;
/** The most reply threads of one conversation whose reading position is kept. */
const POSITIONS_MAX = 20;

function memberOf(participant: Participant): Member {
  return { id: participant.user_id, admin: participant.role === "admin", joined: Date.parse(participant.joined_at) };
}

export const isSameMembership = (a: Member, b: Member): boolean => a.id === b.id && a.joined === b.joined;

function settingsOf(me: OwnThreadSettings): Pick<StoredThread, "mutedUntil" | "level" | "archived" | "favourite" | "hidden" | "state" | "markedUnread" | "unreadFrom"> {
  return {
    mutedUntil: me.muted_until === null ? null : Date.parse(me.muted_until),
    level: me.notification_level ?? undefined,
    archived: me.archived,
    favourite: me.favourite,
    hidden: me.hidden,
    state: me.state,
    markedUnread: me.marked_unread === true,
    ...(!me.marked_unread && { unreadFrom: undefined }),
  };
}

function channelOf({ channel }: WireThread | ThreadFrame, count: number): StoredThread["channel"] {
  return channel ? { public: channel.visibility === "public", archived: channel.archived, count, default: channel.default, hidesMembers: channel.hide_members } : undefined;
}

export function limitsFrom(wire: WireLimits): Limits {
  return { editSeconds: wire.edit_seconds, deleteSeconds: wire.delete_seconds, maxPins: wire.max_pins, slowModeSeconds: wire.slow_mode_seconds };
}

/** An import adds messages that the stream does not deliver, and so does the time during which a user was not in a channel. */
export const holeUpTo = (id: string): Hole => ({ after: "", before: successorOf(id) });

/** A thread as REST and `created` have it, with what only this device knows of it. */
export function threadOf(wire: WireThread, before: StoredThread | undefined, id = before?.id ?? wire.id): StoredThread {
  // Otherwise the server could move the draft of an encrypted thread into a readable one.
  if (wire.id !== id) throw new Error("the server returned another conversation");
  const newest = wire.last_msg_id ?? "";
  const known = before?.newest ?? "";
  const isOvertaken = before !== undefined && wire.last_seq < before.seq;
  const listed = wire.participants.map(memberOf);
  // A response can predate a removal whose frame has not arrived yet. A user who was added again has another joining time.
  const ended = (before?.ended ?? []).filter((member) => isOvertaken || listed.some((other) => isSameMembership(member, other)));
  const hasEnded = (member: Member): boolean => ended.some((other) => isSameMembership(member, other));
  const missed = wire.channel && before?.left && newest > known ? [holeUpTo(newest)] : [];
  const thread: StoredThread = {
    last: null,
    unread: 0,
    tally: NO_UNREAD,
    read: "",
    marks: {},
    pins: [],
    notes: [],
    expiring: {},
    draft: "",
    ttl: 0,
    ...before,
    id: wire.id,
    group: wire.type !== "1_TO_1",
    channel: isOvertaken ? before.channel : channelOf(wire, wire.member_count ?? 0),
    rules: isOvertaken ? before.rules : (wire.rules ?? undefined),
    metadata: isOvertaken ? before.metadata : wire.metadata,
    maxAgeSeconds: isOvertaken ? before.maxAgeSeconds : wire.max_age_seconds,
    readable: wire.encryption === "server",
    title: isOvertaken ? before.title : wire.title,
    about: isOvertaken ? before.about : wire.description,
    picture: isOvertaken ? before.picture : (wire.picture ?? null),
    // A response that was overtaken by a frame would undo the frame's change, and leave a false note.
    members: isOvertaken ? before.members : listed.filter((member) => !hasEnded(member)),
    ended,
    created: Date.parse(wire.created_at),
    // The server's time also advances when devices exchange keys, so an encrypted thread follows the messages that it displays.
    active: before?.last && !before.readable ? before.active : Math.max(Date.parse(wire.updated_at), before?.active ?? 0),
    ...settingsOf(wire.me),
    left: before?.left === true && (isOvertaken || ended.some(({ isOwn }) => isOwn)),
    isDeleted: isOvertaken ? before.isDeleted : undefined,
    seq: Math.max(wire.last_seq, before?.seq ?? 0),
    newest: newest > known ? newest : known,
    holes: before === undefined ? [...UNKNOWN] : newest > known ? [...behind(before.holes, known), ...missed] : before.holes,
  };
  // A response has no position among the changes of the settings, so it may be older than they are.
  const isCurrent = before && Object.entries(settingsOf(wire.me)).every(([name, value]) => before[name as keyof StoredThread] === value);
  return withSettings(isCurrent && before.left === thread.left ? thread : withDoubt(thread), wire.me);
}

/** The fields that a message changes in a thread's preview. A reply does not replace a message of the conversation itself. */
function previewOf({ last, lastReply = "" }: StoredThread, message: Message): Partial<StoredThread> {
  if (last !== null && last.id > message.id) return {};
  if (last === null || last.id === message.id || last.rootId !== undefined || message.rootId === undefined) return { last: message };
  return message.id > lastReply ? { lastReply: message.id } : {};
}

/** Displays a new or changed message in the list, unless a later one is there. */
export function withPreview(thread: StoredThread, message: Message): StoredThread {
  return (thread.last?.id ?? "") <= message.id ? { ...thread, ...previewOf(thread, message), active: Math.max(thread.active, message.hidden ? 0 : message.at) } : thread;
}

/** Records that messages may be missing between the last one on this device and `id`. */
export function withHole(thread: StoredThread, id: string): StoredThread {
  const { last, lastReply = "" } = thread;
  const after = last === null ? "" : last.id > lastReply ? last.id : lastReply;
  return after < id ? { ...thread, holes: [...thread.holes, { after, before: id }] } : thread;
}

/** An import has added messages up to `last`. They are fetched when they are displayed, together with the new reply counts of older ones. */
export function withImport(thread: StoredThread, last: string): StoredThread {
  const read = thread.unread === 0 && !thread.unreadPartial && last > thread.read ? last : thread.read;
  return { ...thread, read, newest: last > thread.newest ? last : thread.newest, holes: [...thread.holes, holeUpTo(last)] };
}

/** A message disappears at some time; what is over by now is forgotten. */
export function withExpiry(thread: StoredThread, id: string, at: Millis): StoredThread {
  const kept = Object.entries(thread.expiring).filter(([, time]) => time > Date.now() - EXPIRED_KEPT_MS);
  return { ...thread, expiring: { ...Object.fromEntries(kept), [id]: at } };
}

/** Records the frame of a message. A new one ends the hiding and the archiving of the thread, which no frame reports. */
export function withNewest(thread: StoredThread, id: string, at: Millis): StoredThread {
  return id > thread.newest ? { ...thread, newest: id, archived: thread.archived && (thread.mutedUntil ?? 0) > at, hidden: false } : thread;
}

/** The stream has delivered a message, and so all earlier ones since its start. */
export function withStreamed(thread: StoredThread, id: string): StoredThread {
  return { ...thread, holes: streamed(thread.holes, id) };
}

/** A message was deleted or has expired. No frame reports the end of its pin, and an unfinished edit contains its text. */
export function withDeletion(thread: StoredThread, id: string): StoredThread {
  const draftModes = Object.fromEntries(Object.entries(thread.draftModes ?? {}).filter(([, mode]) => mode.id !== id));
  return withRemoval({ ...thread, draftModes, pins: thread.pins.filter((pin) => pin !== id) }, id);
}

/** Adds or replaces a member. A channel keeps only this user and the admins. */
function withMember({ members, channel, ended = [] }: StoredThread, member: Member, me: string): Member[] {
  if (ended.some((other) => isSameMembership(member, other))) return members;
  const others = members.filter(({ id }) => id !== member.id);
  return channel === undefined || member.admin || member.id === me ? [...others, member] : others;
}

export function withFrame(thread: StoredThread, frame: ThreadFrame, me: string): StoredThread {
  const counted = (step: number): StoredThread["channel"] => thread.channel && { ...thread.channel, count: frame.member_count ?? thread.channel.count + step };
  const seq = Math.max(thread.seq, frame.seq);
  switch (frame.op) {
    case "participant_added": {
      if (frame.participant === undefined) return { ...thread, seq };
      return { ...thread, seq, channel: counted(1), members: withMember(thread, memberOf(frame.participant), me) };
    }
    case "participant_removed": {
      const members = thread.members
        .filter((member) => member.id !== frame.user_id)
        .map((member) => (member.id === frame.promoted ? { ...member, admin: true } : member));
      const ended = (thread.ended ?? []).filter(({ id }) => id !== frame.user_id);
      return { ...thread, seq, members, ended, channel: counted(-1), left: thread.left || frame.user_id === me };
    }
    case "updated":
      return {
        ...thread,
        seq,
        title: frame.title === undefined ? thread.title : frame.title,
        about: frame.description === undefined ? thread.about : frame.description,
        picture: frame.picture === undefined ? thread.picture : frame.picture,
        metadata: frame.metadata ?? thread.metadata,
        maxAgeSeconds: frame.max_age_seconds === undefined ? thread.maxAgeSeconds : frame.max_age_seconds,
        rules: frame.rules ?? thread.rules,
        limits: frame.limits ? limitsFrom(frame.limits.effective) : thread.limits,
        channel: thread.channel && (channelOf(frame, thread.channel.count) ?? thread.channel),
        members: frame.participant ? withMember(thread, memberOf(frame.participant), me) : thread.members,
      };
    case "pinned":
      return { ...thread, seq, pins: [...thread.pins.filter((id) => id !== frame.message_id), frame.message_id ?? ""] };
    case "unpinned":
      return { ...thread, seq, pins: thread.pins.filter((id) => id !== frame.message_id) };
    case "created":
      return { ...thread, seq };
  }
}

function notesOf(frame: ThreadFrame): Note[] {
  const note = { seq: frame.seq, at: Date.parse(frame.at), by: frame.by, who: frame.user_id ?? frame.participant?.user_id ?? "", title: frame.title ?? "" };
  switch (frame.op) {
    case "participant_added":
      return [{ ...note, kind: "added" }];
    case "participant_removed":
      return [{ ...note, kind: "removed" }, ...(frame.promoted == null ? [] : [{ ...note, kind: "admin" as const, who: frame.promoted }])];
    case "updated":
      return [
        ...(frame.title === undefined ? [] : [{ ...note, kind: "title" as const }]),
        ...(frame.description === undefined ? [] : [{ ...note, kind: "about" as const }]),
        ...(frame.picture === undefined ? [] : [{ ...note, kind: "picture" as const, title: frame.picture ?? "" }]),
        ...(frame.participant ? [{ ...note, kind: frame.participant.role === "admin" ? ("admin" as const) : ("dismissed" as const) }] : []),
        ...(frame.rules ? [{ ...note, kind: "rules" as const }] : []),
      ];
    default:
      return [];
  }
}

/** Notes what happened to a group. Frames may come again, and later than what the cluster's list says of the thread. */
export function withNotes(thread: StoredThread, frame: ThreadFrame): StoredThread {
  if ((thread.channel?.count ?? 0) > ANNOUNCED_MAX && frame.op !== "updated") return thread;
  const added = thread.group ? notesOf(frame) : [];
  const isSame = (a: Note, b: Note): boolean => a.kind === b.kind && a.by === b.by && a.who === b.who && a.title === b.title;
  const isKnown = thread.notes.some((note) => note.seq === frame.seq && note.by !== "" && (!note.beforeReload || added.some((other) => isSame(note, other))));
  return isKnown ? thread : added.reduce(withNote, thread);
}

export function withPosition(thread: StoredThread, root: string, position: ReadingPosition | null): StoredThread {
  const entries = Object.entries(thread.positions ?? {}).filter(([other]) => other !== root);
  if (position) entries.push([root, position]);
  const dropped = entries.filter(([other]) => other !== "").at(-POSITIONS_MAX - 1);
  return { ...thread, positions: Object.fromEntries(entries.filter((entry) => entry !== dropped)) };
}

/** Drops the conversation's reading position if another device has read further. */
export function withReadElsewhere(thread: StoredThread, read: string): StoredThread {
  return read > thread.read && thread.positions ? withPosition(thread, "", null) : thread;
}

export function withSettings(thread: StoredThread, me: MeFrame | OwnThreadSettings): StoredThread {
  // These two only grow, so a late response cannot lower them.
  const deletedForMe = Math.max(me.deleted_for_me ?? 0, thread.deletedForMe ?? 0);
  const cleared = Math.max(me.cleared_seq ?? 0, thread.cleared ?? 0);
  const { last } = thread;
  const history = cleared > (thread.cleared ?? 0) && {
    ...{ cleared, last: last && last.seq > cleared ? last : null, pins: [], hasLoadedPins: false, followed: {} },
    // The count that remains is requested, because every change of the settings puts the thread in doubt.
    tally: NO_UNREAD,
  };
  return { ...thread, ...settingsOf(me), deletedForMe, ...history };
}

/** Somebody received or read everything up to a message. */
export function withMark(thread: StoredThread, user: string, kind: "delivered" | "read", id: string): StoredThread {
  const before = thread.marks[user] ?? { delivered: "", read: "" };
  const after = { delivered: later(before.delivered, id), read: kind === "read" ? later(before.read, id) : before.read };
  if (after.delivered === before.delivered && after.read === before.read) return thread;
  return { ...thread, marks: { ...thread.marks, [user]: after } };
}
