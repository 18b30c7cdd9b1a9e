// Compares the current client with the released one on a profile with 1,000 conversations, one of which has MESSAGES cached messages.
// The clients take turns for ROUNDS rounds after a warm-up, and only one is open at a time.

import assert from "node:assert/strict";
import { test } from "node:test";
import { idOf, message, send, signUp, stage, writeTo } from "./harness.mjs";
import { unpackRelease } from "./released/build.mjs";
import { fillThread } from "./support/fill.mjs";
import { DIST, serve } from "./support/serve.mjs";

const RELEASE = "a5212f19";
const MESSAGES = Number(process.env.MESSAGES ?? 10_000);
const ROUNDS = Number(process.env.ROUNDS ?? 7);
assert.ok(Number.isInteger(MESSAGES) && MESSAGES >= 1000, "MESSAGES must be an integer of at least 1000");
assert.ok(Number.isInteger(ROUNDS) && ROUNDS >= 1, "ROUNDS must be a positive integer");
/** Both clients scroll past the same messages, which span several pages of history. */
const SCROLLED_MESSAGES = 600;
const PIXELS_PER_FRAME = 200;

const all = stage({ serviceWorker: true, animations: true });

const quantile = (values, part) => values.toSorted((a, b) => a - b)[Math.round(part * (values.length - 1))];

async function prepare(t, dist) {
  const site = await serve(all.cluster.ports);
  t.after(() => site.close());
  site.deploy(dist);
  const { page, context } = await signUp({ ...all, site }, "Ann Smith");
  const peer = await signUp({ ...all, site }, "Ben Okafor", { serviceWorkers: "block" });
  await writeTo(page, peer);
  await send(page, "Hello");
  await message(page, "Hello").getByRole("img", { name: "Delivered" }).waitFor();
  await page.waitForFunction(() => navigator.serviceWorker.controller !== null);
  const thread = page.url().split("/").at(-1);
  const sender = await idOf(peer.page);
  await Promise.all([page.close(), peer.context.close()]);
  await fillThread(context, site.url, { thread, sender, count: MESSAGES, copies: 999, dist });
  return { context, url: site.url, thread, samples: [] };
}

/** Runs in a page before the client. `painted` resolves with the time after the first frame that has a matching element. */
function installProbes() {
  window.painted = async (selector, text) => {
    const deadline = performance.now() + 60_000;
    while (![...document.querySelectorAll(selector)].some((element) => element.textContent.includes(text))) {
      if (performance.now() > deadline) throw new Error(`${selector} did not appear`);
      await new Promise(requestAnimationFrame);
    }
    await new Promise((resolve) => setTimeout(resolve));
    return performance.now();
  };
  window.loaded = location.hash ? window.painted(".message", "Hello") : window.painted(".thread", "");
}

/** Runs in a page. Returns the time from a click on a conversation until its messages are displayed. */
async function openThread(thread) {
  await window.painted(".thread", "Hello");
  await new Promise((resolve) => window.requestIdleCallback(resolve, { timeout: 5000 }));
  const start = performance.now();
  document.querySelector(`.thread[href$="${thread}"]`).click();
  return (await window.painted(".message", "Hello")) - start;
}

/** Runs in a page. Scrolls up until the message with the number `target` is rendered, and returns the duration of each frame. */
async function scrollBack({ target, step }) {
  const scroller = document.querySelector(".timeline .scroller");
  const frames = [];
  let last = await new Promise(requestAnimationFrame);
  while (!(parseInt(scroller.querySelector(".message .text")?.textContent) <= target)) {
    if (frames.length > 3000) throw new Error("the conversation does not scroll");
    scroller.scrollTop -= step;
    const now = await new Promise(requestAnimationFrame);
    frames.push(now - last);
    last = now;
  }
  return frames;
}

async function visit(context, url) {
  const page = await context.newPage();
  await page.addInitScript(installProbes);
  await page.goto(url, { waitUntil: "commit" });
  return { page, loaded: await page.evaluate(() => window.loaded) };
}

async function sample({ context, url, thread }) {
  const direct = await visit(context, `${url}#/t/${thread}`);
  await direct.page.close();
  const { page, loaded } = await visit(context, url);
  const opened = await page.evaluate(openThread, thread);

  // Frame times cannot fall below the display's interval, so the main thread's busy time is measured too.
  const devtools = await context.newCDPSession(page);
  await devtools.send("Performance.enable", { timeDomain: "threadTicks" });
  const busy = async () => (await devtools.send("Performance.getMetrics")).metrics.find(({ name }) => name === "TaskDuration").value * 1000;
  const before = await busy();
  const frames = await page.evaluate(scrollBack, { target: MESSAGES - SCROLLED_MESSAGES, step: PIXELS_PER_FRAME });
  const work = (await busy()) - before;
  await page.close();
  return {
    "Page load to list": loaded,
    "Page load to messages": direct.loaded,
    "Click to messages": opened,
    "Scroll: total": frames.reduce((sum, frame) => sum + frame),
    "Scroll: main thread CPU": work,
    "Scroll: median frame": quantile(frames, 0.5),
    "Scroll: 95th percentile frame": quantile(frames, 0.95),
  };
}

function report(clients) {
  const line = (name, ...cells) => console.log(name.padEnd(30) + cells.map((cell) => cell.padStart(22)).join(""));
  console.log(`${MESSAGES} cached messages, ${SCROLLED_MESSAGES} scrolled. Median (range) of ${ROUNDS} rounds, in milliseconds.`);
  line("", RELEASE, "current", "current / released");
  for (const name of Object.keys(clients[0].samples[0])) {
    const [released, current] = clients.map(({ samples }) => samples.map((values) => values[name]));
    const summary = (values) => `${quantile(values, 0.5).toFixed(1)} (${quantile(values, 0).toFixed(0)}-${quantile(values, 1).toFixed(0)})`;
    line(name, summary(released), summary(current), (quantile(current, 0.5) / quantile(released, 0.5)).toFixed(2));
  }
}

test("opening and scrolling a long cached conversation", { timeout: 900_000 }, async (t) => {
  const clients = await Promise.all([await unpackRelease(RELEASE), DIST].map((dist) => prepare(t, dist)));
  console.log(`The profiles are ready after ${process.uptime().toFixed(0)} s.`);
  for (const client of clients) await sample(client);
  for (let round = 0; round < ROUNDS; round++) {
    for (const client of round % 2 === 0 ? clients : clients.toReversed()) client.samples.push(await sample(client));
  }
  report(clients);
});
