// Names the workspace, and keeps its name when a default channel is archived or stops being a default.

import { failureOf } from "messenger-sdk/chat";
import { api } from "../../state/api";
import { account, call } from "../../state/store";
import { defaultChannels, NAME_KEY, storedName, workspaceName } from "../../state/workspace";

/** Stores the cluster's setting. Only a server admin can, and only after an upgrade is finalized; the channel has the name too. */
export async function storeName(name: string): Promise<void> {
  try {
    await api.put("/v1/admin/workspace", { body: { name } });
    storedName.value = { of: account.peek(), name };
  } catch (error) {
    if (!["forbidden", "unavailable"].includes(failureOf(error).code)) throw error;
  }
}

/** A request replaces all metadata, so the other keys are read first. */
export async function nameChannel(thread: string, name: string): Promise<void> {
  const path = { thread_id: thread };
  const { metadata } = await api.get("/v1/threads/{thread_id}", { path });
  await api.patch("/v1/threads/{thread_id}", { path, body: { metadata: { ...metadata, [NAME_KEY]: name } } });
  await call("syncThread", { thread });
}

/** Call it before a channel stops providing the name. Another default channel can have an earlier name, which is replaced. */
export async function keepName(): Promise<void> {
  const name = workspaceName.peek();
  if (name === undefined) return;
  await storeName(name);
  const outdated = defaultChannels.peek().filter(({ metadata }) => (metadata?.[NAME_KEY] ?? name) !== name);
  // The user may not be allowed to edit those channels.
  await Promise.allSettled(outdated.map(({ id }) => nameChannel(id, name)));
}
