// Installs a server with `messenger setup`, with Pebble as its certificate authority. The node serves the web client of its binary.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { appendFile, mkdtemp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { start } from "./cleanup.mjs";
import { freePorts } from "./cluster.mjs";

const NAME = "chat.example.test";
const PEBBLE = fileURLToPath(new URL("../../../tests/src/servers/pebble.py", import.meta.url));

/** The browser's flags. With Playwright's `ignoreHTTPSErrors` instead, Chromium would disable passkeys. */
export const SETUP_FLAGS = [`--host-resolver-rules=MAP ${NAME} 127.0.0.1`, "--no-proxy-server", "--ignore-certificate-errors"];

/** Returns a site for `stage`. Its `adminLink` is the link that the command printed. */
export async function setUpServer() {
  const directory = await mkdtemp(join(tmpdir(), "setup-"));
  // The node uses the first port, and Pebble the next four.
  const port = await freePorts(5);
  const SERVER = JSON.stringify({ directory, base_port: port + 1, tls_port: port, validity_seconds: 86_400 });
  const pebble = start("python3", [PEBBLE], { env: { ...process.env, SERVER }, stdio: ["pipe", "pipe", "inherit"] });
  try {
    await Promise.race([once(pebble.child.stdout, "data"), once(pebble.child, "exit")]);
    assert.equal(pebble.child.exitCode, null, "Pebble is running");
    const local = ["--dir", join(directory, "server"), "--port", String(port), "--listen-ip", "127.0.0.1", "--skip-dns-check"];
    const acme = ["--acme-directory", `https://127.0.0.1:${port + 1}/dir`, "--acme-ca", join(directory, "ca.pem"), "--agree-tos"];
    const running = promisify(execFile)(process.env.MESSENGER_BIN, ["setup", NAME, ...local, ...acme]);
    let nodeId;
    // The node outlives the command, even a failed one, so it is stopped together with Pebble.
    createInterface(running.child.stdout).on("line", (line) => {
      const node = /as process (\d+)/.exec(line);
      if (node) pebble.adopt((nodeId = Number(node[1])));
    });
    const { stdout } = await running;
    const [adminLink] = /https:\S+#code=\S+/.exec(stdout) ?? assert.fail(`the command printed no link:\n${stdout}`);
    /** Adds a section to the node's configuration, and reloads it. */
    const configure = async (section) => {
      await appendFile(join(directory, "server", "node.toml"), `\n${section}\n`);
      process.kill(nodeId, "SIGHUP");
    };
    return { url: `https://${NAME}:${port}/`, adminLink, configure, close: () => pebble.stop() };
  } catch (error) {
    await pebble.stop();
    throw error;
  }
}
