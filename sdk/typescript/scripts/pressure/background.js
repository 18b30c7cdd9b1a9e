/** Sends at a fixed rate with and without background work. */
import { once } from "node:events";
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { operator, senders } from "./clients.js";
import { after, closedLoop, inParallel, now, openLoop, secondsUntil, summarize } from "./load.js";

const DRAIN_SECONDS = 120;
const STATUS_EVERY_MS = 500;
const FILL_IN_FLIGHT = 32;

/**
 * @typedef {object} Work
 * @property {() => Promise<unknown>} start
 * @property {() => number} completed The number of items that have been processed.
 * @property {number} [total] The number of items. By default, there is one for each accepted send.
 * @property {() => Promise<unknown>} [stop]
 */

/**
 * Alternates between sends without and with the work, so that a change in the machine's speed affects both.
 * @param {Work} work
 */
async function compare(settings, work) {
  const { seconds, users, load, rounds = 1 } = settings;
  const devices = await senders(settings, "sender", users);
  await closedLoop(devices, users, 1);
  const rate = load * (await closedLoop(devices, users, 3));
  /** Sends until `isOver`, and omits the first second, in which connections are opened again. */
  const measure = async (isOver) => (await openLoop(devices, rate, isOver)).slice(Math.floor(rate));
  const withoutWork = (length) => measure(after(1 + length));

  const [without, during] = [await withoutWork(seconds / 2), []];
  let [total, backlog, drained] = [0, 0, 0];
  for (let round = 1; round <= rounds && drained !== null; round++) {
    const [isLate, earlier] = [after(1 + seconds), work.completed()];
    const [sends, startedAt] = await Promise.all([
      measure(() => isLate() || work.completed() >= (work.total ?? Infinity)),
      sleep(1000).then(work.start).then(now),
    ]);
    during.push(...sends);
    const items = work.total ?? sends.filter(({ error, due }) => !error && due >= startedAt).length;
    total += items;
    backlog += Math.max(0, earlier + items - work.completed());
    const took = await secondsUntil(() => work.completed() >= earlier + items, DRAIN_SECONDS);
    drained = took === null ? null : Math.max(drained, took);
    await work.stop?.();
    // Unfinished work would slow the reference, and improve the ratio.
    if (drained !== null) without.push(...(await withoutWork(round === rounds ? seconds / 2 : seconds)));
  }
  return { rate, without: summarize(without), during: summarize(during), total, backlog, drained_s: drained };
}

/** One endpoint accepts every event, and the other never responds. */
export async function webhooks(settings) {
  const [admin, events, created] = [operator(settings), new Set(), []];
  const endpoints = createServer((request, response) => {
    let body = "";
    request.on("data", (chunk) => (body += chunk));
    request.on("end", () => {
      if (request.url !== "/healthy") return;
      events.add(JSON.parse(body).id);
      response.end();
    });
  });
  // A delivery on a connection that is just closing would be retried much later.
  endpoints.keepAliveTimeout = 0;
  await once(endpoints.listen(0, "127.0.0.1"), "listening");
  const create = async (path) => {
    const url = `http://127.0.0.1:${endpoints.address().port}/${path}`;
    created.push(await admin.call("POST", "/admin/webhooks", { url, events: ["message.created"], payload: "fat", all_threads: true }));
  };
  return compare(settings, {
    start: () => create("dead").then(() => create("healthy")),
    completed: () => events.size,
    stop: () => Promise.all(created.splice(0).map(({ id }) => admin.call("DELETE", `/admin/webhooks/${id}`))),
  });
}

/** Stores the history for `offloading`. Each thread has one more message than `messages`, because the newest is never offloaded. */
export async function fill(settings) {
  const devices = await senders(settings, "author", settings.threads, "socket");
  const store = async (device) => {
    while ((await device.send()).error) {
      if (device.closeCode) throw new Error(`a socket closed with code ${device.closeCode}`);
      await sleep(1000);
    }
  };
  await inParallel(devices.length, (number) => inParallel(settings.messages, () => store(devices[number]), FILL_IN_FLIGHT), 16);
  return {};
}

export function offloading(settings) {
  const admin = operator(settings);
  let offloaded = 0;
  // The status is requested in all phases, because that takes processor time.
  const watch = async () => {
    for (;;) {
      offloaded = (await admin.call("GET", "/admin/cold-history")).messages;
      await sleep(STATUS_EVERY_MS);
    }
  };
  void watch();
  return compare(settings, {
    start: () => admin.call("POST", "/admin/cold-history/on", { after_seconds: 86_400 }),
    completed: () => offloaded,
    total: settings.threads * settings.messages,
  });
}
