// A store of files that speaks S3, as others made it (moto). `.ci/servers` brings it in.

import { access, readFile } from "node:fs/promises";
import { homedir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { start } from "./cleanup.mjs";
import { missing } from "./missing.mjs";

const MODULES = join(homedir(), ".cache/messenger/servers/python");

/** The cluster keeps files in a folder of its own. */
export const FOLDER = { args: [], env: {}, stop: () => undefined, async *objects() {} };

/** How a cluster is told of it, and its end; where it is not installed, that is {@link FOLDER}. */
export async function startStore() {
  if (!(await access(join(MODULES, "wanted")).then(() => true, () => false))) {
    missing("browser tests with S3", "the S3 store is not installed (run .ci/servers), so a directory was used");
    return FOLDER;
  }
  const script = await readFile(new URL("../../../tests/src/servers/s3.py", import.meta.url), "utf8");
  const env = { ...process.env, PYTHONPATH: MODULES, SERVER: JSON.stringify({ bucket: "files" }) };
  const { child, stop } = start("python3", ["-W", "ignore", "-c", script], { env, stdio: ["pipe", "pipe", "inherit"] });
  const port = await new Promise((resolve, reject) => {
    createInterface({ input: child.stdout }).once("line", (line) => resolve(JSON.parse(line).port));
    child.once("exit", (code) => reject(new Error(`the store ended with ${code}`)));
  });
  return {
    args: ["--media", "s3://files/web"],
    env: { AWS_ENDPOINT: `http://127.0.0.1:${port}`, AWS_ACCESS_KEY_ID: "key", AWS_SECRET_ACCESS_KEY: "secret", AWS_REGION: "us-east-1" },
    /** The content of all objects. */
    async *objects() {
      const list = await (await fetch(`http://127.0.0.1:${port}/files?list-type=2`)).text();
      for (const [, key] of list.matchAll(/<Key>([^<]+)<\/Key>/g)) {
        // Whoever signs may read; the signature is not looked at.
        const answer = await fetch(`http://127.0.0.1:${port}/files/${key}`, { headers: { Authorization: "AWS key:signature" } });
        yield Buffer.from(await answer.arrayBuffer());
      }
    },
    stop,
  };
}
