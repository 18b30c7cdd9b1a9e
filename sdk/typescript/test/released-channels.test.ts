/** The SDK of release 0.2.0, whose user is a member of a channel. It cannot read the channel, and everything else must keep working. */
import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import type { TestContext } from "node:test";
import { gunzipSync } from "node:zlib";
import type { Messenger, OpenEncryption } from "messenger-sdk";
import { tokenOf, unique } from "./support/devices.js";
import { until, type Addresses } from "./support/place.js";
import { openReleasedEncryption } from "./released-device.js";
import { test } from "./support/test.js";

const { servers } = JSON.parse(process.env["SDK_TEST"] ?? "") as Addresses;

// The module is unpacked beside this file, where it can import `ws`.
const unpacked = new URL("released-sdk.mjs", import.meta.url);
await writeFile(unpacked, gunzipSync(await readFile(new URL("../../../tests/released/b0a0832/sdk.mjs.gz", import.meta.url))));
const released = (await import(unpacked.href)) as { Messenger: typeof Messenger };

async function start(context: TestContext, userId: string, encryption: OpenEncryption | undefined) {
  const token = tokenOf(userId, unique("device"));
  const client = await released.Messenger.withTokens({ servers, ...(encryption ? { encryption } : {}) }, () => token);
  context.after(() => client.close());
  const seen = { texts: [] as string[], ops: [] as string[], reads: [] as string[], errors: [] as unknown[], replays: 0 };
  client.on("message", ({ text }) => void seen.texts.push(text));
  client.on("thread", ({ op }) => void seen.ops.push(op));
  client.on("read", ({ up_to }) => void seen.reads.push(up_to));
  client.on("error", (error) => void seen.errors.push(error));
  client.on("caughtUp", () => {
    seen.replays += 1;
  });
  client.connect();
  await until("the device is up to date", () => seen.replays > 0);
  await client.encryption?.publish();
  return { client, seen };
}

/** Makes a request as a current client would. A retry uses the same idempotency key. */
async function request(userId: string, method: string, path: string, body?: object): Promise<{ id: string }> {
  const headers = { authorization: `Bearer ${tokenOf(userId, "current")}`, "content-type": "application/json", "idempotency-key": unique("key") };
  let result = { status: 503, text: "" };
  await until(`${method} ${path} gets a response`, async () => {
    const response = await fetch(`${servers[0] ?? ""}${path}`, { method, headers, body: body ? JSON.stringify(body) : null });
    result = { status: response.status, text: await response.text() };
    return result.status !== 503;
  });
  assert.ok(result.status < 300, result.text);
  return JSON.parse(result.text || "{}") as { id: string };
}

for (const encryption of [undefined, openReleasedEncryption]) {
  void test(`the SDK of 0.2.0 ${encryption ? "with" : "without"} encryption keeps working with a channel in its list`, async (context) => {
    const [host, old, friend] = [unique("host"), unique("old"), unique("friend")];
    const channel = await request(host, "POST", "/v1/threads", { type: "CHANNEL", title: unique("general"), visibility: "public", participants: [old] });
    const messages = `/v1/threads/${channel.id}/messages`;
    await request(host, "POST", messages, { client_seq: 1, content: "replayed" });
    const { client, seen } = await start(context, old, encryption);

    const live = await request(host, "POST", messages, { client_seq: 2, content: "live" });
    await request(host, "PATCH", `/v1/messages/${live.id}`, { content: "edited" });
    await request(host, "POST", `/v1/messages/${live.id}/reactions`, { emoji: "👍" });
    await request(old, "POST", `/v1/threads/${channel.id}/read`, { up_to_msg_id: live.id });
    await request(friend, "POST", `/v1/channels/${channel.id}/join`);
    await request(host, "PATCH", `/v1/channels/${channel.id}`, { archived: true });
    await until("the channel's events arrive", () => seen.ops.includes("updated") && seen.reads.includes(live.id));
    assert.deepEqual(seen.ops, ["created", "participant_added", "updated"]);

    const [listed] = (await client.threads()).threads;
    assert.deepEqual([listed?.id, listed?.type, listed?.unread_count], [channel.id, "CHANNEL", 0]);
    assert.ok(listed?.participants.some(({ user_id }) => user_id === old));

    const other = await start(context, friend, encryption);
    await (await other.client.open(old)).send("still working");
    await until("a direct message arrives", () => seen.texts.includes("still working"));
    assert.deepEqual([seen.errors, other.seen.errors, seen.replays], [[], [], 1]);
  });
}
