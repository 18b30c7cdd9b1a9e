// The account's own page: password, address, a copy of all data, and leaving.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { message, PASSWORD, send, signUp, stage, test, writeTo } from "../harness.mjs";

const NEXT = "staple battery horse";
const all = stage();

async function openAccount(page) {
  await page.getByRole("button", { name: "Settings" }).click();
  await page.getByRole("button", { name: "Account", exact: true }).click();
}

test("a password is changed by the one before, and all data can be taken along", async () => {
  const { page, username } = await signUp(all, "Ann Smith");
  await openAccount(page);
  await page.getByRole("button", { name: "Change password" }).click();
  await page.getByLabel("Current password", { exact: true }).fill("wrong password");
  await page.getByLabel("New password", { exact: true }).fill(NEXT);
  await page.getByRole("button", { name: "Save" }).click();
  await page.getByRole("alert").filter({ hasText: "Incorrect password." }).waitFor();
  await page.getByLabel("Current password", { exact: true }).fill(PASSWORD);
  await page.getByRole("button", { name: "Save" }).click();
  await page.getByText("Password changed.").waitFor();

  await page.getByRole("button", { name: "Download my data" }).click();
  await page.getByRole("button", { name: "Prepare file" }).click();
  const began = page.waitForEvent("download");
  await page.getByRole("button", { name: "Download", exact: true }).click();
  const lines = (await readFile(await (await began).path(), "utf8")).trim().split("\n").map(JSON.parse);
  assert.equal(lines.find((line) => line.user)?.user.username, username);
  assert.ok(lines.at(-1).end);
});

test("an email address counts once its code was entered", async () => {
  const { page } = await signUp(all, "Dan Ruiz");
  await openAccount(page);
  await page.getByRole("button", { name: "Email address" }).click();
  const dialog = page.getByRole("dialog", { name: "Email address" });
  await dialog.getByLabel("New email address").fill("dan@example.org");
  await dialog.getByLabel("Password", { exact: true }).fill(PASSWORD);
  await dialog.getByRole("button", { name: "Send code" }).click();
  await dialog.getByRole("textbox", { name: /^Code/ }).fill("AAAA-BBBB-CCCC");
  await dialog.getByRole("button", { name: "Confirm" }).click();
  await page.getByRole("alert").filter({ hasText: "This code is incorrect" }).waitFor();
  const [, code] = await all.cluster.heard(/Confirm your email[^]*?code is (\w{4}-\w{4}-\w{4})/i);
  await dialog.getByRole("textbox", { name: /^Code/ }).fill(code);
  await dialog.getByRole("button", { name: "Confirm" }).click();
  await page.getByText("Your email address has been confirmed.").waitFor();
  await openAccount(page);
  await page.getByRole("button", { name: "Email address dan@example.org" }).waitFor();
});

test("who leaves takes their messages along, if they want that", async () => {
  const [ben, cleo] = [await signUp(all, "Ben Okafor"), await signUp(all, "Cleo Hart")];
  await writeTo(ben.page, cleo);
  await send(ben.page, "for now");
  await cleo.page.getByRole("link", { name: "Ben Okafor" }).click();
  await message(cleo.page, "for now").waitFor();

  await openAccount(ben.page);
  await ben.page.getByRole("button", { name: "Delete account" }).click();
  const dialog = ben.page.getByRole("dialog", { name: "Delete account" });
  await dialog.getByRole("radio", { name: "Delete them for everyone" }).click();
  await dialog.getByLabel("Password", { exact: true }).fill(PASSWORD);
  await dialog.getByRole("button", { name: "Delete account" }).click();
  await ben.page.getByText("Your account has been deleted.").waitFor();
  await ben.page.getByRole("heading", { name: "Sign in" }).waitFor();
  assert.equal(await ben.page.getByText("You were signed out").count(), 0);
  await message(cleo.page, "This message was deleted").waitFor();
});

test("a deletion is reported as one even if the session ends before the response arrives", async () => {
  const { page } = await signUp(all, "Eve Stone");
  await openAccount(page);
  // A slow node makes the page repeat the deletion, but the session ends only once.
  const sessionEnded = page.waitForResponse("**/v1/auth/refresh");
  await page.route("**/v1/users/me", async (route) => {
    if (route.request().method() !== "DELETE") return route.continue();
    const [response] = await Promise.all([route.fetch(), sessionEnded]);
    // This is the network's delay. A page that does not wait for the response signs out during it.
    await page.waitForTimeout(1_000);
    await route.fulfill({ response });
  });
  await page.getByRole("button", { name: "Delete account" }).click();
  const dialog = page.getByRole("dialog", { name: "Delete account" });
  await dialog.getByLabel("Password", { exact: true }).fill(PASSWORD);
  await dialog.getByRole("button", { name: "Delete account" }).click();
  assert.equal(await page.getByText(/Your account has been deleted|You were signed out/).innerText(), "Your account has been deleted.");
  await page.unrouteAll({ behavior: "ignoreErrors" });
});
