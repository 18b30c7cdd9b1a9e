/** Holding messages to verified contacts, and managing signed groups whose admins cannot sign. */
import assert from "node:assert/strict";
import { Api } from "messenger-sdk";
import { Groups, Retention } from "messenger-sdk/team";
import { tokenOf, users, type TestDevice } from "../support/devices.js";
import { problem } from "../support/node-proxy.js";
import { until } from "../support/place.js";
import { test } from "../support/test.js";

const YEAR = 365 * 86_400;

/** A client without keys, whose changes are not signed. */
function inNameOf({ userId, messenger }: TestDevice): Api {
  return new Api({ servers: messenger.api.servers, tokens: { token: () => Promise.resolve(tokenOf(userId, "node")) } });
}

void test("messages to a verified contact are held unless the program opts out, and other threads continue", async (context) => {
  const [ann, ben, cleo] = await users(context, "ann", "ben", "cleo");
  ann.holdForVerified = false;
  await ann.restart();
  const { id } = await ann.messenger.open(ben.userId);
  await ann.messenger.setVerified(ben.userId, (await ann.encryption.safetyNumber(ben.userId)).digits ?? assert.fail());
  const unlinked = await ben.another();
  const first = await ann.send(id, "not held");

  ann.holdForVerified = undefined;
  await ann.restart();
  const held: string[] = [];
  ann.messenger.on("held", ({ text }) => void held.push(text));
  const sending = ann.send(id, "held");
  await until("the message is held", () => held.length > 0);
  await assert.rejects(ann.messenger.thread(id).edit(first.id, "edited"), { code: "keys_changed" });
  await ann.send((await ann.messenger.open(cleo.userId)).id, "elsewhere");
  assert.deepEqual(await unlinked.sync(id), ["not held"]);

  const warnings = await ann.encryption.keyWarnings();
  assert.deepEqual(
    warnings.map(({ deviceId, holdsMessages }) => [deviceId, holdsMessages]),
    [[unlinked.deviceId, true]],
  );
  await ann.messenger.acceptKeys(
    ben.userId,
    warnings.map(({ id }) => id),
  );
  await sending;
  assert.deepEqual([await unlinked.sync(id), held], [["not held", "held"], ["held"]]);
});

void test("a connected admin signs an unsigned removal without using the group", async (context) => {
  const [ann, ben, eve] = await users(context, "ann", "ben", "eve");
  const id = await ann.group(ben, eve);
  await inNameOf(ann).delete("/v1/threads/{thread_id}/participants/{user_id}", { path: { thread_id: id, user_id: eve.userId } });
  let isSigned = false;
  ann.node.intercept = async ({ method, path }, forward) => {
    const response = await forward();
    isSigned ||= method === "POST" && path.endsWith("/membership-log");
    return response;
  };
  await ann.connect();
  await until("the removal is signed", () => isSigned);
  await inNameOf(ann).post("/v1/threads/{thread_id}/participants", { path: { thread_id: id }, body: { user_ids: [eve.userId] } });
  assert.deepEqual((await ben.messenger.membership(id)).unverified, [eve.userId]);
});

void test("an admin who started over continues the group with its settings, but signs no rule that was unsigned", async (context) => {
  const [lost, ben, dan, eve] = await users(context, "ann", "ben", "dan", "eve");
  const id = await lost.group(ben);
  await ben.send(id, "pins the first account key");
  const api = inNameOf(lost);
  await api.patch("/v1/threads/{thread_id}", { path: { thread_id: id }, body: { description: "Plans" } });
  await new Groups(api).setRules(id, { pin: "admins", add_members: "everyone" });
  await new Groups(api).ban(id, eve.userId);
  await new Retention(api).setForThread(id, YEAR);
  const ann = await lost.another();
  await assert.rejects(ann.messenger.continueGroup(id), { code: "not_linked" });
  await ann.messenger.api.delete("/v1/users/me/devices/{device_id}", { path: { device_id: lost.deviceId } });
  await ann.encryption.resetAccountKey();
  assert.equal((await ann.messenger.groupStatus(id))?.isStuck, true);

  const next = await (await ann.messenger.continueGroup(id)).get();
  assert.equal((await ann.messenger.continueGroup(id)).id, next.id);
  assert.deepEqual([next.description, next.rules?.pin, next.rules?.add_members], ["Plans", "admins", "admins"]);
  const { max_age_seconds, pending } = await new Retention(api).ofThread(next.id);
  assert.equal(pending?.max_age_seconds ?? max_age_seconds, YEAR);
  assert.equal((await ben.messenger.groupStatus(next.id))?.continues, null, "the admin's new key is not accepted yet");
  await ben.messenger.setVerified(ann.userId, (await ben.encryption.safetyNumber(ann.userId)).digits ?? assert.fail());
  assert.deepEqual(await ben.messenger.groupStatus(next.id), { isStuck: false, continues: id, absent: [] });
  await ann.add(next.id, dan);
  await ben.send(next.id, "welcome");
  assert.deepEqual(await dan.sync(next.id), ["welcome"]);
  await assert.rejects(ann.add(next.id, eve), { code: "banned" });
});

void test("members see a grant to a user who is not a participant, until it is revoked", async (context) => {
  const [ann, ben, eve] = await users(context, "ann", "ben", "eve");
  const id = await ann.group(ben);
  await ann.messenger.approveMembers(id, [eve.userId]);
  assert.deepEqual((await ben.messenger.groupStatus(id))?.absent, [eve.userId]);
  await ann.encryption.signMembership(id, "remove", [eve.userId]);
  assert.deepEqual((await ben.messenger.groupStatus(id))?.absent, []);
});

void test("a full log rejects an addition, and names the cause", async (context) => {
  const [ann, ben, dan] = await users(context, "ann", "ben", "dan");
  const id = await ann.group(ben);
  ann.node.intercept = ({ method, path }, forward) =>
    method === "POST" && path.endsWith("/membership-log") ? Promise.resolve(problem(409, "quota_exceeded")) : forward();
  await assert.rejects(ann.add(id, dan), { code: "quota_exceeded", message: /membership log is full/ });
  assert.equal((await ann.messenger.thread(id).get()).participants.length, 2);
});

void test("the only remaining member can continue a group", async (context) => {
  const [ann, ben, dan] = await users(context, "ann", "ben", "dan");
  const id = await ann.group(ben);
  await inNameOf(ann).delete("/v1/threads/{thread_id}/participants/{user_id}", { path: { thread_id: id, user_id: ann.userId } });
  const next = await ben.messenger.continueGroup(id);
  await ben.add(next.id, dan);
  assert.deepEqual((await dan.messenger.membership(next.id)).unverified, []);
});

void test("a member who blocks the admin cannot prevent the continuation", async (context) => {
  const [ann, ben, eve] = await users(context, "ann", "ben", "eve");
  const id = await ann.group(ben, eve);
  await eve.messenger.api.put("/v1/users/me/blocks/{user_id}", { path: { user_id: ann.userId } });
  const next = await ann.messenger.continueGroup(id);
  assert.equal((await ben.messenger.groupStatus(next.id))?.continues, id);
});

void test("a member who is removed from a continuation neither writes to the old group nor reads what was queued for it", async (context) => {
  const [ann, ben, eve, dan] = await users(context, "ann", "ben", "eve", "dan");
  const id = await ann.group(ben, eve, dan);
  for (const { userId } of [eve, dan]) await new Groups(ann.messenger.api).setRole(id, userId, "admin");
  const first = await ben.send(id, "before");
  const queued = await ben.encryption.queue(id, "queued");
  const next = (await ann.messenger.continueGroup(id)).id;
  assert.equal((await (await ann.messenger.continueGroup(id)).get()).rules?.post, "everyone");
  await ann.remove(next, eve);
  await inNameOf(ann).delete("/v1/threads/{thread_id}/participants/{user_id}", { path: { thread_id: next, user_id: dan.userId } });

  assert.equal((await ben.encryption.deliver(queued, []))?.threadId, next);
  assert.equal((await ann.send(id, "from the admin")).threadId, next);
  assert.deepEqual(await ann.sync(next), ["queued", "from the admin"]);
  await assert.rejects(ben.messenger.thread(id).edit(first.id, "edited"), { code: "forbidden" });
  await assert.rejects(eve.send(id, "still here"), { code: "not_a_member" });
  await assert.rejects(dan.send(id, "still here"), { code: "forbidden" });
  const unsigned = { path: { thread_id: id }, body: { client_seq: 1, ciphertext: "aGk=" } };
  await assert.rejects(inNameOf(dan).post("/v1/threads/{thread_id}/messages", unsigned), { code: "forbidden" });
  assert.deepEqual(await dan.sync(id), ["before"]);
});

void test("a running linked device adopts a verification and a new account key, without an alarm", async (context) => {
  const [ann, ben] = await users(context, "ann", "ben");
  const laptop = await ann.restored(await ann.backUp());
  let hasChecked = false;
  laptop.node.intercept = async ({ query }, forward) => {
    const response = await forward();
    hasChecked ||= query.get("prefix") === "known.";
    return response;
  };
  await laptop.connect();
  await until("the connection has read the shared entries", () => hasChecked);
  const number = (await ann.encryption.safetyNumber(ben.userId)).digits ?? assert.fail();
  await ann.messenger.setVerified(ben.userId, number);
  await ann.backUp();
  await until("the verification arrives", async () => (await laptop.encryption.verifiedNumber(ben.userId)) === number);

  const offline = await ann.restored(await ann.backUp());
  await ann.encryption.resetAccountKey();
  assert.deepEqual(await ann.encryption.unverifiedDevices(), []);
  assert.deepEqual(await offline.encryption.unverifiedDevices(), []);
  await until("the laptop has the new key", async () => {
    const numbers = await Promise.all([ann, laptop].map(({ encryption }) => encryption.safetyNumber(ben.userId)));
    return numbers[0]?.digits === numbers[1]?.digits;
  });
  assert.deepEqual(await laptop.encryption.unverifiedDevices(), []);
});

void test("a restore fails while a thread is unavailable, and can be resumed", async (context) => {
  const [ann, ben] = await users(context, "ann", "ben");
  const [key, direct, group] = [await ben.backUp(), await ann.direct(ben), await ann.group(ben)];
  for (const id of [direct, group]) await ann.send(id, "while away");
  const fresh = await ben.another();
  fresh.node.intercept = ({ path }, forward) =>
    path.startsWith(`/v1/threads/${direct}/messages`) ? Promise.resolve(problem(500, "internal")) : forward();
  await assert.rejects(fresh.encryption.restoreBackup(key), { code: "internal" });
  assert.deepEqual([await fresh.texts(direct), await fresh.texts(group)], [[], ["while away"]]);
  fresh.node.intercept = (_, forward) => forward();
  assert.equal(await fresh.encryption.resumeRestore(), 1);
});
