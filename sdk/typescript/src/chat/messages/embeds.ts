// Handles polls and link previews. Loaded on demand.
//
// Owns: their requests.
// Must not know: how they are displayed.
// Invariants: a poll is never queued in an encrypted thread; a response never replaces the counts of a newer frame.

import type { Poll } from "../../index.js";
import { applyAccepted } from "../accepted.js";
import type { Engine } from "../engine.js";
import type { NewMessage } from "../files/uploads.js";
import { CallError, type Args, type Handlers } from "../tabs/calls.js";
import type { EmbedCall } from "../tabs/handlers.js";

const PAGE = 100;

export async function pollOf(
  engine: Engine,
  { thread, key, question, poll, rootId }: Args<"sendPoll">,
): Promise<Omit<NewMessage, "thread">> {
  await engine.prepareSend(thread);
  if (!engine.isReadable(thread)) throw new CallError("invalid_request", "a poll requires a server-readable thread");
  return { key, text: question, replyTo: null, files: [], extras: { poll, ...(rootId && { rootId }) } };
}

export function embedHandlers(engine: Engine): Pick<Handlers, EmbedCall> {
  const { api, contents, people } = engine;

  /** A response has no sequence number, so the counts are left to the frames while those arrive. */
  async function take(thread_id: string, id: string, poll: Poll | undefined): Promise<null> {
    if (poll === undefined) return null;
    const { own_votes = [], closed } = poll;
    const changed = engine.connection === "online" ? { own_votes, ...(closed && { closed }) } : poll;
    await applyAccepted(engine, { t: "poll", thread_id, id, poll: changed });
    // The component displays the store again when the call returns.
    engine.flush();
    return null;
  }

  return {
    async vote({ thread, id, options }) {
      return take(thread, id, await api.put("/v1/messages/{message_id}/poll/vote", { path: { message_id: id }, body: { options } }));
    },
    async syncVote({ thread, id }) {
      const stored = async (): Promise<string> => String((await contents.message(thread, id))?.poll?.own_votes);
      const before = await stored();
      const { poll } = await api.get("/v1/messages/{message_id}", { path: { message_id: id } });
      // A vote that was cast here during the request is newer than the response.
      return (await stored()) === before ? take(thread, id, poll) : null;
    },
    async closePoll({ thread, id }) {
      return take(thread, id, await api.post("/v1/messages/{message_id}/poll/close", { path: { message_id: id } }));
    },
    async pollVotes({ id, cursor }) {
      const query = { page_size: PAGE, ...(cursor !== null && { cursor }) };
      const page = await api.get("/v1/messages/{message_id}/poll/votes", { path: { message_id: id }, query });
      people.want(page.votes.map(({ user_id }) => user_id));
      return { votes: page.votes.map(({ user_id, options }) => ({ user: user_id, options })), cursor: page.next_cursor };
    },
    async removeLinkPreview({ thread, id, preview }) {
      await api.delete("/v1/messages/{message_id}/link-previews/{preview_id}", { path: { message_id: id, preview_id: preview } });
      const others = (await contents.message(thread, id))?.linkPreviews?.filter((other) => other.id !== preview);
      if (others) await applyAccepted(engine, { t: "link_previews", thread_id: thread, id, link_previews: others });
      return null;
    },
  };
}
