/** Node's `test` with a default time limit. In Node.js 20, `--test-timeout` limits a whole file and does not name the test that hangs. */
// eslint-disable-next-line no-restricted-imports -- this is the wrapper
import { test as nodeTest, type TestContext, type TestOptions } from "node:test";

const TIMEOUT_MS = 180_000;

type Body = (context: TestContext) => void | Promise<void>;

export function test(name: string, ...rest: [Body] | [TestOptions, Body]): Promise<void> {
  const [options, body] = rest.length === 1 ? [{}, rest[0]] : rest;
  return nodeTest(name, { timeout: TIMEOUT_MS, ...options }, body);
}
