/**
 * Owns: selecting runs, scheduling them on one cluster, and the report. The `test` script supplies the arguments.
 * Must not know: what steps do.
 * Invariant: the spare node is drained once, when every run that needs it is waiting and all other busy runs have ended.
 */
import { mkdtemp, readdir, readFile, rm } from "node:fs/promises";
import { availableParallelism, tmpdir } from "node:os";
import { basename, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { startCluster, type Cluster } from "../../typescript/test/support/cluster.js";
import type { Journal } from "./journal.js";
import { Run, type Environment, type Plan } from "./run.js";
import { changesClock, drainsNode, parseScenario } from "./scenario.js";
import { Gate } from "./sends.js";
import { Signer } from "./tokens.js";

const SCENARIOS = new URL("../scenarios/", import.meta.url);
/** Runs that are busy at the same time. Each spends much of its time waiting for the cluster. */
const CONCURRENCY = Math.min(3 * availableParallelism(), 16);
/** The limit of one run, including its wait for the drain. It ends hangs in calls that have no deadline of their own. */
const RUN_LIMIT_MS = 600_000;

interface NamedPlan extends Plan {
  readonly name: string;
}

async function plansOf(drivers: readonly string[], filters: readonly string[], hasFaketime: boolean): Promise<NamedPlan[]> {
  const names = (await readdir(SCENARIOS)).filter((file) => file.endsWith(".json")).map((file) => basename(file, ".json")).sort();
  const unknown = filters.find((filter) => !names.some((name) => name.includes(filter)));
  if (unknown !== undefined) throw new Error(`no scenario matches "${unknown}"; the scenarios are ${names.join(", ")}`);
  const plans: NamedPlan[] = [];
  for (const name of names.filter((each) => filters.length === 0 || filters.some((filter) => each.includes(filter)))) {
    const scenario = parseScenario(JSON.parse(await readFile(new URL(`${name}.json`, SCENARIOS), "utf8")), name);
    // The `test` script has reported this skip.
    if (changesClock(scenario) && !hasFaketime) continue;
    for (const driver of drivers) {
      const [language, script] = [driver.slice(0, driver.indexOf("=")), driver.slice(driver.indexOf("=") + 1)];
      plans.push(...scenario.threads.map((kind) => ({ name: `${language} ${name} (${kind})`, script, scenario, kind })));
    }
  }
  // Idle runs start first, so that their waits overlap with all other runs.
  const rank = ({ scenario }: Plan): number => (scenario.mostly_idle ? 0 : drainsNode(scenario) ? 2 : 1);
  return plans.sort((a, b) => rank(a) - rank(b));
}

class Suite {
  readonly failures: string[] = [];
  readonly #environment: Environment;
  readonly #sparePid: number;
  readonly #runs = new Set<Run>();
  /** Opens when no run has to do anything before the drain. */
  readonly #quiet = new Gate();
  #drained: Promise<void> | undefined;
  #isInterrupted = false;

  constructor(environment: Environment, sparePid: number) {
    this.#environment = environment;
    this.#sparePid = sparePid;
  }

  async runAll(plans: readonly NamedPlan[]): Promise<void> {
    const queue = [...plans];
    const running: Promise<void>[] = [];
    const work = async (): Promise<void> => {
      for (let plan = queue.shift(); plan && !this.#isInterrupted; plan = queue.shift()) {
        const idle = new Gate();
        running.push(this.#run(plan, idle).finally(idle.open));
        await idle.opened;
      }
    };
    await Promise.all(Array.from({ length: CONCURRENCY }, work));
    this.#quiet.open();
    await Promise.all(running);
  }

  interrupt(): void {
    this.#isInterrupted = true;
    for (const { journal } of this.#runs) journal.fail("interrupted");
  }

  /** Opens `idle` when the run no longer counts as busy. */
  async #run(plan: NamedPlan, idle: Gate): Promise<void> {
    const run = new Run(this.#environment, plan);
    const started = performance.now();
    const report = (result: string): string => `${result} ${plan.name}, ${((performance.now() - started) / 1000).toFixed(1)} s`;
    this.#runs.add(run);
    const perform = async (): Promise<void> => {
      await run.setUp();
      if (plan.scenario.mostly_idle) idle.open();
      await run.execute(async () => {
        idle.open();
        await this.#quiet.opened;
        await (this.#drained ??= this.#drain(run.journal));
      });
    };
    const timeOut = async (): Promise<never> => {
      await sleep(RUN_LIMIT_MS, undefined, { ref: false });
      throw new Error(`the run did not end within ${String(RUN_LIMIT_MS / 1000)} s`);
    };
    try {
      await Promise.race([perform(), timeOut()]);
      console.log(report("ok    "));
    } catch (error) {
      this.failures.push(plan.name);
      const details = [plan.scenario.description, error instanceof Error ? error.message : String(error), ...run.journal.lines];
      console.log(`${report("FAILED")}\n${details.join("\n").replace(/^/gm, "    ")}`);
    } finally {
      this.#runs.delete(run);
      await run.dispose();
    }
  }

  async #drain(journal: Journal): Promise<void> {
    process.kill(this.#sparePid, "SIGTERM");
    const isDraining = (): Promise<boolean> =>
      fetch(`${this.#environment.spare}/readyz`, { signal: AbortSignal.timeout(5_000) }).then((response) => !response.ok, () => true);
    await journal.until("the node to drain", isDraining);
  }
}

async function main(): Promise<boolean> {
  const options = { driver: { type: "string", multiple: true }, faketime: { type: "string" } } as const;
  const { values: { driver = [], faketime }, positionals } = parseArgs({ options, allowPositionals: true });
  const plans = await plansOf(driver, positionals, faketime !== undefined);
  const folder = await mkdtemp(join(tmpdir(), "messenger-conformance-"));
  const interruption = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, interruption.abort.bind(interruption));
  let cluster: Cluster | undefined;
  try {
    cluster = await startCluster(join(folder, "cluster"));
    const [spare, sparePid] = [cluster.servers.at(-1), cluster.pids.at(-1)];
    if (spare === undefined || sparePid === undefined) throw new Error("the cluster has no nodes");
    const suite = new Suite({ servers: cluster.servers.slice(0, -1), spare, signer: new Signer(join(folder, "cluster")), folder, faketime }, sparePid);
    interruption.signal.addEventListener("abort", suite.interrupt.bind(suite));
    if (!interruption.signal.aborted) await suite.runAll(plans);
    if (interruption.signal.aborted) throw new Error("interrupted");
    const summary = `${String(plans.length - suite.failures.length)} of ${String(plans.length)} runs passed in ${(performance.now() / 1000).toFixed(0)} s`;
    console.log(["", ...suite.failures.map((name) => `FAILED ${name}`), summary].join("\n"));
    return suite.failures.length === 0;
  } finally {
    await cluster?.stop();
    await rm(folder, { recursive: true, force: true });
  }
}

const hasPassed = await main().catch((error: unknown) => {
  console.error(`error: ${error instanceof Error ? error.message : String(error)}`);
  return false;
});
// Requests that a failed run left in a proxy would keep the process alive.
process.stdout.write("", () => process.exit(hasPassed ? 0 : 1));
