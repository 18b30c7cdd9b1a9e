/** A single server returns to an old copy of its directory and its file storage, so that only the devices can know. */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { cp, mkdtemp, rename, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { memoryStorage } from "messenger-sdk";
import { createChat, type Chat, type EncryptionModule } from "messenger-sdk/chat";
import { openEncryption } from "messenger-sdk/encryption";
import { startCluster } from "./support/cluster.js";
import { until } from "./support/place.js";
import { freePorts } from "./support/ports.js";
import { test } from "./support/test.js";

/** The texts of a timeline. Those of lost and unsent messages are followed by their state. */
function textsOf(chat: Chat, thread: string): string[] {
  const { messages } = chat.timeline(thread).peek();
  return messages.map(({ text, lost, outgoing }) => (lost ? `${text} (lost)` : outgoing ? `${text} (${outgoing})` : text));
}

async function shows(chat: Chat, thread: string, texts: string[]): Promise<void> {
  // The assertion reports the difference after a timeout.
  await until("the texts match", () => textsOf(chat, thread).join() === texts.join()).catch(() => undefined);
  assert.deepEqual(textsOf(chat, thread), texts);
}

void test("after a rollback, lost messages are marked, new ones arrive, and an encrypted group stays readable", async (context) => {
  const folder = await mkdtemp(join(tmpdir(), "messenger-rollback-"));
  const [data, copy] = [join(folder, "cluster"), join(folder, "copy")];
  const size = { nodes: 1, basePort: await freePorts(1) };
  let cluster = await startCluster(data, undefined, size);
  const chats: Chat[] = [];
  context.after(async () => {
    await Promise.all(chats.map((chat) => chat.close()));
    await cluster.stop();
    await rm(folder, { recursive: true, force: true });
  });
  const online = (chat: Chat): Promise<void> => until("the chat is online", () => chat.connection.peek() === "online");
  const open = async (user: string): Promise<Chat> => {
    const command = ["token", user, "--device", "pc", "--data", data];
    const token = (await promisify(execFile)(process.env["MESSENGER_BIN"] ?? "", command)).stdout.trim();
    const encryption = {
      openEncryption: (options) => openEncryption({ ...options, directory: join(folder, user) }),
    } satisfies EncryptionModule;
    const chat = createChat({
      server: cluster.servers,
      token: () => token,
      storage: memoryStorage(),
      encryption: () => Promise.resolve(encryption),
    });
    chats.push(chat);
    chat.open();
    await online(chat);
    await until("the keys are published", async () => {
      return (await chat.api.get("/v1/users/{user_id}/devices", { path: { user_id: user } })).devices.length > 0;
    });
    return chat;
  };
  const [ann, ben, cleo] = [await open("ann"), await open("ben"), await open("cleo")];
  const create = async (encryption: "e2e" | "server"): Promise<string> => {
    const { id } = await ann.api.post("/v1/threads", {
      body: { type: "GROUP", title: encryption, participants: ["ben", "cleo"], encryption },
    });
    for (const chat of chats) {
      await chat.call("syncThread", { thread: id });
      await chat.call("settings", { thread: id, change: { state: "accepted" } });
      context.after(chat.timeline(id).subscribe(() => undefined));
    }
    return id;
  };
  const threads = [await create("e2e"), await create("server")];
  const send = (chat: Chat, text: string): Promise<unknown> => Promise.all(threads.map((thread) => chat.send(thread, text)));
  const expect = async (readers: Chat[], texts: string[]): Promise<void> => {
    for (const chat of readers) for (const thread of threads) await shows(chat, thread, texts);
  };
  const restart = async (whileStopped: () => Promise<void>): Promise<void> => {
    await cluster.stop();
    await whileStopped();
    cluster = await startCluster(data, undefined, size);
  };

  await send(ben, "before");
  await expect(chats, ["before"]);
  await cleo.close();
  await restart(() => cp(data, copy, { recursive: true }));

  // This message distributes Ann's group key, which Cleo does not receive before the server loses it.
  for (const chat of [ann, ben]) chat.resume();
  await send(ann, "in between");
  await expect([ann, ben], ["before", "in between"]);
  await restart(async () => {
    await send(ann, "queued");
    await rm(data, { recursive: true });
    await rename(copy, data);
  });

  for (const chat of [ann, ben]) chat.resume();
  await expect([ann, ben], ["before", "in between (lost)", "queued"]);
  await send(ben, "after");
  await expect([ann, ben], ["before", "in between (lost)", "queued", "after"]);
  // Without the senders, Cleo cannot recover a message through a resend.
  await Promise.all([ann.close(), ben.close()]);
  cleo.open();
  await expect([cleo], ["before", "queued", "after"]);
});
