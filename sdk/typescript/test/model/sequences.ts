/**
 * Checks that a running chat displays the same as a new one, after generated actions and faults against a real node.
 *
 * `MODEL_SEQUENCES` sets the number of sequences, and `MODEL_SEED` the first seed. A seed determines the choices, but not the timing, so a
 * failure may need several attempts to repeat. With `MODEL_TRAFFIC` set to a directory, a failure writes the devices' traffic there.
 */
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import type { Engine } from "../../src/chat/engine.js";
import { handlersOf } from "../../src/chat/tabs/handlers.js";
import { startCluster } from "../support/cluster.js";
import { CALLS } from "./actions.js";
import type { Node } from "./device.js";
import { routeRequests } from "./network.js";
import { World } from "./world.js";

const { MODEL_SEQUENCES = "6", MODEL_SEED = "1", MODEL_TRAFFIC } = process.env;

let node: Node;

beforeAll(async () => {
  const folder = await mkdtemp(join(tmpdir(), "messenger-model-"));
  // The first start writes the configuration.
  const first = await startCluster(folder, undefined, { nodes: 1 });
  await first.stop();
  const [url = ""] = first.servers;
  const file = join(folder, "node-1/node.toml");
  const settings = (await readFile(file, "utf8")).replace("requests = false", "requests = true");
  await writeFile(file, `${settings}\n[threads]\nretention_delay_seconds = 0\n`);
  const cluster = await startCluster(folder, undefined, { nodes: 1, basePort: Number(new URL(url).port) });
  node = { url, folder };
  routeRequests();
  return async () => {
    await cluster.stop();
    await rm(folder, { recursive: true, force: true });
  };
});

test("the model covers every call of the engine", () => {
  expect(Object.keys(CALLS).sort()).toEqual(Object.keys(handlersOf(Object.create(null) as Engine)).sort());
});

const seeds = Array.from({ length: Number(MODEL_SEQUENCES) }, (_, index) => Number(MODEL_SEED) + index);

test.concurrent.for(seeds)("a running chat equals a new one: seed %i", async (seed) => {
  const world = new World(node, seed, seed % 3 === 0);
  try {
    await world.run();
  } catch (error) {
    const report = [`Repeat with MODEL_SEED=${String(seed)} MODEL_SEQUENCES=1. The steps were:`, ...world.steps].join("\n");
    const { message, actual, expected } = error as Error & { actual?: unknown; expected?: unknown };
    if (MODEL_TRAFFIC)
      await writeFile(
        join(MODEL_TRAFFIC, `${String(seed)}.txt`),
        [JSON.stringify({ message, actual, expected }), report, ...world.trace].join("\n"),
      );
    else console.log(report);
    throw error;
  } finally {
    await world.close();
  }
});
