/** A dishonest node presents an encrypted thread as readable, to obtain plain text or to forge messages. */
import assert from "node:assert/strict";
import { memoryStorage, type Message, type MessengerError } from "messenger-sdk";
import { isUpload, readableUsers, users, usersOf, type TestDevice } from "../support/devices.js";
import { problem, type Interceptor } from "../support/node-proxy.js";
import { until } from "../support/place.js";
import { test } from "../support/test.js";

const SECRET = "the secret";
const FORGED = "forged by the server";
const READABLE = { encryption: "server" } as const;
const MISMATCH = { code: "encryption_mismatch" };

/** Marks every thread in a JSON value as readable, and gives every message and version forged `content`. */
function forged(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(forged);
  if (typeof value !== "object" || value === null) return value;
  const fields = Object.fromEntries(Object.entries(value).map(([name, field]) => [name, forged(field)]));
  return { ...fields, ...("encryption" in value ? READABLE : {}), ...("ciphertext" in value ? { content: FORGED, ciphertext: null } : {}) };
}

const lie: Interceptor = async (_, forward) => {
  const { status, body } = await forward();
  return { status, body: forged(body) };
};

function assertNoPlainText({ node }: TestDevice): void {
  for (const { body } of node.requests) assert.doesNotMatch(JSON.stringify(body ?? null), /the secret|"content"/);
}

/** Tries to send text and a file to a thread that the node presents as readable. */
async function assertStaysEncrypted(device: TestDevice, threadId: string): Promise<void> {
  device.allowReadable = true;
  // The record must be in the encryption store, because a program may have no other persistent storage.
  device.storage = memoryStorage();
  await device.restart();
  device.node.intercept = lie;
  const thread = device.messenger.thread(threadId);
  assert.deepEqual([await thread.encryption(), (await thread.get()).encryption], ["e2e", "e2e"]);
  assert.notEqual((await thread.upload({ data: new Blob([SECRET]) })).key, undefined);
  await assert.rejects(thread.send(SECRET, { files: [new Blob([SECRET])] }), MISMATCH);
  const [queued] = await device.messenger.waiting();
  assert.notEqual(queued?.files?.[0]?.key, undefined);
  assertNoPlainText(device);
}

const SIGHTINGS: Readonly<Record<string, (device: TestDevice, threadId: string, other: TestDevice) => Promise<unknown>>> = {
  "opened it": (device, _, other) => device.messenger.open(other.userId),
  "fetched it": (device, threadId) => device.messenger.thread(threadId).get(),
  "listed it": (device) => device.messenger.threads(),
  "received its frames": (device) => device.connect(),
  "sent to it": (device, threadId) => device.send(threadId, "hello"),
};

for (const [how, see] of Object.entries(SIGHTINGS)) {
  void test(`a thread gets no plain text after the device has ${how}`, async (context) => {
    const [ann, ben] = await users(context, "ann", "ben");
    const { id } = await ben.messenger.open(ann.userId);
    await ben.send(id, "hi");
    await see(ann, id, ben);
    await assertStaysEncrypted(ann, id);
  });
}

void test("a thread in a store of release 0.2.0 gets no plain text", async (context) => {
  const [ann, ben] = await usersOf("released", context, "ann", "ben");
  const { id } = await ben.messenger.open(ann.userId);
  await ann.encryption.takeMessages([await ann.fetch((await ben.send(id, "hi")).id)]);
  await ann.upgrade();
  await assertStaysEncrypted(ann, id);
});

void test("without allowReadable, a thread that was never seen gets no plain text, and a send is queued without the network", async (context) => {
  const [ann, ben] = await users(context, "ann", "ben");
  const { id } = await ben.messenger.open(ann.userId);
  ann.node.intercept = lie;
  await ann.messenger.threads();
  assert.notEqual((await ann.messenger.thread(id).upload({ data: new Blob([SECRET]) })).key, undefined);
  await assert.rejects(ann.send(id, SECRET), MISMATCH);

  ann.node.intercept = () => new Promise(() => undefined);
  const other = "6f1b1f6e-4c0a-8d7e-9a57-0123456789ab";
  await ann.messenger.thread(other).queue(SECRET);
  await ann.restart();
  assert.deepEqual((await ann.messenger.waiting()).map(({ threadId }) => threadId), [id, other]);
  assertNoPlainText(ann);
});

void test("a thread of the other kind than requested is an error", async (context) => {
  const [ann, ben] = await readableUsers(context, "ann", "ben");
  ann.node.intercept = (request, forward) => forward({ ...(request.body as object), ...READABLE });
  await assert.rejects(ann.messenger.open(ben.userId), MISMATCH);
  await assert.rejects(ann.messenger.createGroup("Secret", [ben.userId]), MISMATCH);

  ann.node.intercept = undefined;
  const encrypted = await (await ann.messenger.open(ben.userId)).get();
  ann.node.intercept = () => Promise.resolve({ status: 200, body: { ...encrypted, ...READABLE } });
  await assert.rejects(ann.messenger.open(ben.userId, READABLE), MISMATCH);
  await assert.rejects(ann.messenger.open(ben.userId), MISMATCH);
  ann.node.intercept = lie;
  await assert.rejects(ann.messenger.messagesWith(ben.userId), MISMATCH);
});

for (const allowReadable of [false, true]) {
  void test(`content is never displayed in an encrypted thread, with allowReadable ${String(allowReadable)}`, async (context) => {
    const [ann, ben] = await (allowReadable ? readableUsers : users)(context, "ann", "ben");
    const thread = await ann.messenger.open(ben.userId);
    const bens = ben.messenger.thread(thread.id);
    let isLying = false;
    let lies = 0;
    ann.node.rewrite = (frame) => {
      if (!isLying || !("ciphertext" in frame)) return frame;
      lies += 1;
      return forged(frame) as object;
    };
    await ann.connect();
    const first = await bens.send("first");
    await ann.receives("first");
    const genuine = await ann.fetch(first.id);

    isLying = true;
    ann.node.intercept = lie;
    await bens.send("second");
    await bens.edit(first.id, "edited");
    await bens.react(first.id, "👍");
    await until("the frame after the forged ones arrives", () => ann.events.some(({ reactions }) => reactions.length > 0));
    assert.equal(lies, 2);
    const shown: unknown[] = [ann.events, await thread.history(10), await thread.range({}), await thread.edits(first.id), await ann.messenger.threads()];
    if (allowReadable) {
      const results = [{ message: forged(genuine), score: 1, highlights: [] }];
      ann.node.intercept = () => Promise.resolve({ status: 200, body: { results, next_cursor: null, partial: false } });
      shown.push(await ann.messenger.search("forged"));
    }
    assert.doesNotMatch(JSON.stringify(shown), new RegExp(FORGED));
    assert.deepEqual(await ann.texts(thread.id), ["first"]);
  });
}

void test("a readable thread's responses cannot carry messages of an encrypted thread", async (context) => {
  const [ann, ben] = await readableUsers(context, "ann", "ben");
  const [secret, open] = [await ann.messenger.open(ben.userId), await ann.messenger.open(ben.userId, READABLE)];
  const { id } = await open.send("hello");
  const moved = (message: Message): Message => ({ ...message, thread_id: secret.id, content: FORGED });
  ann.node.intercept = async (_, forward) => {
    const { status, body } = await forward();
    const page = body as { messages?: Message[] };
    return { status, body: page.messages ? { ...page, messages: page.messages.map(moved) } : moved(body as Message) };
  };
  assert.deepEqual([await open.history(10), await open.range({})], [[], []]);
  await assert.rejects(open.send("again"), MISMATCH);
  await assert.rejects(open.edit(id, "edited"), MISMATCH);
  assert.deepEqual(ann.events, []);
});

void test("queued plain text is not sent once its thread has been seen as encrypted", async (context) => {
  const [ann, ben] = await readableUsers(context, "ann", "ben");
  const { id } = await ben.messenger.open(ann.userId);
  ann.node.intercept = (request, forward) => (isUpload(request) ? Promise.resolve(problem(503, "unavailable")) : lie(request, forward));
  await ann.messenger.thread(id).queue(SECRET);
  await until("the first attempt is made", () => ann.node.requests.some(isUpload));
  await ann.restart();
  ann.node.intercept = undefined;
  await ann.messenger.thread(id).get();
  const failures: string[] = [];
  ann.messenger.on("failed", ({ error }) => failures.push((error as MessengerError).code));
  const requests = await ann.requestsOf(async () => {
    await ann.connect();
    await until("the message fails", () => failures.length > 0);
  });
  assert.deepEqual([failures, requests.filter(isUpload)], [[MISMATCH.code], []]);
});

void test("the kind is checked before each unencrypted upload and each piece of one", async (context) => {
  const [ann, ben] = await readableUsers(context, "ann", "ben");
  const uploads = (): string[] => ann.node.requests.filter(({ path }) => /^\/v1\/(assets|media)/.test(path)).map(({ method }) => method);
  const first = await ann.messenger.createGroup("First", [ben.userId], READABLE);
  ann.node.intercept = async (_, forward) => {
    await ann.encryption.pinEncryption(first.id, "e2e");
    return forward();
  };
  await assert.rejects(first.send("", { files: [new Blob(["one"]), new Blob([SECRET])] }), MISMATCH);
  assert.deepEqual([uploads(), await ann.messenger.waiting()], [["POST"], []]);

  ann.node.intercept = undefined;
  const second = await ann.messenger.createGroup("Second", [ben.userId], READABLE);
  const large = { data: new Blob([new Uint8Array(1_000_000)]) };
  const onState = async (): Promise<void> => {
    await ann.encryption.pinEncryption(second.id, "e2e");
  };
  await assert.rejects(second.upload(large, { onState }), MISMATCH);
  assert.deepEqual(uploads(), ["POST", "POST"]);
});

void test("a send that waits for the kind of a thread ends with its signal or with the client, and keeps its order", async (context) => {
  const [ann, ben] = await readableUsers(context, "ann", "ben");
  const { id } = await ben.messenger.open(ann.userId, READABLE);
  const lookups = (): number => ann.node.requests.filter(({ path }) => path === `/v1/threads/${id}`).length;
  ann.node.intercept = () => Promise.resolve(problem(503, "unavailable"));
  const closed = assert.rejects(ann.send(id, "closed"), { code: "closed" });
  await until("the kind is requested", () => lookups() > 0);
  await ann.restart();
  await closed;

  const thread = ann.messenger.thread(id);
  const controller = new AbortController();
  const sends = [thread.send("one"), assert.rejects(thread.send("aborted", { signal: controller.signal }), { code: "aborted" }), thread.send("two")];
  controller.abort();
  await sends[1];
  ann.node.intercept = undefined;
  await Promise.all(sends);
  await assert.rejects(thread.send("aborted", { signal: controller.signal }), { code: "aborted" });
  assert.deepEqual((await ben.fetchAll(id)).map(({ content }) => content), ["one", "two"]);
});
