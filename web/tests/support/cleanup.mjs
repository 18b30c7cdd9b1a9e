// Releases what a test file has acquired: after its last test, and also when its process ends early.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { constants, tmpdir } from "node:os";
import { join } from "node:path";

/** The process groups that are running. */
const groups = new Set();

// Everything that this process and its children put into the temporary directory, such as browser profiles, goes into one folder.
// Its name is short because the path of Chromium's socket must fit into 108 bytes.
const folder = mkdtempSync(join(tmpdir(), "web-"));
process.env.TMPDIR = folder;

/** Kills the process group that the process `id` leads. */
function killGroup(id) {
  try {
    process.kill(-id, "SIGKILL");
  } catch (error) {
    if (error.code !== "ESRCH") throw error;
  }
}

function cleanUp() {
  for (const id of groups) killGroup(id);
  // Browsers are killed by their libraries, possibly after this, and a killed process can still complete a write.
  rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
}

process.once("exit", cleanUp);
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.once(signal, () => process.exit(128 + constants.signals[signal]));

/**
 * Starts a program in its own process group, which is killed when the program or this process ends.
 * @param {string} command
 * @param {string[]} args
 * @param {import("node:child_process").SpawnOptions} options
 * @returns {{ child: import("node:child_process").ChildProcess, stop: (signal?: NodeJS.Signals) => Promise<void> }}
 */
export function start(command, args, options) {
  const child = spawn(command, args, { ...options, detached: true });
  if (child.pid !== undefined) groups.add(child.pid);
  child.once("exit", () => {
    killGroup(child.pid);
    groups.delete(child.pid);
  });
  return {
    child,
    async stop(signal = "SIGKILL") {
      if (!groups.has(child.pid)) return;
      child.kill(signal);
      await once(child, "exit");
    },
  };
}
