// Runs an application on its own origin, beside the cluster and the browser of `stage`.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:net";
import { openBrowser } from "../../../web/tests/harness.mjs";
import { start } from "../../../web/tests/support/cleanup.mjs";
import { eventually } from "../../../web/tests/support/messaging.mjs";

/** Chromium logs every error response, including the one to a new device that checks whether it has published keys. */
const NO_KEYS_YET = /status of 404 .*\/v1\/users\/me\/devices\/\w+\/prekeys$/;

export async function freePort() {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address();
  await once(server.close(), "close");
  return port;
}

/** Restarts all nodes with `origin` as their allowed origin, and returns their URLs. */
export async function allowOrigin({ cluster, neighbours }, origin) {
  await cluster.configure((text) => text.replace(/^allowed_origins = .*$/m, `allowed_origins = ["${origin}"]`));
  const servers = cluster.ports.map((port) => `http://127.0.0.1:${port}`);
  neighbours.push(origin, ...servers);
  return servers;
}

function shell(script, cwd, env) {
  const running = {
    ...start("bash", ["-ec", script], { cwd, env: { ...process.env, ...env }, stdio: ["ignore", "pipe", "pipe"] }),
    output: "",
  };
  for (const stream of [running.child.stdout, running.child.stderr]) stream.on("data", (chunk) => (running.output += chunk));
  return running;
}

export async function run(script, cwd) {
  const running = shell(script, cwd);
  const [status] = await once(running.child, "close", { signal: AbortSignal.timeout(900_000) }).finally(running.stop);
  assert.equal(status, 0, `${script}\n${running.output}`);
}

/** Starts a server and waits until it listens. Returns a function that stops it. */
export async function startServer(script, cwd, env) {
  const running = shell(script, cwd, env);
  try {
    await eventually(`${script} starts`, () => {
      assert.equal(running.child.exitCode, null, `${script}\n${running.output}`);
      return /Ready|Local/.test(running.output);
    });
  } catch (error) {
    await running.stop();
    throw error;
  }
  return () => running.stop();
}

/** Opens a page in a new browser profile. A console error, which is how React reports a problem, fails the file unless it is expected. */
export async function openPage(all, options, isExpected = () => false) {
  const context = await openBrowser(all, { serviceWorkers: "allow", ...options });
  context.on("console", (entry) => {
    const line = `${entry.text()} ${entry.location().url}`;
    if (entry.type() === "error" && !NO_KEYS_YET.test(line) && !isExpected(line)) all.problems.push(line);
  });
  return context.newPage();
}

export const conversations = (page) => page.getByRole("list", { name: "Chats" }).getByRole("button");
