// Releases what a test file has acquired: after its last test, and also when its process ends early.

import assert from "node:assert/strict";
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

/**
 * Kills the process group that the process `id` leads, if it was started or adopted here.
 * @param {number} id
 * @returns {boolean} Whether the group was running.
 */
export function killGroup(id) {
  try {
    return groups.delete(id) && process.kill(-id, "SIGKILL");
  } catch (error) {
    if (error.code !== "ESRCH") throw error;
    return false;
  }
}

function cleanUp() {
  for (const id of groups) killGroup(id);
  // A killed process can still complete a write.
  rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
}

process.on("exit", cleanUp);
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) {
  process.on(signal, () => {
    // Moves the listener behind those of Playwright and Puppeteer, which kill the browsers.
    process.off("exit", cleanUp).on("exit", cleanUp);
    process.exit(128 + constants.signals[signal]);
  });
}

/**
 * Starts a program in its own process group, which is killed when the program or this process ends. `adopt` adds the group of a
 * child that the program has started in a separate one.
 * @param {string} command
 * @param {string[]} args
 * @param {import("node:child_process").SpawnOptions} options
 */
export function start(command, args, options) {
  const child = spawn(command, args, { ...options, detached: true });
  /** @param {number} id */
  const adopt = (id) => {
    assert.ok(id > 1, `${id} is not a process id`);
    groups.add(id);
    child.once("exit", () => killGroup(id));
  };
  if (child.pid !== undefined) adopt(child.pid);
  return {
    child,
    adopt,
    /** @param {NodeJS.Signals} signal */
    async stop(signal = "SIGKILL") {
      if (!groups.has(child.pid)) return;
      child.kill(signal);
      await once(child, "exit");
    },
  };
}
