// A real OpenID Connect provider on this machine, the one that the server's own tests sign in at. `.ci/servers` brings it in.

import { access, readFile } from "node:fs/promises";
import { homedir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { start } from "./cleanup.mjs";

const PACKAGES = join(homedir(), ".cache/messenger/servers");
export const SECRET = "hunter2 & c/o+%";

/** `null` where it is not installed. */
export async function startProvider() {
  if (!(await access(join(PACKAGES, "wanted")).then(() => true, () => false))) return null;
  const script = await readFile(new URL("../../../tests/src/servers/oidc.mjs", import.meta.url), "utf8");
  const args = ["--no-warnings", "--input-type=module", "--eval", script];
  const { child, stop } = start("node", args, { cwd: PACKAGES, env: { ...process.env, SERVER: "{}" }, stdio: ["pipe", "pipe", "inherit"] });
  const port = await new Promise((resolve, reject) => {
    createInterface({ input: child.stdout }).once("line", (line) => resolve(JSON.parse(line).port));
    child.once("exit", (code) => reject(new Error(`the provider ended with ${code}`)));
  });
  const issuer = `http://127.0.0.1:${port}`;
  return {
    issuer,
    /** Knows somebody from now on, by the claim `sub`. */
    async know(person) {
      await fetch(`${issuer}/people`, { method: "POST", body: JSON.stringify(person) });
    },
    stop,
  };
}
