// Messages from before a device: handed over from another one by a code, and restored from the backup by its recovery key.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { confirmLink, enterLinkCode, message, send, signInAnew, signUp, stage, test, writeTo } from "../harness.mjs";

const all = stage();
const withoutReceipt = (code) => code.slice(0, 9);

/** Two who have written to each other; the first one is asked about. */
async function acquainted(first, second) {
  const [one, other] = [await signUp(all, first), await signUp(all, second)];
  await writeTo(one.page, other);
  await send(one.page, "before the new device");
  await other.page.getByRole("link", { name: one.name }).click();
  await message(other.page, "before the new device").waitFor();
  await send(other.page, "an answer from before");
  await message(one.page, "an answer from before").waitFor();
  return { one, other };
}

/** Turns the backup on; its recovery key. */
async function beginBackup(page) {
  await page.getByRole("button", { name: "Use a recovery key" }).click();
  const begun = page.getByRole("dialog", { name: "Backup is on" });
  const key = await begun.getByLabel("Recovery key").innerText();
  assert.match(key.replace(/\s+/g, " "), /^\w{4}( \w{4}){6}$/);
  const [file] = await Promise.all([page.waitForEvent("download"), begun.getByRole("button", { name: "Download" }).click()]);
  assert.ok((await readFile(await file.path(), "utf8")).replace(/\W/g, "").includes(key.replace(/\W/g, "")));
  assert.ok(await begun.getByRole("button", { name: "Done" }).isDisabled());
  await begun.getByLabel("I’ve saved my key").check();
  await begun.getByRole("button", { name: "Done" }).click();
  await page.getByText("Your messages are backed up.").waitFor();
  await page.getByRole("button", { name: "Close" }).last().click();
  return key;
}

async function openBackup(page) {
  await page.getByRole("button", { name: "Settings" }).click();
  await page.getByRole("button", { name: "Backup", exact: true }).click();
}

/** What a device reads that has earlier messages, and that it takes part in what is said now. */
async function readsAll(page, { one, other }, now) {
  await page.getByRole("button", { name: "Go to chats" }).click();
  await page.getByRole("link", { name: other.name }).click();
  for (const text of ["before the new device", "an answer from before"]) await message(page, text).waitFor();
  assert.equal(await page.getByText("Messages from before you signed in on this device").count(), 0);
  await send(page, now);
  for (const reader of [one, other]) await message(reader.page, now).waitFor();
}

test("a new device gets the messages by a code that is entered on another one", async () => {
  const both = await acquainted("Ann Smith", "Ben Okafor");
  const { page } = both.one;
  const fresh = await signInAnew(all, both.one);
  await fresh.getByRole("dialog", { name: "Restore your messages" }).getByRole("button", { name: "From another device" }).click();
  const warning = page.getByRole("alert").filter({ hasText: "Unverified device on your account." });
  await warning.filter({ hasText: "is requesting your messages" }).getByRole("button", { name: "This is mine" }).click();
  const shown = fresh.getByLabel("Code for your other device").filter({ hasText: /\d{4} \d{4}/ });

  // Closing the dialog withdraws the code.
  await page.getByLabel("Code", { exact: true }).fill("1");
  await page.keyboard.press("Escape");
  await shown.waitFor({ state: "detached" });
  await warning.getByRole("button", { name: "This is mine" }).click();
  const code = await shown.innerText();
  const dialog = page.getByRole("dialog");

  // A wrong code ends that try, and both go on with another one.
  await dialog.getByLabel("Code", { exact: true }).fill(code.replace(/\d/g, (digit) => String(9 - Number(digit))));
  await dialog.getByRole("button", { name: "Link device" }).click();
  await dialog.getByRole("alert").filter({ hasText: "Incorrect code" }).waitFor();
  await dialog.getByLabel("Code", { exact: true }).waitFor();
  const next = await shown.innerText();
  assert.notEqual(next, code);
  await dialog.getByLabel("Code", { exact: true }).fill(next);
  await dialog.getByRole("button", { name: "Link device" }).click();
  await fresh.getByText("2 messages restored.").waitFor();
  await dialog.getByRole("button", { name: "Done" }).click();
  await warning.waitFor({ state: "detached" });
  await readsAll(fresh, both, "from the new device");
});

test("without a receipt, a new device accepts no key until the user confirms, and discards one that the user declines", async () => {
  const { one } = await acquainted("Gus Falk", "Hal Berg");
  const fresh = await signInAnew(all, one);
  // The new device cannot distinguish this response from a dishonest node's.
  await enterLinkCode(fresh, one.page, withoutReceipt);
  await fresh.getByText("Check your other device before you continue").waitFor();
  assert.ok(await fresh.getByRole("button", { name: "Link this device" }).isDisabled());
  await fresh.getByRole("button", { name: "It doesn’t say that" }).click();
  await fresh.getByRole("alert").filter({ hasText: "This device wasn’t linked" }).waitFor();
  await fresh.getByRole("button", { name: "Close" }).last().click();

  await fresh.reload();
  await openBackup(fresh);
  await fresh.getByText("You have a backup that this device can’t access yet.").waitFor();
  await one.page.getByRole("alert").filter({ hasText: "Unverified device on your account." }).waitFor();
});

test("messages go on coming after the connection was lost, without another code", async () => {
  const both = await acquainted("Eve Lund", "Finn Roth");
  const fresh = await signInAnew(all, both.one);
  await enterLinkCode(fresh, both.one.page, withoutReceipt);
  const lost = [];
  const isRead = /prefix=message\./;
  await fresh.context().route(isRead, (route) => {
    lost.push(route.request().url());
    return route.abort();
  });
  await confirmLink(fresh);
  // After 15 seconds the call is given up, and the next one begins with the backup's key.
  await fresh.waitForRequest((request) => lost.length > 0 && /prefix=backup/.test(request.url()));
  await fresh.context().unroute(isRead);
  await fresh.getByText("2 messages restored.").waitFor();
});

test("a new device gets the messages by the recovery key", async () => {
  const both = await acquainted("Cleo Hart", "Dan Ruiz");
  const { page } = both.one;
  await openBackup(page);
  const key = await beginBackup(page);
  const fresh = await signInAnew(all, both.one);
  await fresh.getByRole("dialog", { name: "Restore your messages" }).getByRole("button", { name: "Use your recovery key" }).click();
  const restore = fresh.getByRole("dialog", { name: "Use your recovery key" });
  const wrong = key.replace(/\w/, (first) => (first === "A" ? "B" : "A"));
  await restore.getByLabel("Recovery key").fill(wrong);
  await restore.getByRole("button", { name: "Restore messages" }).click();
  await restore.getByRole("alert").filter({ hasText: "Incorrect recovery key" }).waitFor();
  await restore.getByLabel("Recovery key").fill(key);
  await restore.getByRole("button", { name: "Restore messages" }).click();
  await fresh.getByText("2 messages restored.").waitFor();
  await readsAll(fresh, both, "from the restored device");

  // One device takes another backup; the other one says so once it has something to add, and goes on with that.
  await openBackup(fresh);
  await fresh.getByRole("button", { name: "Turn off backup" }).click();
  // If the first device uploaded between the two backups, it would report that the backup was turned off.
  let resumeUploads;
  const replaced = new Promise((resolve) => (resumeUploads = resolve));
  await page.route(/\/v1\/users\/me\/data/, (route) => replaced.then(() => route.continue()));
  await fresh.getByRole("dialog", { name: "Delete the backup?" }).getByRole("button", { name: "Delete" }).click();
  const next = await beginBackup(fresh);
  resumeUploads();
  assert.notEqual(next, key);
  await send(page, "for the other backup");
  const told = page.getByRole("status").filter({ hasText: "Your backup was replaced on another device." });
  await told.getByRole("button", { name: "Restore messages" }).click();
  await page.getByRole("button", { name: "Use your recovery key" }).click();
  await page.getByRole("textbox", { name: "Recovery key" }).fill(next);
  await page.getByRole("button", { name: "Restore messages" }).last().click();
  await page.getByText("This device already has all your messages.").waitFor();
  await page.getByRole("button", { name: "Go to chats" }).click();
  await told.waitFor({ state: "hidden" });
});
