// Fetches the details of a thread that the user has opened. Loaded on demand.

import type { Engine } from "../engine.js";
import type { StoredThread } from "../storage/database.js";
import { isOver } from "../failure.js";
import { loadRecipients } from "../messages/recipients.js";
import type { Mark, Member } from "../model.js";

/** How often the pins are requested while frames keep changing them. */
const PIN_REQUESTS_MAX = 3;

export async function loadPins(engine: Engine, thread: string): Promise<void> {
  for (let requests = 0; requests < PIN_REQUESTS_MAX; requests++) {
    const before = engine.thread(thread);
    const isCurrent = watchChanges(engine, before);
    const { pins } = await engine.api.get("/v1/threads/{thread_id}/pins", { path: { thread_id: thread } });
    if (engine.thread(thread).pins !== before.pins) continue;
    return engine.set({ ...engine.thread(thread), pins: pins.map((pin) => pin.message_id), hasLoadedPins: isCurrent() });
  }
}

/** Requests the profiles, blocks, pins and receipts that frames may not have reported. Returns the thread's members. */
export async function loadDetails(engine: Engine, thread: string): Promise<Member[]> {
  const { contents, people, user } = engine;
  const before = engine.thread(thread);
  const ids = before.members.map((member) => member.id);
  people.want(ids);
  if (!before.group) people.renew(ids.filter((id) => id !== user));
  if (!before.group && !engine.revisions.recent) void engine.loadBlocks().catch(() => undefined);
  if (before.left || before.state !== "accepted") return before.members;
  // Every new pin has a frame, but a pin can end without one, for example with its message.
  if (!before.hasLoadedPins || before.pins.length > 0) await loadPins(engine, thread);
  const own = engine.lost
    .without(await contents.history(thread, 100))
    .findLast((message) => message.senderId === user && message.kind !== "deleted");
  const isKnown = (mark: Mark | undefined): boolean => mark !== undefined && mark.read >= (own?.id ?? "");
  if (
    own !== undefined &&
    before.channel === undefined &&
    !before.members.every((member) => member.id === user || isKnown(before.marks[member.id]))
  )
    // The server may no longer return the message to this user.
    await loadRecipients(engine, thread, own.id).catch((error: unknown) => {
      if (!isOver(error)) throw error;
    });
  await engine.save();
  return before.members;
}

/** Call it before requesting a thread's pins or limits. The result returns whether frames will report every later change. */
export function watchChanges(engine: Engine, { channel, members }: StoredThread): () => boolean {
  const { outdated } = engine.lists;
  // The changes that a blocked user makes have no frames.
  const hasBlocked = engine.blocks.some((user) => channel !== undefined || members.some(({ id }) => id === user));
  return () => engine.revisions.isSupported && !hasBlocked && outdated === engine.lists.outdated;
}
