// Requests entries of the server's thread list, and applies them.
//
// Owns: whether an entry can be trusted after the frames that arrived during its request.
// Must not know: when the list is requested.
// Invariant: a thread's doubt is cleared only by an entry that no change has overtaken.

import type { ThreadPage, ThreadSummary } from "../../index.js";
import type { Engine } from "../engine.js";
import type { StoredThread } from "../storage/database.js";
import { inReplies, later, withDoubt, withFigures } from "./counts.js";
import { takePreviews } from "./fetching.js";
import { threadOf, withReadElsewhere } from "./threads.js";

/** The most threads of a page. */
export const THREADS_PER_PAGE = 100;

export function summaryOf(wire: ThreadSummary, before: StoredThread | undefined): StoredThread {
  const thread = threadOf(wire, before);
  const read = wire.last_read_msg_id ?? "";
  return withFigures({ ...withReadElsewhere(thread, read), read: later(read, thread.read) }, wire);
}

/** Whether the device's counts are further than those of an entry. `earlier` is the thread at the time of the request. */
function isAhead(wire: ThreadSummary, { read, isReadUntold, tally }: StoredThread, earlier: StoredThread | undefined): boolean {
  const newest = wire.last_msg_id ?? "";
  const isMarkerNew = isReadUntold || earlier?.isReadUntold || read !== earlier?.read;
  return (
    (isMarkerNew && read > (wire.last_read_msg_id ?? "") && read < newest) || (tally.upTo > newest && tally.upTo !== earlier?.tally.upTo)
  );
}

/** `hasNews` is set unless the device knew the latest event of all the page's threads. */
type AppliedPage = ThreadPage & { hasNews: boolean };

function applyPage(engine: Engine, page: ThreadPage, atRequest: Map<string, StoredThread>, changed: ReadonlySet<string>): AppliedPage {
  let hasNews = page.threads.length === 0;
  for (const wire of page.threads) {
    const [earlier, before] = [atRequest.get(wire.id), engine.threads.get(wire.id)];
    const newest = wire.last_msg_id ?? "";
    hasNews ||= before === undefined || before.seq < wire.last_seq || before.newest !== newest;
    const thread = summaryOf(wire, before);
    // A thread moves down if the user can no longer see its newest messages. A frame that arrived during the request may be later.
    if (thread.readable && before?.active === earlier?.active) thread.active = Date.parse(wire.updated_at);
    // A message ends hiding and archiving without a frame of its own.
    const mayBeBack = (wire.me.hidden || wire.me.archived) && thread.newest > newest && thread.newest !== earlier?.newest;
    if (before && isAhead(wire, before, earlier)) engine.set(withDoubt({ ...thread, tally: before.tally }));
    else engine.set(changed.has(wire.id) || mayBeBack ? withDoubt(thread) : { ...thread, doubts: 0 });
    if (inReplies(thread, "unread") !== (wire.unread_replies ?? 0)) engine.lists.outdateFollowed();
  }
  return { ...page, hasNews };
}

/** Returns a page after applying it. */
export async function takePage(engine: Engine, query: { cursor?: string; state?: "requested"; ids?: string }): Promise<AppliedPage> {
  const atRequest = new Map(engine.threads);
  const request = engine.api.get("/v1/threads", { query: { ...query, page_size: THREADS_PER_PAGE } });
  const page = await engine.lists.racing(request, (page, changed) => applyPage(engine, page, atRequest, changed));
  await engine.save();
  await takePreviews(engine, page);
  return page;
}
