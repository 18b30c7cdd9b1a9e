/** A local cluster of the program that MESSENGER_BIN names. */
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { freePorts } from "./ports.js";

const NODES = 3;
/** Enough for every node to lead one. Each shard costs processor time even when it is idle. */
const SHARDS = 3;
const READY_WITHIN = 120_000;

export interface Cluster {
  readonly servers: readonly string[];
  /** The process id of each node, in the order of `servers`. */
  readonly pids: readonly number[];
  readonly stop: () => Promise<void>;
}

/** Whether a node accepts a registration. On a busy machine, a new cluster is still electing leaders after it reports readiness. */
async function acceptsUsers(server: string): Promise<boolean> {
  const body = JSON.stringify({ username: `first-${Math.random().toString(36).slice(2)}`, password: "correct horse battery" });
  const request = { method: "POST", headers: { "Content-Type": "application/json" }, body, signal: AbortSignal.timeout(5_000) };
  return fetch(`${server}/v1/auth/register`, request).then(
    (response) => response.ok,
    () => false,
  );
}

function isRunning({ exitCode, signalCode }: ChildProcess): boolean {
  return exitCode === null && signalCode === null;
}

/** Starts a cluster with its data in `folder`. Pages from `origin` may use its API. A restart must pass the earlier `basePort`. */
export async function startCluster(folder: string, origin?: string, { nodes = NODES, basePort = 0 } = {}): Promise<Cluster> {
  const program = process.env["MESSENGER_BIN"];
  if (!program) throw new Error("MESSENGER_BIN is not set: name the messenger program to test against");
  const base = basePort || (await freePorts(nodes));
  const size = ["--nodes", String(nodes), "--shards", String(SHARDS)];
  const args = ["dev", ...size, "--base-port", String(base), "--data", folder, ...(origin ? ["--origin", origin] : [])];
  const child = spawn(program, args, { stdio: ["ignore", "pipe", "pipe"] });
  await once(child, "spawn");
  let [output, errors] = ["", ""];
  child.stdout.setEncoding("utf8").on("data", (text: string) => (output = (output + text).slice(0, 16_000)));
  child.stderr.setEncoding("utf8").on("data", (text: string) => (errors = (errors + text).slice(-4_000)));
  const pids = (): number[] => [...output.matchAll(/ {2}process (\d+) /g)].map(([, pid]) => Number(pid));
  const stop = async (): Promise<void> => {
    if (!isRunning(child)) return;
    child.kill("SIGTERM");
    await once(child, "exit");
  };
  const servers = Array.from({ length: nodes }, (_, node) => `http://127.0.0.1:${String(base + node)}`);
  const deadline = Date.now() + READY_WITHIN;
  for (const server of servers) {
    // The program lists its nodes after it has activated the newest cluster version.
    while (pids().length < nodes || !(await acceptsUsers(server))) {
      if (!isRunning(child)) throw new Error(`${program} exited with ${String(child.exitCode ?? child.signalCode)}: ${errors}`);
      if (Date.now() > deadline) {
        await stop();
        throw new Error(`${server} is not ready after ${String(READY_WITHIN / 1000)} s`);
      }
      await new Promise((resolve) => setTimeout(resolve, 100));
    }
  }
  return { servers, pids: pids(), stop };
}
