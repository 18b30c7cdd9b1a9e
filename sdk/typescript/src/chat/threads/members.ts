// Keeps the members that a conversation displays consistent with the users that its messages are encrypted for.
//
// Owns: the notes for membership changes.
// Must not know: where a member list came from.
// Invariants: a thread never changes its type; a direct thread keeps its first two users; every change of a group's members leaves a note.

import type { Member, Note } from "../model.js";
import type { StoredThread } from "../storage/database.js";

/** Enough for a full group to be replaced. Notes are sent to every tab with each change of the thread. */
const NOTES_MAX = 500;

const isMembership = ({ kind }: Note): boolean => kind === "added" || kind === "removed";

function latestNote(notes: readonly Note[], user: string): Note | undefined {
  return notes.findLast((note) => note.who === user && isMembership(note));
}

function missingFrom(members: readonly Member[], others: readonly Member[]): string[] {
  const ids = new Set(others.map(({ id }) => id));
  return members.map(({ id }) => id).filter((id) => !ids.has(id));
}

/** Applies this module's invariants to a thread that is about to replace `before`. */
export function reconciled(before: StoredThread | undefined, given: StoredThread, me: string): StoredThread {
  // A channel lists only some members. The server must not be able to hide an encrypted group's recipients by calling it a channel.
  const isChannel = given.channel !== undefined && given.readable === true && (before ?? given).group;
  if (isChannel) return given;
  const thread = given.channel === undefined ? given : { ...given, channel: undefined };
  if (before === undefined) {
    if (thread.group) return thread;
    const partner = thread.members.find(({ id }) => id !== me);
    return { ...thread, members: thread.members.filter((member) => member.id === me || member === partner) };
  }
  if (thread.members === before.members && thread.group === before.group) return thread;
  if (!before.group) return { ...thread, group: false, members: before.members };
  const after = before.last?.at ?? 0;
  const common = { seq: Math.max(thread.seq, thread.notes.findLast((note) => !note.beforeReload)?.seq ?? 0), at: Math.max(Date.now(), after), by: "", title: "", after };
  const changes: Note[] = [
    ...missingFrom(before.members, thread.members).map((who) => ({ ...common, kind: "removed" as const, who })),
    ...missingFrom(thread.members, before.members).map((who) => ({ ...common, kind: "added" as const, who })),
  ];
  const announced = thread.notes.filter((note) => !before.notes.includes(note));
  const unannounced = changes.filter(({ kind, who }) => latestNote(announced, who)?.kind !== kind);
  return { ...thread, group: true, notes: unannounced.length === 0 ? thread.notes : [...thread.notes, ...unannounced].slice(-NOTES_MAX) };
}

/**
 * Adds the note of a frame. If the change was detected before its frame arrived, the note replaces the earlier one. The server chooses a
 * frame's time, so in an encrypted group that time cannot move a membership change above the messages that preceded it, or below those
 * that followed it. A replayed frame, which the members already reflect, changes no recipient and keeps its time.
 */
export function withNote(thread: StoredThread, note: Note): StoredThread {
  let { notes } = thread;
  let { at } = note;
  if (isMembership(note)) {
    const detected = latestNote(notes, note.who);
    if (detected?.by === "" && detected.kind === note.kind) {
      notes = notes.filter((other) => other !== detected);
      if (!thread.readable) at = Math.max(detected.after ?? 0, Math.min(at, detected.at));
    } else if (!thread.readable && note.seq > thread.seq && thread.members.some(({ id }) => id === note.who) !== (note.kind === "added")) {
      at = Math.max(at, thread.last?.at ?? 0);
    }
  }
  const order = ({ seq, beforeReload }: Note): number => (beforeReload ? -1 : seq);
  return { ...thread, notes: [...notes, { ...note, at }].sort((a, b) => order(a) - order(b)).slice(-NOTES_MAX) };
}
