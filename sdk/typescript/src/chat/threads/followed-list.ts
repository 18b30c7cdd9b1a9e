// Fetches the list of reply threads that this user follows. Loaded on demand.

import type { ReplyThread } from "../../generated/schema.js";
import type { Engine } from "../engine.js";
import { takeReplyThread } from "./followed.js";

const PAGE = 100;
/** Pages of the most recently active reply threads that are loaded. An older one is loaded when it is opened. */
const PAGES_MAX = 5;

async function requestAll({ api }: Engine): Promise<ReplyThread[]> {
  const listed: ReplyThread[] = [];
  for (let pages = 0, hasMore = true; hasMore && pages < PAGES_MAX; pages++) {
    const before = listed.at(-1)?.last_reply_id;
    const page = await api.get("/v1/reply-threads", { query: { page_size: PAGE, ...(before && { before }) } });
    listed.push(...page.reply_threads);
    hasMore = page.has_more;
  }
  return listed;
}

function applyList(engine: Engine, listed: readonly ReplyThread[], changed: ReadonlySet<string>): void {
  const counts = (): string => JSON.stringify([...engine.threads.values()].map(({ followed }) => followed));
  const before = counts();
  const roots = new Set(listed.map(({ root_id }) => root_id));
  for (const { id, followed = {} } of [...engine.threads.values()]) {
    // The list omits a root that has no replies.
    for (const [root, { last }] of Object.entries(followed))
      if (last && !changed.has(id) && !roots.has(root))
        takeReplyThread(engine, { thread_id: id, root_id: root, following: false } as ReplyThread);
  }
  for (const wire of listed) if (!changed.has(wire.thread_id)) takeReplyThread(engine, wire, true);
  // The response may be older than what the device knows of these threads.
  if (changed.size > 0) engine.lists.outdateFollowed();
  // The inbox has the replies of followed roots.
  if (counts() !== before) engine.push({ t: "changed", what: "inbox" });
}

/** Replaces the followed reply threads with the server's list. No frame reports the changes made while this device was offline. */
export async function loadFollowed(engine: Engine): Promise<void> {
  await engine.lists.racing(requestAll(engine), (listed, changed) => applyList(engine, listed, changed));
  await engine.save();
}
