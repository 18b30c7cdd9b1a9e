/** Sessions and encrypted stores that release 0.2.0 wrote. */
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { Messenger } from "messenger-sdk";
import { openEncryption } from "messenger-sdk/encryption";
import { fileStorage } from "messenger-sdk/node";
import { until, type Addresses } from "./place.js";

const { folder } = JSON.parse(process.env["SDK_TEST"] ?? "") as Addresses;
const ARCHIVE = fileURLToPath(new URL("../../../tests/released/b0a0832/sdk.tar.gz", import.meta.url));
/** The sample's cluster metadata fixes its ports. */
const PORT = "17861";

void test("a device of 0.2.0 reads its history, its file and the message that was waiting", { timeout: 180_000 }, async (context) => {
  const root = join(folder, "released");
  await mkdir(root);
  execFileSync("tar", ["-xzf", ARCHIVE, "-C", root]);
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

  const jon = await Messenger.resume({
    servers: `http://127.0.0.1:${PORT}`,
    storage: fileStorage(join(root, "devices/jon.json")),
    encryption: (options) => openEncryption({ ...options, directory: join(root, "devices/jon") }),
  });
  assert.ok(jon, "the session is resumed");
  const received: { threadId: string; text: string }[] = [];
  jon.on("message", (message) => void received.push(message));
  jon.connect();
  await until("the waiting message arrives", () => received.length > 0);
  assert.deepEqual(received.map(({ text }) => text), ["sent while Jon was away"]);

  const history = await jon.thread(received[0]?.threadId ?? "").history(10);
  assert.deepEqual(history.map(({ text }) => text), ["Grüße aus 東京 👋", "a file", "sent while Jon was away"]);
  const file = history[1]?.files?.[0];
  assert.ok(file);
  assert.equal(await (await jon.files.download(file)).text(), "x".repeat(70_000));
  await jon.close();
});
