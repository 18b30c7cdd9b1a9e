// The current client opens a browser profile that the released client wrote on the same origin. The peer stays on the released client.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { composer, message, send, stage, test, WAIT_MS } from "../harness.mjs";
import { member, sent } from "../support/messaging.mjs";
import { DIST, serve } from "../support/serve.mjs";
import { unpackRelease } from "./build.mjs";
import { checkFile, open, replyPanel, safetyNumber, writeProfile } from "./profile.mjs";

const all = stage();
const HISTORY = ["hello", "cached.txt", "rejected"];
const UNSENT = ["response lost", "disappearing", "permanent", "uploaded.txt", "offline.txt"];

/** Checks all displayed messages. A placeholder, such as that of a deleted message, counts as one. */
async function checkMessages(page, texts) {
  for (const text of texts) await message(page, text).first().waitFor();
  const read = (rows) => rows.map((row) => (row.querySelector(".content .text") ?? row).textContent);
  assert.deepEqual(await page.locator(".message").evaluateAll(read), texts);
}

/** Lets the service worker install the current build, and then opens it without a network. */
async function upgrade(context) {
  all.site.deploy();
  const page = await context.newPage();
  // This page has the client's origin, and does not start it.
  await page.goto(new URL("icon.svg", all.site.url).href);
  await page.evaluate(async (limit) => {
    const registration = await navigator.serviceWorker.ready;
    await registration.update();
    const worker = registration.installing ?? registration.waiting ?? registration.active;
    await new Promise((resolve, reject) => {
      worker.onstatechange = () => worker.state === "activated" && resolve();
      worker.onstatechange();
      setTimeout(() => reject(new Error(`the service worker is ${worker.state}`)), limit);
    });
  }, WAIT_MS);
  all.site.cut(true);
  const response = await page.goto(all.site.url);
  assert.equal(await response.text(), await readFile(join(DIST, "index.html"), "utf8"), "the page is that of the current build");
  return page;
}

async function checkOffline(page, id) {
  await open(page, id);
  await checkMessages(page, [...HISTORY, ...UNSENT]);
  assert.equal(await page.locator(".message").getByRole("img", { name: "Waiting to be sent" }).count(), UNSENT.length);
  assert.equal(await composer(page).inputValue(), `a draft for ${id}`);
  await checkFile(page, "cached.txt");
  await message(page, "hello").getByRole("button", { name: "1 reply" }).click();
  await replyPanel(page).getByText("kept reply").waitFor();
  await replyPanel(page).getByText("This message was deleted").waitFor();
  await page.getByRole("button", { name: "Close thread" }).click();
}

async function checkDelivery(page, peer, id) {
  await Promise.all([open(page, id), open(peer.page, id)]);
  await sent(page, "offline.txt");
  // A thread is ordered, so a duplicate would arrive before these messages.
  await send(page, "new question");
  await message(peer.page, "new question").waitFor();
  await send(peer.page, "new answer");
  const delivered = [...UNSENT, "new question", "new answer"];
  await checkMessages(page, [...HISTORY, ...delivered]);
  await checkMessages(peer.page, ["hello", "hide this", "cached.txt", ...delivered]);
  for (const text of UNSENT) await sent(page, text);
  await message(page, "rejected").getByText("Not sent (error: a_new_code).").waitFor();
  for (const name of ["uploaded.txt", "offline.txt"]) await checkFile(peer.page, name);

  // The history has three messages and two replies. A control message here would mean that a device could not decrypt something.
  const committed = (await peer.api("GET", `/v1/threads/${id}/messages`)).messages.reverse().slice(5);
  const lifetimes = committed.map(({ created_at, expires_at }) => expires_at && (Date.parse(expires_at) - Date.parse(created_at)) / 1000);
  assert.deepEqual(lifetimes, [3600, 3600, null, null, null, null, null]);
}

async function checkProfile(release, t) {
  const released = await unpackRelease(release);
  const peerSite = await serve(all.cluster.ports);
  t.after(() => peerSite.close());
  for (const site of [all.site, peerSite]) site.deploy(released);
  const peer = await member({ ...all, site: peerSite }, "Ben Okafor");
  const { context, user, threads, digits } = await writeProfile(all, peer);
  const devices = async () => (await peer.api("GET", `/v1/users/${user}/devices`)).devices.map((it) => [it.device_id, it.registration_id]);
  const before = await devices();

  const page = await upgrade(context);
  for (const thread of threads) await checkOffline(page, thread);
  assert.equal(await page.locator("html").getAttribute("data-theme"), "dark");

  // The second start reads what the first one migrated.
  await page.goto("about:blank");
  all.site.cut(false);
  await page.goto(all.site.url);
  for (const thread of threads.toReversed()) await checkDelivery(page, peer, thread);

  assert.deepEqual(await devices(), before);
  assert.match(digits, /^\d{60}$/);
  for (const side of [page, peer.page]) {
    assert.deepEqual(await side.getByRole("alert").allInnerTexts(), [], "there is no warning about devices or keys");
    assert.equal(await safetyNumber(side), digits);
  }
  await page.getByRole("dialog", { name: "Verify encryption" }).getByText("Verified", { exact: true }).waitFor();
}

for (const release of ["a5212f19", "559b8c6c", "10548a96", "cb330720"]) {
  test(`a profile of ${release} keeps its session, keys, history, settings and unsent messages`, (t) => checkProfile(release, t));
}
