// Runs the nodes of the unmodified docker-compose.yml. image.sh prepares the image and Podman.

import assert from "node:assert/strict";
import { randomBytes, randomUUID } from "node:crypto";
import { readFile } from "node:fs/promises";
import { start } from "../../web/tests/support/cleanup.mjs";
import { WAIT_MS } from "../../web/tests/support/limits.mjs";
import { eventually, run, test, WORK } from "./support.mjs";

const ARCHIVE = `${WORK}/image.tar`;
const SOCKET = `unix://${WORK}/podman.sock`;
const NODES = [1, 2, 3];

const podman = (...args) => run("podman", ...args);
const compose = (...args) =>
  run("docker-compose", "--host", SOCKET, "--progress", "quiet", "--project-name", "test", "--file", "docker-compose.yml", ...args);
const container = (node) => `test-node-${node}-1`;
const inspect = async (name) => JSON.parse(await podman("inspect", name))[0];

/** Podman schedules health checks only under systemd, so the test triggers them. */
const healthy = (node) => eventually(() => podman("healthcheck", "run", container(node)));

async function up() {
  await compose("up", "--detach", "--no-build", ...NODES.map((node) => `node-${node}`));
  for (const node of NODES) await healthy(node);
}

/** Sends a request to a node's published port, and retries it while the cluster is unavailable. */
async function request(node, user, path, body) {
  const isFile = Buffer.isBuffer(body);
  const headers = { "Content-Type": isFile ? "application/octet-stream" : "application/json", "Idempotency-Key": randomUUID() };
  if (user) headers.Authorization = `Bearer ${user.access_token}`;
  const options = { method: body ? "POST" : "GET", headers, body: isFile ? body : JSON.stringify(body) };
  const response = await eventually(async () => {
    const attempt = await fetch(`http://127.0.0.1:740${node}${path}`, { ...options, signal: AbortSignal.timeout(WAIT_MS) });
    if (attempt.status >= 503) assert.fail(`${path}: ${await attempt.text()}`);
    return attempt;
  });
  if (!response.ok) assert.fail(`${path}: ${await response.text()}`);
  return response.headers.get("Content-Type").includes("json") ? response.json() : Buffer.from(await response.arrayBuffer());
}

/** Registers two users. One sends messages with files, and the other verifies that a node returns all of them. */
async function startConversation() {
  const register = (node, username) => request(node, null, "/v1/auth/register", { username, password: "correct horse battery" });
  const [ann, ben] = [await register(1, "ann"), await register(2, "ben")];
  const thread = await request(1, ann, "/v1/threads", { type: "1_TO_1", participants: [ben.user.user_id] });
  const path = `/v1/threads/${thread.id}/messages`;
  const sent = [];
  return {
    async send(node) {
      const [file, ciphertext] = [Buffer.from(randomBytes(500_000).toString("hex")), randomBytes(30).toString("base64")];
      const asset = await request(node, ann, "/v1/assets", file);
      await request(node, ann, path, { client_seq: sent.length + 1, ciphertext, attachment_id: asset.id });
      sent.push({ file, ciphertext, url: asset.url });
    },
    async verify(node) {
      const contents = (messages) => messages.map((message) => message.ciphertext).sort();
      assert.deepEqual(contents((await request(node, ben, path)).messages), contents(sent));
      for (const { file, url } of sent) assert.ok(file.equals(await request(node, ben, url)), `${url} differs on node ${node}`);
    },
  };
}

test("the archive contains a versioned image with a health check", async () => {
  const [, name, version] = /Loaded image.*: (\S*messenger:(\S+))/.exec(await podman("load", "--input", ARCHIVE));
  await podman("tag", name, "messenger", "messenger:compose");
  assert.equal((await podman("run", "--rm", "--network", "none", name, "--version")).split(" ")[1], version);
  const read = async (file) => JSON.parse(await run("tar", "--extract", "--to-stdout", "--file", ARCHIVE, file));
  const { config } = await read((await read("manifest.json"))[0].Config);
  assert.equal(config.Labels["org.opencontainers.image.version"], version);
  assert.match(config.Labels["org.opencontainers.image.revision"], /^[0-9a-f]*$/);
  assert.deepEqual(config.Healthcheck.Test, ["CMD", "messenger", "health", "--live"]);
});

test("the Compose cluster keeps messages and files when containers are killed or replaced", async (context) => {
  const service = start("podman", ["system", "service", "--time", "0", SOCKET], { stdio: "ignore" });
  context.after(() => podman("rm", "--all", "--force", "--time", "0").finally(() => service.stop()));
  await eventually(() => podman("--url", SOCKET, "version"));
  try {
    await up();
    const exec = (...args) => compose("exec", "-T", "node-1", ...args);
    assert.match(await exec("cat", "/proc/1/status"), /Uid:\t10001\t.*CapBnd:\t0+\n.*NoNewPrivs:\t1/s);
    assert.match(await exec("cat", "/proc/1/mounts"), /^\S+ \/ \S+ ro,/m);
    assert.match(await exec("messenger", "cluster", "status"), /zone-3/);
    await request(2, { access_token: await exec("messenger", "token", "alice") }, "/v1/threads");
    // Prometheus runs as this user.
    const asPrometheus = (secret) => podman("exec", "--user", "65534:10001", container(1), "cat", `/etc/messenger/secrets/${secret}`);
    const headers = { Authorization: `Bearer ${await asPrometheus("prometheus")}` };
    assert.match(await (await fetch("http://127.0.0.1:7601/metrics", { headers })).text(), /^messenger_/m);
    await assert.rejects(asPrometheus("operator"), /Permission denied/);

    const conversation = await startConversation();
    await conversation.send(1);
    await conversation.verify(3);

    await compose("kill", "node-1");
    assert.equal(await podman("wait", container(1)), "137");
    await conversation.send(2);
    await conversation.verify(3);
    await up();
    await conversation.verify(1);

    // Unlike `compose kill`, a crash triggers the restart policy.
    process.kill((await inspect(container(2))).State.Pid, "SIGKILL");
    await conversation.send(1);
    await eventually(async () => assert.equal((await inspect(container(2))).RestartCount, 1));
    await healthy(2);
    await conversation.verify(2);

    await compose("stop");
    for (const node of NODES) assert.equal(await podman("wait", container(node)), "0", `exit status of node ${node}`);
    await compose("down");
    await up();
    await conversation.send(3);
    await conversation.verify(1);
  } catch (error) {
    console.error(await compose("logs", "--tail", "15").catch(String));
    throw error;
  }
});

test("the commands in containers.md start a healthy node with TLS", async (context) => {
  const manual = await readFile("docs/operating/containers.md", "utf8");
  const section = manual.split("\n## ").find((text) => text.startsWith("Run a node"));
  const commands = section
    .match(/^ {4}.*/gm)
    .join("\n")
    .replaceAll("docker ", "podman ")
    .replaceAll("example.org", "example.test");
  context.after(() => podman("rm", "--all", "--force", "--time", "0"));
  await run("env", "--chdir", WORK, "bash", "-ec", commands);
  await eventually(() => podman("exec", "messenger", "messenger", "health"));
});
