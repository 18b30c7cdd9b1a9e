// Adds reply threads, forwarding and mentions to the encrypted store.
//
// Owns: converting between the SDK's marks in an encrypted text and the fields of a message, and the roots of deleted replies.
// Must not know: readable threads.
// Invariant: the root of a message that has a text comes from its ciphertext, never from the server.

import { marked, unmarked, type FullEncryption, type KeptMessage, type SendFields, type Taken } from "messenger-sdk";
import { successor } from "../../model";
import type { Database } from "../storage/database";
import type { MessageFields } from "../threads/wire";

const ROOTS = "deleted_replies";
/** Beyond this, the oldest deleted replies are displayed as deleted messages of the conversation. */
const ROOTS_MAX = 5000;

export async function withMarks(keep: FullEncryption, fields: SendFields, database: Database): Promise<FullEncryption> {
  const roots = new Map(await database.value<[string, string][]>(ROOTS));
  const remember = async (replies: readonly Pick<MessageFields, "id" | "root_id">[]): Promise<void> => {
    const { size } = roots;
    for (const { id, root_id: root } of replies) if (root) roots.set(id, root);
    if (roots.size > size) await database.setValue(ROOTS, [...roots].slice(-ROOTS_MAX));
  };
  const one = (kept: KeptMessage): KeptMessage => {
    const rootId = kept.kind === "deleted" || kept.kind === "expired" ? roots.get(kept.id) : undefined;
    return rootId === undefined ? unmarked(kept) : { ...kept, rootId };
  };
  const all = (list: readonly KeptMessage[]): KeptMessage[] => list.map(one);
  const taken = (result: Taken): Taken => ({ ...result, messages: all(result.messages) });
  const stored = async (thread: string, id: string): Promise<KeptMessage | undefined> => all(await keep.history(thread, 1, successor(id))).find((kept) => kept.id === id);

  return {
    ...keep,
    async take(given) {
      const frame = given as MessageFields & { t: string };
      // A deletion erases the text, and the mark with it.
      if (frame.t === "del") await remember([{ id: frame.id, root_id: (await stored(frame.thread_id, frame.id))?.rootId ?? null }]);
      else if (frame.t === "msg" && frame.deleted) await remember([frame]);
      return taken(await keep.take(given));
    },
    async takeMessages(messages) {
      await remember((messages as MessageFields[]).filter(({ deleted }) => deleted));
      return taken(await keep.takeMessages(messages));
    },
    queue(thread, written, extras = {}) {
      const { text, options } = marked(written, extras);
      return keep.queue(thread, text, options);
    },
    async deliver(clientSeq, members) {
      const queued = (await keep.waiting()).find((message) => message.clientSeq === clientSeq);
      const deliver = (): Promise<KeptMessage | null> => keep.deliver(clientSeq, members);
      const kept = await (queued === undefined ? deliver() : fields.during(unmarked(queued), deliver));
      return kept && one(kept);
    },
    async edit(thread, id, text, members, reason) {
      const kept = await keep.edit(thread, id, marked(text, (await stored(thread, id)) ?? {}).text, members, reason);
      return kept && one(kept);
    },
    waiting: async () => (await keep.waiting()).map(unmarked),
    fetchKeys: async () => taken(await keep.fetchKeys()),
    history: async (...args) => all(await keep.history(...args)),
    latest: async () => all(await keep.latest()),
    search: async (...args) => all(await keep.search(...args)),
    versions: async (...args) => all(await keep.versions(...args)),
  };
}
