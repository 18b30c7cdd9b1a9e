// The installed app on a phone: reactions while offline, and content that other apps share.

import assert from "node:assert/strict";
import { composer, leaveEarlier, message, openBrowser, shared, signInAnew, stage, test } from "../harness.mjs";
import { choose, create, eventually, member, open, post } from "../support/messaging.mjs";
import { HOSTILE, look, PHONE } from "../support/look.mjs";

const all = stage();
const INSTALLED = { ...PHONE, serviceWorkers: "allow" };
const installed = (page) =>
  eventually("the service worker is active", () => page.evaluate(() => navigator.serviceWorker.controller !== null));
const people = shared(async () => {
  const [ann, ben] = [await member(all, "Ann Smith", INSTALLED), await member(all, "Ben Okafor")];
  await create(ben, "encrypted", "Hikers", [ann]);
  for (const { page } of [ann, ben]) await open(page, "Hikers");
  await post(ben.page, "Lake?");
  await message(ann.page, "Lake?").waitFor();
  await installed(ann.page);
  return { ann, ben, page: ann.page };
});

async function offline(run) {
  all.site.cut(true);
  await run().finally(() => all.site.cut(false));
}

/** Submits the form that the manifest describes, as the operating system does. */
async function share(page, fields, names = []) {
  const target = await page.evaluate(async () => (await (await fetch("manifest.webmanifest")).json()).share_target);
  assert.ok(target, "the manifest has a share target");
  await page.goto("about:blank");
  const submit = ({ action, method, enctype, params, fields, names }) => {
    const form = document.body.appendChild(Object.assign(document.createElement("form"), { action, method, enctype }));
    const add = (properties) => form.append(Object.assign(document.createElement("input"), properties));
    for (const [name, value] of Object.entries(fields)) add({ name: params[name], value });
    const transfer = new globalThis.DataTransfer();
    for (const name of names) transfer.items.add(new globalThis.File([`Content of ${name}`], name, { type: "text/plain" }));
    add({ type: "file", name: params.files[0].name, files: transfer.files });
    form.submit();
  };
  await page.evaluate(submit, { ...target, action: new URL(target.action, all.site.url).href, fields, names });
  return page.getByRole("region", { name: "Share to a chat" });
}

const reaction = (page, name) => message(page, "Lake?").getByRole("button", { name, exact: true });

test("an open chat shows that it is offline, and reactions wait across reloads and tabs", async () => {
  const { ann, ben, page } = await people();
  await offline(async () => {
    await page.locator(".conversation").getByText("You are offline").waitFor();
    await choose(page, "Lake?", "👍");
    await reaction(page, "👍, 1 person. Waiting to be sent").waitFor();
    await page.reload();
    await reaction(page, "👍, 1 person. Waiting to be sent").waitFor();
    const tab = await ann.context.newPage();
    await tab.goto(page.url());
    await choose(tab, "Lake?", "😂");
    await reaction(page, "😂, 1 person. Waiting to be sent").waitFor();
    await tab.close();
    await look(page, "waiting-reactions");
    const reject = (route) =>
      route.request().postData().includes("😂") ? route.fulfill({ status: 422, json: { code: "too_many_reactions" } }) : route.continue();
    await ann.context.route("**/reactions", reject);
  });
  for (const one of [page, ben.page]) await reaction(one, "👍, 1 person").waitFor();
  const failure = page.getByRole("alert").filter({ hasText: "Not sent: This message has too many reactions." });
  await failure.waitFor();
  await look(page, "rejected-reaction");
  await ann.context.unrouteAll();
  await failure.getByRole("button", { name: "Try again" }).click();
  await reaction(ben.page, "😂, 1 person").waitFor();
  await failure.waitFor({ state: "detached" });
});

test("text and files that are shared offline join the draft, and are sent only on request", async () => {
  const { ben, page } = await people();
  await composer(page).fill("Look:");
  await open(page, "Hikers");
  await offline(async () => {
    const picker = await share(page, { title: "Route", text: HOSTILE }, ["route.txt"]);
    await picker.getByText("route.txt").waitFor();
    await look(page, "share");
    await picker.getByRole("button", { name: "Hikers" }).click();
    await page.getByRole("list", { name: "Files to send" }).getByText("route.txt").waitFor();
    assert.equal(await composer(page).inputValue(), `Look:\nRoute\n${HOSTILE}`);
    assert.equal(await message(page, "Route").count(), 0);
    await post(page);
    await message(page, "Route").waitFor();
  });
  await message(ben.page, "Route").getByText("route.txt").waitFor();

  await share(page, {}, Array(17).fill("a.txt"));
  await page.getByText("You can share up to 16 files").waitFor();
});

test("a share waits for the sign-in, and can be discarded", async () => {
  const { ann } = await people();
  const page = await (await openBrowser(all, INSTALLED)).newPage();
  await page.goto(all.site.url);
  await installed(page);
  const picker = await share(page, { url: "https://example.com/lake" });
  await page.getByText("Sign in to choose a chat").waitFor();
  await signInAnew(all, ann, page);
  await leaveEarlier(page);
  await picker.getByText("https://example.com/lake").waitFor();
  await picker.getByRole("button", { name: "Discard" }).click();
  await picker.waitFor({ state: "detached" });
  await page.reload();
  await open(page, "Hikers");
  assert.equal(await composer(page).inputValue(), "");
});
