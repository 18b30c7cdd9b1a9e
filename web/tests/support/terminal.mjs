// Runs `messenger chat` for a browser test.

import { mkdtemp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after } from "node:test";
import { start } from "./cleanup.mjs";
import { WAIT_MS } from "./limits.mjs";

/** Starts a chat as the user `as`. `options` select the conversation. */
export async function terminal(all, as, ...options) {
  const folder = await mkdtemp(join(tmpdir(), "messenger-chat-"));
  const server = all.cluster.ports.map((port) => `http://127.0.0.1:${port}`).join(",");
  const { child, stop } = start(process.env.MESSENGER_BIN, ["chat", "--data", all.cluster.data, "--server", server, "--as", as, ...options], { cwd: folder });
  let said = "";
  const waiting = new Set();
  const hear = (chunk) => {
    said += chunk;
    for (const look of waiting) look();
  };
  child.stdout.on("data", hear);
  child.stderr.on("data", hear);
  after(() => stop());
  return {
    folder,
    output: () => said,
    type: (line) => child.stdin.write(`${line}\n`),
    hears: (wanted) =>
      new Promise((resolve, reject) => {
        const timer = setTimeout(() => reject(new Error(`the terminal did not say ${wanted}:\n${said}`)), WAIT_MS).unref();
        const look = () => {
          const found = wanted.exec(said);
          if (found === null) return;
          clearTimeout(timer);
          waiting.delete(look);
          resolve(found);
        };
        waiting.add(look);
        look();
      }),
  };
}
