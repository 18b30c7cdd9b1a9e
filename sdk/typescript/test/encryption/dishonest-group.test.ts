/** A dishonest node replays group messages, or gives them to devices that are not their recipients. */
import assert from "node:assert/strict";
import type { Message } from "messenger-sdk";
import { isUpload, requestResend, users, type TestDevice, type Upload } from "../support/devices.js";
import type { NodeRequest } from "../support/node-proxy.js";
import { test } from "../support/test.js";

/** Returns a valid message id that differs from `id`. */
const otherId = (id: string): string => id.slice(0, -4) + (id.endsWith("ZZZZ") ? "YYYY" : "ZZZZ");

void test("a group message cannot be replayed under another id", async (context) => {
  const [ann, ben, cleo] = await users(context, "ann", "ben", "cleo");
  const threadId = await ann.group(ben, cleo);
  const message = await ben.fetch((await ann.send(threadId, "pay 100")).id);
  assert.equal(message.ciphertext, (await cleo.fetch(message.id)).ciphertext, "the ciphertext is shared");
  assert.deepEqual(await ben.sync(threadId), ["pay 100"]);
  const id = otherId(message.id);
  await ben.take({ ...message, id, seq: message.seq + 1 });
  await ben.take({ ...message, id: otherId(id), seq: message.seq + 2, client_seq: message.client_seq + 1 });
  assert.deepEqual(await ben.texts(threadId), ["pay 100"]);
});

void test("a group message cannot be moved to another thread", async (context) => {
  const [ann, ben, cleo] = await users(context, "ann", "ben", "cleo");
  const [first, second] = [await ann.group(ben, cleo), await ann.group(ben, cleo)];
  await ann.send(second, "hello");
  await ann.send(first, "yes");
  assert.deepEqual(await ben.sync(second), ["hello"]);
  // Cleo gets the key message in the wrong thread too. Ben has the key from the right one.
  await cleo.take(...(await cleo.fetchAll(first)).map((message) => ({ ...message, thread_id: second })));
  assert.deepEqual(await cleo.sync(second), ["hello"]);
  assert.deepEqual(await ben.sync(first), ["yes"]);
  await ben.take({ ...(await ben.fetch((await ann.send(first, "no")).id)), thread_id: second });
  assert.deepEqual(await ben.texts(second), ["hello"]);
  assert.deepEqual(await ben.sync(first), ["yes", "no"]);
});

void test("a group message cannot be attributed to another member", async (context) => {
  const [ann, ben, cleo] = await users(context, "ann", "ben", "cleo");
  const threadId = await ann.group(ben, cleo);
  await cleo.send(threadId, "from Cleo");
  await ann.send(threadId, "from Ann");
  await ben.sync(threadId);
  const message = await ben.fetch((await ann.send(threadId, "I resign")).id);
  await ben.take({ ...message, sender_id: cleo.userId, sender_device_id: cleo.deviceId });
  assert.deepEqual(await ben.texts(threadId), ["from Cleo", "from Ann"]);
});

void test("a member's group message cannot replace another member's message as an edit", async (context) => {
  const [ann, ben, cleo] = await users(context, "ann", "ben", "cleo");
  const threadId = await ann.group(ben, cleo);
  const target = await ben.fetch((await ann.send(threadId, "from Ann")).id);
  const own = await cleo.send(threadId, "from Cleo");
  await ben.sync(threadId);
  await cleo.messenger.thread(threadId).edit(own.id, "I resign");
  const { ciphertext, edited_at } = await ben.fetch(own.id);
  await ben.take({ ...target, ciphertext, edited_at });
  assert.ok(!(await ben.texts(threadId)).includes("I resign"));
});

for (const kind of ["group", "1:1"]) {
  void test(`an older version of a message in a ${kind} cannot be replayed as an edit`, async (context) => {
    const [ann, ben, cleo] = await users(context, "ann", "ben", "cleo");
    const threadId = kind === "group" ? await ann.group(ben, cleo) : (await ann.messenger.open(ben.userId)).id;
    const { id } = await ann.send(threadId, "at 7");
    // The node has not sent `caught_up` yet. Until it does, a device keeps the keys of the messages that it has decrypted.
    const replay = async (): Promise<unknown> => ben.encryption.takeMessages(await ben.fetchAll(threadId));
    const older: Message[] = [];
    for (const text of ["at 8", "at 9"]) {
      await replay();
      older.push(await ben.fetch(id));
      await ann.messenger.thread(threadId).edit(id, text);
    }
    await replay();
    assert.deepEqual(await ben.texts(threadId), ["at 9"]);
    for (const [at, message] of [...older.toReversed(), ...older].entries()) {
      await ben.take({ ...message, edited_at: new Date(Date.now() + 1_000 * (at + 1)).toISOString() });
      assert.deepEqual((await ben.texts(threadId)).filter((text) => text !== "at 9"), []);
    }
  });
}

/**
 * Gives `outsider` all of a thread's messages that `member` can fetch, with any envelope for the outsider in the request that committed
 * them. Returns the texts that the outsider can read.
 */
async function leak(threadId: string, sender: TestDevice, member: TestDevice, outsider: TestDevice): Promise<string[]> {
  const uploads = sender.node.requests.filter(isUpload);
  const messages = (await member.fetchAll(threadId)).map((message) => {
    const isForIt = ({ path, body }: NodeRequest): boolean => path.endsWith(message.id) || (body as Upload).client_seq === message.client_seq;
    const upload = message.sender_device_id === sender.deviceId ? (uploads.findLast(isForIt)?.body as Upload | undefined) : undefined;
    const envelope = upload?.envelopes?.find(({ device_id }) => device_id === outsider.deviceId);
    return { ...message, ciphertext: envelope?.ciphertext ?? message.ciphertext };
  });
  outsider.node.intercept = (request, forward) => {
    const body = messages.find(({ id }) => request.path === `/v1/messages/${id}`);
    return body ? Promise.resolve({ status: 200, body }) : forward();
  };
  await outsider.take(...messages);
  return outsider.texts(threadId);
}

void test("a removed member cannot read later messages or edits", async (context) => {
  const [ann, ben, eve] = await users(context, "ann", "ben", "eve");
  const threadId = await ben.group(ann, eve);
  const { id } = await ann.send(threadId, "before");
  assert.deepEqual(await leak(threadId, ann, ben, eve), ["before"]);
  await ben.remove(threadId, eve);
  await ann.send(threadId, "after");
  await ann.messenger.thread(threadId).edit(id, "edited after");
  assert.deepEqual((await leak(threadId, ann, ben, eve)).filter((text) => text !== "before"), []);
  assert.deepEqual(await ben.sync(threadId), ["edited after", "after"]);
});

void test("a member who is added again cannot read the messages from between", async (context) => {
  const [ann, ben, eve] = await users(context, "ann", "ben", "eve");
  const threadId = await ben.group(ann, eve);
  await ann.send(threadId, "before");
  await ben.remove(threadId, eve);
  await ann.send(threadId, "between");
  await ben.add(threadId, eve);
  await ann.send(threadId, "after");
  assert.deepEqual(await leak(threadId, ann, ben, eve), ["before", "after"]);
});

void test("a deleted device cannot read later messages", async (context) => {
  const [ann, ben, cleo] = await users(context, "ann", "ben", "cleo");
  const stolen = await ben.another();
  const threadId = await ann.group(ben, cleo);
  await ann.send(threadId, "before");
  assert.deepEqual(await leak(threadId, ann, ben, stolen), ["before"]);
  await ben.messenger.api.delete("/v1/users/me/devices/{device_id}", { path: { device_id: stolen.deviceId } });
  await ann.send(threadId, "after");
  assert.deepEqual(await leak(threadId, ann, ben, stolen), ["before"]);
  assert.deepEqual(await ben.sync(threadId), ["before", "after"]);
});

void test("a new member cannot read earlier messages or later edits of them, and gets no resend", async (context) => {
  const [ann, ben, cleo, eve] = await users(context, "ann", "ben", "cleo", "eve");
  const threadId = await ann.group(ben, cleo);
  const { id } = await ann.send(threadId, "first");
  await ann.send(threadId, "second");
  await ann.add(threadId, eve);
  await ann.send(threadId, "welcome");
  await ann.messenger.thread(threadId).edit(id, "first, edited");
  assert.deepEqual(await leak(threadId, ann, ben, eve), ["welcome"]);
  assert.deepEqual(await requestResend(eve, ann, threadId), ["welcome"]);
  assert.deepEqual(await ben.sync(threadId), ["first, edited", "second", "welcome"]);
});

void test("a member cannot read the messages that were sent while they blocked the sender", async (context) => {
  const [ann, ben, eve] = await users(context, "ann", "ben", "eve");
  const threadId = await ann.group(ben, eve);
  await ann.send(threadId, "before");
  const path = { user_id: ann.userId };
  await eve.messenger.api.put("/v1/users/me/blocks/{user_id}", { path });
  await ann.send(threadId, "blocked");
  await eve.messenger.api.delete("/v1/users/me/blocks/{user_id}", { path });
  await ann.send(threadId, "after");
  assert.deepEqual(await leak(threadId, ann, ben, eve), ["before", "after"]);
});
