// Slash commands, incoming webhooks and the export of a readable group, on a desktop and on a phone.
//
// SCREENSHOTS names a directory for pictures of the pages that are checked.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { composer, idOf, message, programOf, shared, signUp, stage, test, writeTo } from "../harness.mjs";
import { violationsOf } from "../support/axe.mjs";

const all = stage();
const PHONE = { viewport: { width: 360, height: 640 }, hasTouch: true, isMobile: true };

async function look(page, name) {
  await page.emulateMedia({ reducedMotion: "reduce" });
  if (process.env.SCREENSHOTS) await page.screenshot({ path: join(process.env.SCREENSHOTS, `${name}.png`) });
  assert.deepEqual(await violationsOf(page), [], name);
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), `${name} fits the window`);
}

/** Ann, the admin of a readable group, uses a desktop. Ben uses a phone. Each has registered commands. */
const signUpUsers = shared(async () => {
  const [ann, ben] = [await signUp(all, "Ann Smith"), await signUp(all, "Ben Okafor", PHONE)];
  const [asAnn, asBen] = [await programOf(all, ann), await programOf(all, ben)];
  await asAnn("PUT", "/v1/users/me/commands", { commands: [{ name: "poll", description: "Starts a poll with a description that is longer than a phone is wide", usage: "<question>" }] });
  await asBen("PUT", "/v1/users/me/commands", { commands: [{ name: "deploy", description: "Deploys <b>a service</b>", usage: "<service>" }, { name: "debug" }, { name: "status" }] });
  await asAnn("POST", "/v1/threads", { type: "GROUP", title: "Releases", participants: [await idOf(ben.page)], encryption: "server" });
  for (const { page } of [ann, ben]) await page.getByRole("link", { name: /Releases/ }).click();
  return { ann, ben };
});

test("slash commands are suggested, and chosen by keyboard or by touch", async () => {
  const { ann, ben } = await signUpUsers();
  const { page } = ann;
  const [field, list] = [composer(page), page.getByRole("listbox", { name: "Commands" })];
  const active = () => field.evaluate((input) => document.getElementById(input.getAttribute("aria-activedescendant"))?.querySelector(".name").textContent);
  await field.fill("/De");
  await list.getByText("Deploys <b>a service</b>").waitFor();
  assert.deepEqual(await list.locator(".name").allTextContents(), ["/debug", "/deploy"]);
  await look(page, "commands-desktop");
  await field.press("ArrowUp");
  assert.equal(await active(), "/deploy");
  await field.press("Enter");
  await page.locator(".composer").getByText("/deploy <service>").waitFor();
  assert.equal(await field.inputValue(), "/deploy ");
  await page.keyboard.type("web");
  await field.press("Enter");
  await message(ben.page, "/deploy web").waitFor();

  await field.fill("/s");
  await list.waitFor();
  await field.press("Escape");
  await list.waitFor({ state: "detached" });
  assert.equal(await active(), undefined);
  await page.keyboard.type("t");
  await list.waitFor();
  await field.press("Tab");
  assert.equal(await field.inputValue(), "/status ");
  await field.press("Backspace");
  await list.waitFor();
  await field.press("Enter");
  await message(ben.page, "/status").waitFor();

  await composer(ben.page).fill("/");
  const option = ben.page.getByRole("option", { name: /poll.*Ann Smith/ });
  await option.waitFor();
  await look(ben.page, "commands-phone");
  await option.tap();
  assert.equal(await composer(ben.page).inputValue(), "/poll ");
  assert.ok(await composer(ben.page).evaluate((input) => input === document.activeElement));
});

test("an admin creates and revokes an incoming webhook, and a member exports the chat", async () => {
  const { ann, ben } = await signUpUsers();
  const { page } = ann;
  await page.getByRole("button", { name: "Details", exact: true }).click();
  await page.getByRole("button", { name: "Incoming webhooks" }).click();
  await page.getByText("This group has no webhooks.").waitFor();
  await page.getByLabel("Name of the service").fill("Build server");
  await page.getByRole("button", { name: "Create webhook" }).click();
  const url = await page.getByLabel("Webhook URL").inputValue();
  const revoke = page.getByRole("button", { name: "Revoke: Build server" });
  await revoke.waitFor();
  await look(page, "webhooks");
  const post = async () => (await fetch(url, { method: "POST", headers: { "Content-Type": "application/json", "Idempotency-Key": crypto.randomUUID() }, body: '{"text":"Build passed"}' })).status;
  assert.equal(await post(), 200);
  await message(ben.page, "Build passed").waitFor();
  await page.locator('.message:not(.own)[aria-label^="Build server (Webhook)"]').waitFor();
  await revoke.click();
  await page.getByRole("button", { name: "Revoke", exact: true }).click();
  await page.getByText("This group has no webhooks.").waitFor();
  assert.ok([401, 404].includes(await post()));
  await page.getByRole("dialog", { name: "Incoming webhooks" }).getByRole("button", { name: "Close" }).click();

  await ben.page.getByRole("button", { name: "Details", exact: true }).tap();
  await ben.page.getByRole("button", { name: "Export chat" }).waitFor();
  assert.equal(await ben.page.getByRole("button", { name: "Incoming webhooks" }).count(), 0);
  await ben.page.getByRole("button", { name: "Export chat" }).tap();
  for (const [format, name] of [[/HTML/, "Releases.html"], [/JSON Lines/, "Releases.jsonl"]]) {
    await ben.page.getByRole("radio", { name: format }).check();
    await ben.page.getByRole("button", { name: "Prepare file" }).tap();
    await ben.page.getByText("Your file is ready.").waitFor();
    const [download] = await Promise.all([ben.page.waitForEvent("download"), ben.page.getByRole("button", { name: "Download" }).tap()]);
    assert.equal(download.suggestedFilename(), name);
    assert.match(await readFile(await download.path(), "utf8"), /Build passed/);
  }
  await look(ben.page, "export-phone");

  await writeTo(page, ben);
  await page.getByPlaceholder("Encrypted message").waitFor();
  await page.getByRole("button", { name: "Details", exact: true }).click();
  await page.getByRole("button", { name: "Verify encryption" }).waitFor();
  assert.equal(await page.getByRole("button", { name: /Export chat|Incoming webhooks/ }).count(), 0);
});
