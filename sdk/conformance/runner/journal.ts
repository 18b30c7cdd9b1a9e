/**
 * Owns: the log and the observation counters of one run, and waiting for a condition.
 * Must not know: drivers, proxies and the cluster.
 * Invariant: every wait ends at its deadline, or as soon as the run has failed.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { Observation } from "./scenario.js";

const LINES_MAX = 60;
const POLL_MS = 20;
const TIMEOUT_S = Number(process.env["CONFORMANCE_TIMEOUT_S"] ?? 90);

export class Journal {
  /** The latest lines of the log. */
  readonly lines: string[] = [];
  readonly #started = performance.now();
  readonly #counts = new Map<Observation, number>();
  #failure: Error | undefined;

  log(line: string): void {
    this.lines.push(`${((performance.now() - this.#started) / 1000).toFixed(2).padStart(7)} ${line.slice(0, 400)}`);
    if (this.lines.length > LINES_MAX) this.lines.shift();
  }

  observe(name: Observation): void {
    this.#counts.set(name, this.count(name) + 1);
  }

  count(name: Observation): number {
    return this.#counts.get(name) ?? 0;
  }

  resetCounts(): void {
    this.#counts.clear();
  }

  /** Fails the run from a callback. The first failure is reported. */
  fail(reason: string): void {
    this.#failure ??= new Error(reason);
  }

  throwIfFailed(): void {
    if (this.#failure) throw this.#failure;
  }

  async until(what: string, holds: () => unknown, limitS = TIMEOUT_S): Promise<void> {
    const deadline = performance.now() + limitS * 1000;
    for (;;) {
      this.throwIfFailed();
      if (await holds()) return;
      if (performance.now() > deadline) throw new Error(`timed out after ${String(limitS)} s waiting for ${what}`);
      await sleep(POLL_MS);
    }
  }

  /** Applies the same deadline to a promise. */
  async within<T>(what: string, work: Promise<T>, limitS = TIMEOUT_S): Promise<T> {
    let isSettled = false;
    const settled = work.finally(() => (isSettled = true));
    await Promise.race([settled, this.until(what, () => isSettled, limitS)]);
    return settled;
  }
}
