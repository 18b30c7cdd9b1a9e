/** Sessions and encrypted stores that earlier releases wrote. */
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { fileURLToPath } from "node:url";
import { Messenger, type MessengerOptions, type Storage } from "messenger-sdk";
import { openEncryption } from "messenger-sdk/encryption";
import { fileStorage } from "messenger-sdk/node";
import { until, type Addresses } from "./support/place.js";
import { test } from "./support/test.js";

const { folder } = JSON.parse(process.env["SDK_TEST"] ?? "") as Addresses;
/** The sample's cluster metadata fixes its ports. */
const PORT = "17861";
const HISTORY = ["Grüße aus 東京 👋", "a file", "sent while Jon was away"];

for (const release of ["b0a0832", "cb330720", "10548a96"]) {
  const name = `a device of ${release} reads its history, its file and the message that was waiting`;
  void test(name, { timeout: 180_000 }, async (context) => {
    const jon = await resume(await startCluster(release, context), "jon");
    await checkHistory(jon);
    await jon.close();
  });
}

// From a5212f19, a backup has a dedicated device, which also received the message that waits for Jon.
const BACKED_UP = { "559b8c6c": HISTORY.slice(0, 2), a5212f19: HISTORY };

for (const [release, backedUp] of Object.entries(BACKED_UP)) {
  void test(`devices of ${release} keep their history, their signed group and their backup`, async (context) => {
    const root = await startCluster(release, context);
    const { group, recoveryKey } = JSON.parse(await readFile(join(root, "devices/signed.json"), "utf8")) as { group: string; recoveryKey: string };

    // The restore comes first, so that the backup contains only what the release wrote.
    const laptop = await Messenger.signIn(optionsOf(root, "laptop"), { username: "jon", password: "correct horse battery" });
    assert.equal(await laptop.encryption?.restoreBackup(recoveryKey), backedUp.length + 1, "the direct messages and the group's message");
    assert.equal(await laptop.encryption?.hasAccountKey(), true);

    const [ida, jon] = [await resume(root, "ida"), await resume(root, "jon")];
    const direct = await checkHistory(jon);
    assert.deepEqual(await textsOf(laptop, direct), backedUp);
    assert.equal(await jon.encryption?.recoveryKey(), recoveryKey);

    // The old devices have stored the membership log. The new one verifies it from its first entry.
    for (const device of [ida, jon, laptop]) {
      assert.deepEqual(await device.membership(group), { signed: true, unverified: [], unverifiedAdmins: [], outdated: [], signers: [ida.userId] });
      assert.deepEqual(await textsOf(device, group), ["in a signed group"]);
    }
    await ida.thread(group).send("after the upgrade");
    await until("the group's new message arrives", async () => (await textsOf(jon, group)).includes("after the upgrade"));
    for (const device of [ida, jon, laptop]) await device.close();
  });
}

/** Starts a copy of a release's cluster, and returns its directory. */
async function startCluster(release: string, context: TestContext): Promise<string> {
  const root = join(folder, `released-${release}`);
  await mkdir(root);
  const archive = fileURLToPath(new URL(`../../../tests/released/${release}/sdk.tar.gz`, import.meta.url));
  execFileSync("tar", ["-xzf", archive, "-C", root]);
  for (const node of ["node-1", "node-2", "node-3"]) {
    const path = join(root, "data", node, "node.toml");
    await writeFile(path, (await readFile(path, "utf8")).replaceAll("@DIR@", root));
  }
  const args = ["dev", "--nodes", "3", "--shards", "4", "--base-port", PORT, "--data", join(root, "data")];
  const cluster = spawn(process.env["MESSENGER_BIN"] ?? "", args, { stdio: ["ignore", "pipe", "inherit"] });
  const exited = once(cluster, "exit");
  context.after(async () => {
    cluster.kill();
    await exited;
  });
  let printed = "";
  cluster.stdout.setEncoding("utf8").on("data", (text: string) => (printed += text));
  await until("the cluster is ready", () => printed.includes("nodes are ready"), 120_000);
  return root;
}

function optionsOf(root: string, device: string): MessengerOptions & { storage: Storage } {
  return {
    servers: `http://127.0.0.1:${PORT}`,
    storage: fileStorage(join(root, `devices/${device}.json`)),
    encryption: (options) => openEncryption({ ...options, directory: join(root, "devices", device) }),
  };
}

async function resume(root: string, name: string): Promise<Messenger> {
  const device = await Messenger.resume(optionsOf(root, name));
  assert.ok(device, "the session is resumed");
  return device;
}

async function textsOf(device: Messenger, threadId: string): Promise<string[]> {
  return (await device.thread(threadId).history(10)).map(({ text }) => text);
}

/** Connects Jon's device, checks his direct conversation, and returns its id. */
async function checkHistory(jon: Messenger): Promise<string> {
  const received: { threadId: string; text: string }[] = [];
  jon.on("message", (message) => void received.push(message));
  jon.connect();
  await until("the waiting message arrives", () => received.length > 0);
  assert.deepEqual(received.map(({ text }) => text), ["sent while Jon was away"]);

  const threadId = received[0]?.threadId ?? "";
  const history = await jon.thread(threadId).history(10);
  assert.deepEqual(history.map(({ text }) => text), HISTORY);
  const file = history[1]?.files?.[0];
  assert.ok(file);
  assert.equal(await (await jon.files.download(file)).text(), "x".repeat(70_000));
  return threadId;
}
