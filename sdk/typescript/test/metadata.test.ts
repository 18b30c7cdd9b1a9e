/** Metadata that changes, and sends without a number, against a cluster. */
import assert from "node:assert/strict";
import { Integrations, type Metadata } from "messenger-sdk/integrations";
import { readableUsers } from "./support/devices.js";
import { until } from "./support/place.js";
import { test } from "./support/test.js";

void test("concurrent writers keep each other's keys, and recipients receive the change without an edit", async (context) => {
  const [ann, ben] = await readableUsers(context, "ann", "ben");
  const thread = await ann.messenger.createGroup("Order", [ben.userId], { encryption: "server" });
  await ben.connect();
  const worker = new Integrations(ann.messenger.api);
  const send = (): Promise<{ id: string }> => worker.send(thread.id, { content: "Order 7", metadata: { order: 7 } }, { key: "order-7" });
  const { id } = await send();
  assert.equal((await send()).id, id);

  const adding =
    (key: string) =>
    (current: Metadata): Metadata => ({ ...current, [key]: true });
  await Promise.all([
    worker.setMessageMetadata(id, adding("paid")),
    thread.setMessageMetadata(id, adding("shipped")),
    worker.setThreadMetadata(thread.id, adding("a")),
    worker.setThreadMetadata(thread.id, adding("b")),
  ]);
  const seen = (): (typeof ben.events)[number] | undefined => ben.events.findLast((message) => message.id === id);
  await until("both keys arrive", () => Object.keys(seen()?.metadata ?? {}).length === 3);
  assert.deepEqual([seen()?.metadata, seen()?.editedAt], [{ order: 7, paid: true, shipped: true }, undefined]);
  assert.deepEqual((await worker.api.get("/v1/threads/{thread_id}", { path: { thread_id: thread.id } })).metadata, { a: true, b: true });

  await thread.setMessageMetadata(id, null);
  await until("the metadata is removed", () => seen()?.metadata === undefined);
  const encrypted = await ann.messenger.createGroup("Friends", [ben.userId]);
  await assert.rejects(encrypted.setMessageMetadata(id, { secret: 1 }), { code: "encryption_mismatch" });
});
