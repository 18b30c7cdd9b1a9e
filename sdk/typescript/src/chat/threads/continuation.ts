// Continues a signed group, and links each group with its continuation. Loaded on demand.
//
// Owns: `Thread.continues` and `Thread.continuedIn`, and the user's own settings that follow the conversation.
// Must not know: how a continuation is verified.
// Invariant: a thread's metadata only starts a check. A link exists only if the encryption has confirmed it.

import { handOver } from "../../continued-groups.js";
import { isRetryable } from "../../errors.js";
import { mayContinue } from "../encryption-classes.js";
import type { Engine } from "../engine.js";
import { isMuted, type Note } from "../model.js";
import type { StoredThread } from "../storage/database.js";
import { withSettings } from "./threads.js";

/** The engines that are running `continueGroup`. */
const busy = new WeakSet<Engine>();

/** Marks the start of the new group, and announces every member whom the old group did not have. */
function notesOf(old: StoredThread, next: StoredThread): Note[] {
  const common = { seq: 0, at: next.created ?? 0, by: "", who: "", title: "" };
  const isKnown = (user: string): boolean => old.members.some(({ id }) => id === user) || next.notes.some(({ who }) => who === user);
  const added = next.members.filter(({ id }) => !isKnown(id)).map(({ id }): Note => ({ ...common, kind: "added", who: id }));
  return [{ ...common, kind: "continued" }, ...added, ...next.notes];
}

/** Once the user has read or configured the new group, a device that sees it for the first time must not change its settings. */
async function copyOwnSettings(engine: Engine, old: StoredThread, next: StoredThread): Promise<void> {
  const isConfigured = (thread: StoredThread): boolean => isMuted(thread) || thread.favourite || thread.level !== undefined;
  if (!isConfigured(old) || isConfigured(next) || next.read !== "") return;
  const muted_until = isMuted(old) ? new Date(old.mutedUntil ?? 0).toISOString() : null;
  const body = { muted_until, favourite: old.favourite, notification_level: old.level ?? null };
  const me = await engine.api.patch("/v1/threads/{thread_id}/me", { path: { thread_id: next.id }, body });
  engine.set(withSettings(engine.thread(next.id), me));
}

/** Returns the group that an admin named when closing this one. A former member cannot read that. */
async function successorOf({ encryption }: Engine, id: string): Promise<string | undefined> {
  try {
    return (await encryption?.groupStatus(id))?.continuedIn;
  } catch (error) {
    if (isRetryable(error)) throw error;
    return undefined;
  }
}

async function link(engine: Engine, id: string): Promise<void> {
  const continues = (await engine.encryption?.groupStatus(id))?.continues;
  if (!continues || !engine.threads.has(continues)) return;
  const closedFor = await successorOf(engine, continues);
  if (engine.thread(id).continues) return;
  const [old, next] = [engine.thread(continues), engine.thread(id)];
  engine.set({ ...next, continues, ttl: next.ttl || old.ttl, notes: notesOf(old, next) });
  // The closing may not be in the log yet, or the log may be full. An ordinary member must still not be able to close a group, and if
  // two admins continue it at once, all devices choose the earlier result.
  const isByAdmin = next.members.some((member) => member.admin && old.members.some(({ id, admin }) => admin && id === member.id));
  const isFirst = (next.created ?? 0) < (engine.threads.get(old.continuedIn ?? "")?.created ?? Infinity);
  if (closedFor === undefined ? isByAdmin && isFirst : closedFor === id) {
    engine.set({ ...engine.thread(id), draft: next.draft || old.draft });
    engine.set({ ...old, continuedIn: id, draft: next.draft && old.draft });
  }
  await engine.save();
  await copyOwnSettings(engine, old, next).catch(() => undefined);
}

async function finish(engine: Engine, from: string, to: string): Promise<void> {
  const { api, user, encryption } = engine;
  await handOver({ api, user, encryption }, from, to);
  await engine.commit({ ...engine.thread(from), isContinuing: false });
}

/** Verifies the groups that claim to continue a known one, and completes an interrupted continuation. Rejects if a retry may help. */
export async function linkContinuations(engine: Engine): Promise<void> {
  const errors: unknown[] = [];
  const note = (error: unknown): void => void errors.push(error);
  for (const thread of [...engine.threads.values()]) if (mayContinue(thread, engine.threads)) await link(engine, thread.id).catch(note);
  for (const { id, isContinuing, continuedIn } of [...engine.threads.values()]) {
    if (isContinuing && continuedIn && !busy.has(engine)) await finish(engine, id, continuedIn).catch(note);
  }
  if (errors.some(isRetryable)) throw new Error("a continued group could not be checked", { cause: errors });
}

/** Returns the id of the group that continues `from`, and creates it if necessary. */
export async function continueGroup(engine: Engine, from: string): Promise<string> {
  const { encryption } = engine.requireEncryption();
  const { continuedIn, isContinuing } = engine.thread(from);
  if (continuedIn && !isContinuing) return continuedIn;
  busy.add(engine);
  try {
    await engine.commit({ ...engine.thread(from), isContinuing: true });
    const to = continuedIn ?? (await encryption.continueGroup(from));
    engine.sawEncrypted(to);
    await finish(engine, from, to);
    await engine.meet(to);
    await link(engine, to);
    engine.flush();
    return to;
  } finally {
    busy.delete(engine);
  }
}
