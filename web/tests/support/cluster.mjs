// Runs a local cluster for a test file. MESSENGER_BIN names the server's binary.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import net from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { killGroup, start } from "./cleanup.mjs";
import { START_MS, WAIT_MS } from "./limits.mjs";
import { FOLDER } from "./store.mjs";

const run = promisify(execFile);

const isFree = (port) =>
  new Promise((resolve) => {
    const server = net.createServer().once("error", () => resolve(false));
    server.listen(port, "127.0.0.1", () => server.close(() => resolve(true)));
  });

/** Returns the base port for `nodes` nodes, each of which has a client, a peer and an admin port. */
export async function freePorts(nodes = 3) {
  for (;;) {
    const base = 20_000 + Math.floor(Math.random() * 10_000);
    const ports = [0, 100, 200].flatMap((offset) => Array.from({ length: nodes }, (_, node) => base + offset + node));
    if ((await Promise.all(ports.map(isFree))).every(Boolean)) return base;
  }
}

/** Runs a cluster until all of its nodes are ready. */
async function runCluster(nodes, base, data, store, options = []) {
  const binary = process.env.MESSENGER_BIN;
  assert.ok(binary, "MESSENGER_BIN has to name the server's binary");
  // Idle shards use processor time that the browsers need. Two per node still give every node leaders.
  const args = ["dev", "--nodes", String(nodes), "--shards", String(2 * nodes), "--base-port", String(base), "--data", data, ...store.args];
  const { child, adopt, stop } = start(binary, [...args, ...options], {
    env: { ...process.env, ...store.env },
    stdio: ["ignore", "pipe", "pipe"],
  });
  let said = "";
  await new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error(`the cluster did not start:\n${said}`)), START_MS).unref();
    const hear = (chunk) => {
      said += chunk;
      if (!/nodes are ready/.test(said) || !new RegExp(`node ${nodes} .*process \\d+ `).test(said)) return;
      clearTimeout(timer);
      resolve();
    };
    child.stdout.on("data", hear);
    child.stderr.on("data", hear);
    child.once("error", reject);
    child.once("exit", (code) => reject(new Error(`the cluster ended with ${code}:\n${said}`)));
  }).catch(async (error) => {
    await stop("SIGINT");
    throw error;
  });
  const processOf = (node) => Number(new RegExp(`node ${node}\\b.*process (\\d+)`).exec(said)?.[1]);
  for (let node = 1; node <= nodes; node++) adopt(processOf(node));
  return {
    /** Waits until the output matches the pattern, and returns the match. */
    async heard(pattern) {
      for (const until = Date.now() + WAIT_MS; Date.now() < until; await new Promise((resolve) => setTimeout(resolve, 50))) {
        const found = pattern.exec(said);
        if (found !== null) return found;
      }
      throw new Error(`${pattern} is not in:\n${said}`);
    },
    processOf,
    stop,
  };
}

/**
 * Starts a cluster in a temporary directory, which is deleted when this process ends.
 * @param {{ nodes?: number, store?: typeof FOLDER }} options `store` keeps the files.
 */
export async function startCluster({ nodes = 1, store = FOLDER } = {}) {
  const data = await mkdtemp(join(tmpdir(), "cluster-"));
  let base = await freePorts();
  let running = await runCluster(nodes, base, data, store);
  const ports = Array.from({ length: nodes }, (_, index) => base + index);
  return {
    data,
    ports,
    objects: () => store.objects(),
    /** What a command of the program prints. */
    async tell(...words) {
      const { stdout } = await run(process.env.MESSENGER_BIN, [...words, "--data", data, "--admin", `http://127.0.0.1:${base + 200}`]);
      return stdout.trim();
    },
    /** Signs a token for a device of any user id. */
    token: async (user, device) =>
      (await run(process.env.MESSENGER_BIN, ["token", user, "--device", device, "--data", data])).stdout.trim(),
    heard: (pattern) => running.heard(pattern),
    /** Ends a node as a crash would. */
    kill(node) {
      const process_id = running.processOf(node);
      assert.ok(killGroup(process_id), `node ${node} is running`);
    },
    /** Restarts all nodes. `change` receives each configuration and returns the new one. */
    async configure(change) {
      await running.stop("SIGINT");
      for (let node = 1; node <= nodes; node++) {
        const path = join(data, `node-${node}`, "node.toml");
        await writeFile(path, change(await readFile(path, "utf8")));
      }
      running = await runCluster(nodes, base, data, store);
    },
    /** Restarts all nodes at new addresses, and updates `ports` in place. */
    async move() {
      const distance = (await freePorts()) - base;
      base += distance;
      ports.forEach((port, index) => (ports[index] = port + distance));
      await this.configure((text) => text.replace(/(?<=127\.0\.0\.1:)\d+/g, (port) => String(Number(port) + distance)));
    },
    /** Deletes the cluster, restores a backup into a new one at the same addresses, and confirms it. */
    async restore(place, ...options) {
      await running.stop("SIGINT");
      await rm(data, { recursive: true });
      running = await runCluster(nodes, base, data, store, ["--restore", place, ...options]);
      await this.tell("cluster", "confirm-restore");
    },
    stop: () => running.stop("SIGINT"),
  };
}
