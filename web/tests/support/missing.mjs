// Reports a test that cannot run because a tool is missing, as tests/missing does for Rust tests.

import { appendFileSync } from "node:fs";

/** Throws if CI=true. Otherwise adds the test to the list that `make test` prints last, and returns the reason. */
export function missing(test, reason) {
  if (process.env.CI === "true") throw new Error(`${test} cannot run, and CI=true forbids skipping it: ${reason}`);
  if (process.env.SKIPPED_LIST) appendFileSync(process.env.SKIPPED_LIST, `${test}: ${reason}\n`);
  else console.error(`skipped ${test}: ${reason}`);
  return reason;
}
