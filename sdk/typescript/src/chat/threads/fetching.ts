// Fetches a thread that the device does not know or must update, and stores the previews of listed threads.

import type { ThreadPage } from "../../index.js";
import type { Engine } from "../engine.js";
import { threadOf, withHole, withPreview } from "./threads.js";

/** Fetches a thread, and the preview of a channel that the user has joined. */
export async function fetchThread(engine: Engine, id: string): Promise<void> {
  const wire = await engine.api.get("/v1/threads/{thread_id}", { path: { thread_id: id } });
  const before = engine.threads.get(id);
  const thread = threadOf(wire, before, id);
  // The stream has delivered none of its messages yet.
  engine.set(before === undefined ? { ...thread, newest: "" } : thread);
  engine.people.want(thread.members.slice(0, 50).map((member) => member.id));
  const partner = thread.group ? undefined : thread.members.find((member) => member.id !== engine.user);
  if (partner !== undefined) void engine.people.look(partner.id);
  await engine.save();
  // The stream of a channel starts at the join. If this request fails, the preview appears when the channel is opened.
  if (thread.channel === undefined || (thread.last !== null && !before?.left) || wire.last_msg_id === null) return;
  const last = await engine.api.get("/v1/messages/{message_id}", { path: { message_id: wire.last_msg_id } }).catch(() => null);
  await takePreviews(engine, { threads: [{ id, last_message: last }] });
}

/** Stores the last message of each readable thread, so that a new device has previews at once. */
export async function takePreviews(
  engine: Engine,
  { threads }: { threads: readonly Pick<ThreadPage["threads"][number], "id" | "last_message">[] },
): Promise<void> {
  const messages = threads.flatMap(({ id, last_message: last }) =>
    last?.thread_id === id && engine.threads.get(id)?.readable ? [last] : [],
  );
  if (messages.length === 0) return;
  // The stream may not have reached these messages yet, so the holes before them are recorded first.
  for (const { id, thread_id } of messages) engine.set(withHole(engine.thread(thread_id), id));
  await engine.save();
  for (const kept of (await engine.contents.takeMessages(messages)).messages)
    engine.set(withPreview(engine.thread(kept.threadId), engine.shown(kept)));
  engine.people.want(messages.map((message) => message.sender_id));
}
