/** Streamed replies, cards and interactions through the event-based client. */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { EventEmitter, once } from "node:events";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { promisify } from "node:util";
import { Messenger, type Card, type Conversation, type Form, type KeptMessage } from "messenger-sdk";
import { readableUsers, unique, type TestDevice } from "./support/devices.js";
import { NodeProxy } from "./support/node-proxy.js";
import { until, type Addresses } from "./support/place.js";
import { test } from "./support/test.js";

const { folder, servers } = JSON.parse(process.env["SDK_TEST"] ?? "") as Addresses;

const CARD: Card = {
  blocks: [
    { type: "section", text: "Deploy?" },
    { type: "actions", id: "choice", elements: [{ type: "button", id: "deploy", label: "Deploy", value: "web" }] },
  ],
};
const FORM: Form = { title: "Deploy", blocks: [{ type: "input", id: "reason", label: "Reason", element: { type: "text" } }] };

interface Scene {
  readonly bot: Messenger;
  /** The first of the bot's two servers. */
  readonly proxy: NodeProxy;
  readonly thread: Conversation;
  readonly ann: TestDevice;
  /** Waits for the latest frame of a type that has no event. */
  readonly frame: (t: string) => Promise<Record<string, unknown>>;
}

/** A connected bot with an API key, in a readable thread with a user. */
async function scene(context: TestContext): Promise<Scene> {
  const [ann] = await readableUsers(context, "ann");
  const admin = `http://127.0.0.1:${String(Number(new URL(servers[0] ?? "").port) + 200)}`;
  const command = ["key", "create", "--id", unique("bot"), "--scopes", "chat.read,chat.write"];
  const { stdout } = await promisify(execFile)(process.env["MESSENGER_BIN"] ?? "", [
    ...command,
    "--data",
    join(folder, "cluster"),
    "--admin",
    admin,
  ]);
  const proxy = new NodeProxy(servers[1] ?? "");
  const bot = await Messenger.withTokens({ servers: [await proxy.listen(), servers[2] ?? ""] }, () => stdout.trim());
  context.after(async () => {
    await bot.close();
    proxy.close();
  });
  const frames: Record<string, unknown>[] = [];
  ann.messenger.on("frame", (frame) => frames.push(frame));
  const { id } = await ann.messenger.createGroup("Team", [bot.userId], { encryption: "server" });
  const caughtUp = new Promise((resolve) => bot.on("caughtUp", resolve));
  bot.connect();
  await Promise.all([caughtUp, ann.connect()]);
  const frame = async (t: string): Promise<Record<string, unknown>> => {
    await until(`a ${t} frame has arrived`, () => frames.some((each) => each["t"] === t));
    return frames.findLast((each) => each["t"] === t) ?? {};
  };
  return { bot, proxy, thread: bot.thread(id), ann, frame };
}

const latest = ({ events }: TestDevice, id: string): KeptMessage | undefined => events.findLast((message) => message.id === id);

void test("a stream continues on another node, and a reader can stop one", async (context) => {
  const { bot, proxy, thread, ann } = await scene(context);
  const newest = async (): Promise<string> => (await ann.messenger.thread(thread.id).history(1))[0]?.id ?? "";
  const arrived = async (text: string): Promise<void> => {
    const path = { thread_id: thread.id, message_id: await newest() };
    const read = () => ann.messenger.api.get("/v1/threads/{thread_id}/messages/{message_id}/stream", { path });
    await until(`the text is "${text}"`, async () => (await read()).content === text);
  };
  async function* answer(): AsyncGenerator<string> {
    yield "café ";
    await arrived("café ");
    proxy.close();
    yield "au ";
    await arrived("café au ");
    yield "lait";
  }
  const finished = await thread.stream(answer(), { card: CARD, metadata: { model: "small" } });
  assert.deepEqual([finished.text, finished.stream?.state, finished.senderDeviceId], ["café au lait", "finished", bot.deviceId]);
  await until("the reader has the end", () => latest(ann, finished.id)?.stream?.state === "finished");
  const { text, editedAt, card, metadata } = latest(ann, finished.id) ?? assert.fail();
  assert.deepEqual([text, editedAt, card, metadata], ["café au lait", undefined, CARD, { model: "small" }]);

  const stopped = await thread.stream(async function* (signal) {
    const aborted = once(signal, "abort");
    yield "endless";
    await arrived("endless");
    await ann.messenger.thread(thread.id).stopStream(await newest());
    await aborted;
  });
  assert.deepEqual([stopped.text, stopped.stream?.state], ["endless", "stopped"]);
});

void test("a bot handles a click and a form while a message handler is busy", async (context) => {
  const { bot, thread, ann, frame } = await scene(context);
  const gate = new EventEmitter();
  context.after(() => gate.emit("open"));
  const sent = await thread.send("", { card: CARD });
  assert.deepEqual([sent.text.includes("Deploy?"), sent.card], [true, CARD]);
  bot.on("message", ({ text }) => text === "wait" && once(gate, "open"));
  await ann.messenger.thread(thread.id).send("wait");
  await until("the handler is busy", () => gate.listenerCount("open") > 0);

  bot.on("interaction", async (interaction) => {
    const [reason = ""] = interaction.inputs["reason"] ?? [];
    if (interaction.type === "click") await interaction.openForm(FORM, { callbackId: "why", metadata: interaction.values.join() });
    else if (reason === "?") await interaction.showErrors({ reason: "Be specific." });
    else await interaction.replyPrivately([interaction.userId, interaction.callbackId, interaction.metadata, reason].join());
  });
  const { api } = ann.messenger;
  const path = { thread_id: thread.id, message_id: sent.id };
  const body = { block_id: "choice", element_id: "deploy" };
  assert.equal((await api.post("/v1/threads/{thread_id}/messages/{message_id}/interactions", { path, body })).result, "accepted");
  const state = String((await frame("form"))["state"]);
  const submit = (reason: string) => api.post("/v1/interactions", { body: { state, type: "submit", inputs: { reason: [reason] } } });
  assert.deepEqual((await submit("?")).errors, { reason: "Be specific." });
  assert.equal((await submit("a fix")).result, "accepted");
  assert.equal((await frame("private_message"))["content"], `${ann.userId},why,web,a fix`);
  gate.emit("open");

  const done: Card = { blocks: [{ type: "header", text: "Deployed" }] };
  await thread.edit(sent.id, sent.text, { card: done });
  await until("the card has changed", () => latest(ann, sent.id)?.card?.blocks[0]?.type === "header");
  await thread.sendPrivate(ann.userId, "Only for you");
  await until("the private message has arrived", async () => (await frame("private_message"))["content"] === "Only for you");
});

void test("no card, stream or private message is sent to an encrypted thread", async (context) => {
  const [ann, ben] = await readableUsers(context, "ann", "ben");
  const thread = await ann.messenger.createGroup("Friends", [ben.userId]);
  const refused = { code: "encryption_mismatch" };
  await assert.rejects(thread.send("secret", { card: CARD }), refused);
  await assert.rejects(thread.edit("01JAAAAAAAAAAAAAAAAAAAAAAA", "secret", { card: CARD }), refused);
  await assert.rejects(thread.sendPrivate(ben.userId, "secret"), refused);
  await assert.rejects(
    thread.stream(() => assert.fail()),
    refused,
  );
  assert.ok(!JSON.stringify(ann.node.requests).includes("secret"));
});
