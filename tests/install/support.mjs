// Functions that the installation tests share.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { test as nodeTest } from "node:test";
import { setTimeout } from "node:timers/promises";
import { START_MS, TEST_MS } from "../../web/tests/support/limits.mjs";

/** The temporary directory that lib.sh creates. */
export const WORK = process.env.WORK;
assert.ok(WORK, "run this file with `make test-image` or `make test-install`");

/** Less than half of the limit that lib.sh sets for a file, so that a test that hangs is named. */
const SCENARIO_MS = 9 * 60_000;

/** Declares a test that has a timeout. */
export const test = (name, scenario) => nodeTest(name, { timeout: SCENARIO_MS }, scenario);

/** Runs a program and returns its standard output. Its standard input is closed, so a prompt fails. */
export function run(program, ...args) {
  return new Promise((resolve, reject) => {
    const done = (error, stdout) => (error ? reject(new Error(`${error.message}\n${stdout}`)) : resolve(stdout.trim()));
    execFile(program, args, { timeout: TEST_MS, killSignal: "SIGKILL", maxBuffer: 1 << 26 }, done).stdin.end();
  });
}

/** Retries `attempt` until it succeeds. Throws its last error at the deadline. */
export async function eventually(attempt) {
  for (const deadline = Date.now() + START_MS; ; await setTimeout(500)) {
    try {
      return await attempt();
    } catch (error) {
      if (Date.now() > deadline) throw error;
    }
  }
}
