/** Schedules of sends, and their statistics. Times are in milliseconds unless a name states otherwise. */
import { setTimeout as sleep } from "node:timers/promises";

/** @typedef {{ error?: string, lacksRetryAfter?: boolean }} Outcome */
/** @typedef {Outcome & { due: number, ended: number }} Sample */

/** A send without a response fails after this long. */
export const TIMEOUT_MS = 10_000;
const SETUP_CONCURRENCY = 32;
const POLL_MS = 100;

/** A monotonic clock that all threads share. */
export const now = () => Number(process.hrtime.bigint()) / 1e6;

/** Returns a function that reports whether that many seconds have passed. */
export function after(seconds) {
  const end = now() + seconds * 1000;
  return () => now() >= end;
}

/** Returns the seconds until a condition held, or null if it did not within the limit. */
export async function secondsUntil(condition, limitSeconds) {
  const [began, isLate] = [now(), after(limitSeconds)];
  while (!condition()) {
    if (isLate()) return null;
    await sleep(POLL_MS);
  }
  return (now() - began) / 1000;
}

/** Runs `work` for each number below `count`, and returns the results in order. */
export async function inParallel(count, work, concurrency = SETUP_CONCURRENCY) {
  const results = [];
  let next = 0;
  const worker = async () => {
    for (let number = next++; number < count; number = next++) results[number] = await work(number);
  };
  await Promise.all(Array.from({ length: concurrency }, worker));
  return results;
}

/** Keeps a number of sends in flight, and returns how many were accepted per second. `accepted` receives the time of each. */
export async function closedLoop(devices, inFlight, seconds, accepted = []) {
  const [began, isOver] = [now(), after(seconds)];
  let sent = 0;
  const worker = async () => {
    while (!isOver()) {
      const { error } = await devices[sent++ % devices.length].send();
      // Immediate retries would overload the node, and understate its capacity.
      if (error) await sleep(1000);
      else accepted.push(now());
    }
  };
  await Promise.all(Array.from({ length: inFlight }, worker));
  if (accepted.length === 0) throw new Error("the cluster accepted no message");
  return accepted.length / Math.max(seconds, (accepted.at(-1) - began) / 1000);
}

/**
 * Sends `rate` messages a second from the devices in turn, regardless of responses, and then waits for the remaining responses.
 * @param {number | (() => number)} rate
 * @returns {Promise<Sample[]>}
 */
export async function openLoop(devices, rate, isOver) {
  const samples = [];
  for (let due = now(); !isOver(); due += 1000 / (typeof rate === "function" ? rate() : rate)) {
    while (due > now()) await sleep(Math.ceil(due - now()));
    samples.push(devices[samples.length % devices.length].send().then((outcome) => ({ ...outcome, due, ended: now() })));
  }
  return Promise.all(samples);
}

/**
 * A send is timed from when it was due. A failed send counts as a timeout, so that rejections cannot improve a percentile.
 * @param {Sample[]} samples
 */
export function summarize(samples) {
  if (samples.length === 0) throw new Error("a phase ended before any message was sent");
  const times = samples.map(({ error, due, ended }) => (error ? TIMEOUT_MS : ended - due)).sort((a, b) => a - b);
  const percentile = (share) => times[Math.ceil(share * times.length) - 1];
  const errors = {};
  for (const { error } of samples) if (error) errors[error] = (errors[error] ?? 0) + 1;
  return {
    sent: samples.length,
    accepted: samples.filter(({ error }) => !error).length,
    p50_ms: percentile(0.5),
    p99_ms: percentile(0.99),
    errors,
    without_retry_after: samples.filter(({ lacksRetryAfter }) => lacksRetryAfter).length,
  };
}
