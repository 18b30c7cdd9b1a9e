// Writes a browser profile by using the released client. The test reads its databases only to wait for writes, and never changes them.

import assert from "node:assert/strict";
import { attach, composer, idOf, message, saved, send, signUpByForm, writeTo } from "../harness.mjs";
import { choose, create, eventually, post, sent, stored, toList } from "../support/messaging.mjs";
import { sendOverRest } from "../support/sends.mjs";

const SENDS = /\/v1\/threads\/[^/]+\/messages(\?|$)/;

export const fileOf = (name) => ({ name, mimeType: "text/plain", buffer: Buffer.from(`the contents of ${name}`) });

export const replyPanel = (page) => page.getByRole("complementary", { name: "Thread" });

export async function open(page, thread) {
  await toList(page);
  await page.locator(`.thread[href$="${thread}"]`).click();
  await composer(page).waitFor();
}

export async function checkFile(page, name) {
  const { bytes } = await saved(page, () => page.getByRole("button", { name: `Save ${name}` }).click());
  assert.deepEqual(bytes, fileOf(name).buffer);
}

/** Opens the verification dialog, and returns its digits. */
export async function safetyNumber(page) {
  await page.getByRole("button", { name: "Details", exact: true }).click();
  await page.getByRole("button", { name: "Verify encryption" }).click();
  return (await page.locator(".digits").innerText()).replace(/\D/g, "");
}

export async function closeDialogs(page) {
  await eventually("the dialogs are closed", async () => {
    if ((await page.getByRole("dialog").count()) === 0) return true;
    await page.keyboard.press("Escape");
  });
}

async function queue(page, text) {
  await send(page, text);
  await message(page, text).waitFor();
}

/** The file's name is also the text of its message. */
async function queueFile(page, name) {
  await attach(page, "File", [fileOf(name)]);
  await page.getByText(name).first().waitFor();
  await queue(page, name);
}

async function remove(page, text, action) {
  await choose(page, text, action);
  await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
  await message(page, text).waitFor({ state: "detached" });
}

async function setLifetime(page, name) {
  await page.getByRole("button", { name: "Details", exact: true }).click();
  await page.getByRole("button", { name: "Disappearing messages" }).click();
  await page.getByRole("radio", { name }).click();
  await page.getByRole("dialog", { name: "Disappearing messages" }).waitFor({ state: "hidden" });
  await closeDialogs(page);
}

async function writeHistory(page, peer, id) {
  await open(page, id);
  await queue(page, "hello");
  await open(peer.page, id);
  await message(peer.page, "hello").waitFor();
  await queue(peer.page, "hide this");
  await queueFile(peer.page, "cached.txt");
  await checkFile(page, "cached.txt");
  await remove(page, "hide this", "Delete for me");

  await choose(page, "hello", "Reply in thread");
  for (const text of ["kept reply", "withdrawn reply"]) {
    await post(replyPanel(page), text);
    await sent(page, text);
  }
  await remove(page, "withdrawn reply", "Delete");
  await page.getByRole("button", { name: "Close thread" }).click();

  const json = { status: 409, code: "a_new_code", title: "Conflict", retryable: false };
  await page.route(SENDS, (route) => (route.request().method() === "POST" ? route.fulfill({ status: 409, json }) : route.fallback()));
  await send(page, "rejected");
  await message(page, "rejected").getByRole("img", { name: "Not sent" }).waitFor();
  await page.unroute(SENDS);
}

/** Lets the server commit the first message of each thread, and loses all responses. Returns the URLs of the committed requests. */
async function loseResponses(page) {
  const committed = new Set();
  await page.route(SENDS, async (route, request) => {
    if (request.method() !== "POST") return route.fallback();
    if (!committed.has(request.url()) && (await route.fetch()).ok()) committed.add(request.url());
    await route.abort();
  });
  return committed;
}

async function writeUnsent(page, id, committed) {
  await open(page, id);
  await setLifetime(page, "1 hour");
  await queue(page, "response lost");
  await eventually("the server has committed the message", () => [...committed].some((url) => url.includes(id)));
  await queue(page, "disappearing");
  // The lifetime of these messages can now come only from their own records.
  await setLifetime(page, "Off");
  await queue(page, "permanent");
  await queueFile(page, "uploaded.txt");
  await stored(page, ".files", "copies", (copy) => copy.thread === id && copy.message === "");
}

async function writeOffline(page, id) {
  await open(page, id);
  await queueFile(page, "offline.txt");
  await stored(page, ".files", "sending", ({ thread }) => thread === id);
  await composer(page).fill(`a draft for ${id}`);
  await stored(page, "", "threads", ({ draft }) => draft === `a draft for ${id}`);
}

/** Signs Ann up, and gives her the same history and unsent messages in an encrypted and a readable chat with `peer`. Closes her page. */
export async function writeProfile(all, peer) {
  const { page, context } = await signUpByForm(all, "Ann Smith", { serviceWorkers: "allow" });
  let dropsFrames = false;
  await page.routeWebSocket(/realtime/, (socket) => socket.connectToServer().onMessage((frame) => dropsFrames || socket.send(frame)));
  await page.waitForFunction(() => navigator.serviceWorker.controller !== null);
  // The route applies only to a new document.
  await page.reload();
  await sendOverRest(page);

  await page.getByRole("button", { name: "Settings" }).click();
  await page.getByRole("button", { name: "Appearance", exact: true }).click();
  await page.getByRole("radio", { name: "Dark" }).click();
  await closeDialogs(page);

  const user = await idOf(page);
  await writeTo(page, peer);
  const threads = [page.url().split("/").at(-1), await create(peer, "readable", "Readable", [{ id: user }])];
  const digits = await safetyNumber(page);
  await page.getByRole("button", { name: "Mark as verified" }).click();
  // The dialog closes once the verification is stored.
  await page.getByRole("dialog", { name: "Verify encryption" }).waitFor({ state: "hidden" });
  await closeDialogs(page);
  for (const thread of threads) await writeHistory(page, peer, thread);

  dropsFrames = true;
  const committed = await loseResponses(page);
  for (const thread of threads) await writeUnsent(page, thread, committed);
  all.site.cut(true);
  for (const thread of threads) await writeOffline(page, thread);
  await page.close();
  all.site.cut(false);
  return { context, user, threads, digits };
}
