// Finds the stored messages that the server has lost. Loaded on demand.
//
// Two histories of a thread share their beginning, so the comparison runs from the newest stored message backward. It ends at the branch
// point or, if that is unknown, at the first page without a lost message. Older pages are updated when they are next displayed.
//
// Owns: `StoredThread.unchecked`, once a reset has set it.
// Must not know: how a lost message is displayed.
// Invariants: one request runs at a time, and each page settles at least one stored message. A range shrinks only after its lost messages
// are recorded, so a crash repeats one page.

import type { KeptMessage, Message, MessagePage } from "../../index.js";
import { isGone, NOTHING } from "../../messages/cleartext.js";
import { successorOf } from "../../messages/ids.js";
import type { Engine } from "../engine.js";
import { isOver } from "../failure.js";
import type { StoredThread } from "../storage/database.js";
import { erase } from "./expiry.js";
import { takeFetched } from "../messages/fetched.js";

const PAGE = 100;
/** The server returns an empty page after it has skipped many messages that the user cannot see. */
const EMPTY_PAGES_MAX = 100;

type Range = NonNullable<StoredThread["unchecked"]>;

/** Compares every unchecked thread, the most recently active first. Throws if any of them must be tried again. */
export async function reconcile(engine: Engine): Promise<void> {
  const failures: unknown[] = [];
  for (const { id, readable } of [...engine.threads.values()].sort((a, b) => b.active - a.active)) {
    // The messages are in a store that a later start may be able to open.
    if (!readable && !engine.encryption) continue;
    await reconcileThread(engine, id).catch((error: unknown) => failures.push(error));
  }
  if (failures.length > 0) throw failures[0];
}

async function reconcileThread(engine: Engine, id: string): Promise<void> {
  for (let range = engine.thread(id).unchecked; range; range = engine.thread(id).unchecked) {
    // The next connection resumes the comparison.
    if (engine.isClosed || engine.connection !== "online") return;
    const rest = await comparePage(engine, id, range);
    // Otherwise the history has changed again.
    if (engine.thread(id).unchecked === range) await engine.commit({ ...engine.thread(id), unchecked: rest });
    if (!rest && engine.thread(id).isReadUntold) engine.reading.sending.start();
  }
}

/** Compares the newest stored messages of a range, and returns the part of the range that remains. */
async function comparePage(engine: Engine, id: string, range: Range): Promise<Range | undefined> {
  const { before, since } = range;
  const thread = engine.thread(id);
  // The server has reported the device's newest message as its own newest one.
  if (thread.newest && successorOf(thread.newest) === before) return undefined;
  const stored = (await engine.contents.history(id, PAGE, before)).filter(({ createdAt }) => Date.parse(createdAt) >= since);
  const top = stored.at(-1);
  if (!top) return undefined;
  const page = await requestPage(engine, id, successorOf(top.id));
  if (engine.thread(id).unchecked !== range) return range;
  const compared = stored.filter((kept) => kept.id >= page.downTo);
  const listed = new Set(page.messages.map((message) => message.id));
  const absent = compared.filter((kept) => !listed.has(kept.id));
  const known = page.messages.filter((message) => compared.some((kept) => kept.id === message.id));
  const lost = engine.lost.without(absent.filter((kept) => !mayBeWithheld(engine, thread, kept, range)));
  await engine.lost.write(lost.map((kept) => [kept.id, { thread: id, at: Date.parse(kept.createdAt), expires: thread.expiring[kept.id] }]));
  await engine.took({ ...NOTHING, messages: [...lost, ...(await takeFetched(engine, id, known))] });
  // The server may have lost these too, and then sends no `del` frame for them.
  for (const kept of absent) if (!isGone(kept) && engine.shown(kept).content === "expired") await erase(engine, id, kept.id);
  engine.lost.expire();
  const lowest = compared[0]?.id;
  if (lowest === undefined) throw new Error("the server returned messages outside the requested range");
  return since === 0 && absent.length === 0 ? undefined : { ...range, before: lowest };
}

/** Returns the server's messages before an id. It has no others from `downTo` on. */
async function requestPage(engine: Engine, id: string, before: string): Promise<{ messages: Message[]; downTo: string }> {
  let query: { before?: string; cursor?: string } = { before };
  try {
    for (let pages = 0; pages < EMPTY_PAGES_MAX; pages++) {
      const options = { path: { thread_id: id }, query: { ...query, page_size: PAGE } };
      const { messages, next_cursor: cursor }: MessagePage = await engine.api.get("/v1/threads/{thread_id}/messages", options);
      const downTo = cursor === null ? "" : messages.at(-1)?.id;
      if (downTo !== undefined) return { messages, downTo };
      query = { cursor: cursor ?? "" };
    }
  } catch (error) {
    // The server has lost the thread, or the user's membership.
    if (isOver(error)) return { messages: [], downTo: "" };
    throw error;
  }
  throw new Error("the server returned only empty pages");
}

/** Whether a message is erased or may be invisible to this user, so that its absence from a page does not show a loss. */
function mayBeWithheld(engine: Engine, thread: StoredThread, kept: KeptMessage, { since, hadLeft }: Range): boolean {
  if (isGone(kept) || engine.shown(kept).content === "expired" || engine.blocks.includes(kept.senderId)) return true;
  if (since > 0) return false;
  // Without a branch point, the message may be from a membership that had ended before the change.
  const joined = thread.group && !thread.channel ? thread.members.find(({ id }) => id === engine.user)?.joined : undefined;
  return hadLeft || Date.parse(kept.createdAt) < (joined ?? 0);
}
