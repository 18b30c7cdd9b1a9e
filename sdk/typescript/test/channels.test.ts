/** `Channels` of `messenger-sdk/team` against a cluster. */
import assert from "node:assert/strict";
import { Integrations } from "messenger-sdk/integrations";
import { Channels } from "messenger-sdk/team";
import { tokenOf, unique } from "./support/devices.js";
import type { Addresses } from "./support/place.js";
import { test } from "./support/test.js";

const { servers } = JSON.parse(process.env["SDK_TEST"] ?? "") as Addresses;

function userOf(name: string): { id: string; api: Integrations["api"]; channels: Channels } {
  const id = unique(name);
  const { api } = new Integrations({ servers, token: () => tokenOf(id, "phone") });
  return { id, api, channels: new Channels(api) };
}

async function all<T>(list: AsyncIterable<T>): Promise<T[]> {
  const found: T[] = [];
  for await (const item of list) found.push(item);
  return found;
}

void test("a user finds, previews, joins and leaves a channel, and its admin archives it", async () => {
  const [ann, ben, title, key] = [userOf("ann"), userOf("ben"), unique("R&D "), unique("key")];
  const { id } = await ann.channels.create({ title, visibility: "public" }, key);
  assert.equal((await ann.channels.create({ title, visibility: "public" }, key)).id, id);
  const secret = await ann.channels.create({ title });
  await ann.api.post("/v1/threads/{thread_id}/messages", { path: { thread_id: id }, body: { client_seq: 1, content: "hello" } });

  const found = async (archived = false): Promise<string[]> => (await all(ben.channels.browse({ q: title, archived }))).map((channel) => channel.id);
  assert.deepEqual(await found(), [id]);
  await assert.rejects(ben.channels.get(secret.id), { code: "not_found" });
  assert.deepEqual((await ben.channels.preview(id)).map(({ content }) => content), ["hello"]);
  assert.equal((await ben.channels.join(id)).member_count, 2);
  assert.deepEqual((await all(ben.channels.members(id))).map(({ user_id }) => user_id), [ann.id, ben.id]);
  assert.deepEqual((await all(ben.channels.members(id, { role: "member", userIds: [ann.id, ben.id] }))).map(({ user_id }) => user_id), [ben.id]);
  assert.deepEqual(await all(ben.channels.members(id, { userIds: [] })), []);

  await assert.rejects(ben.channels.update(id, { archived: true }), { code: "forbidden" });
  assert.equal((await ann.channels.update(id, { archived: true })).archived, true);
  assert.deepEqual([await found(), await found(true)], [[], [id]]);
  await ben.channels.leave(id, ben.id);
  assert.equal((await ben.channels.get(id)).joined, false);
});
