// Steps that the tests of groups and channels share.

import assert from "node:assert/strict";
import { composer, PASSWORD } from "../harness.mjs";

export const button = (scope, name) => scope.getByRole("button", { name, exact: true });

export const dialog = (page, name) => page.getByRole("dialog", { name, exact: true });

/** A chat's row in the list. */
export const row = (page, title) => page.locator(".side").getByRole("link", { name: title });

/** Shows the list, which an open chat covers on a phone. */
export async function toList(page) {
  const back = page.locator(".conversation .to-list");
  if (await back.isVisible()) await back.click();
  await page.locator(".side").waitFor();
}

export async function openChat(page, title) {
  await toList(page);
  await row(page, title).click();
  await page.locator(".conversation").getByRole("heading", { name: title }).waitFor();
}

/** Opens the details of the open chat, and then one of their entries. Returns the dialog on top. */
export async function details(page, entry) {
  await button(page.locator(".conversation"), "Details").click();
  await dialog(page, "Details").waitFor();
  if (entry === undefined) return dialog(page, "Details");
  await dialog(page, "Details").getByRole("button", { name: entry }).click();
  return dialog(page, entry);
}

export async function closeDialogs(page) {
  await button(page.locator("dialog").last(), "Close").click();
  await page.locator("dialog").first().waitFor({ state: "detached" });
  // Wait until the dialogs' history entries are popped, which could otherwise interrupt the next navigation.
  await page.waitForFunction(() => !globalThis.history.state?.over);
}

/** Confirms the question on top with its button `action`. */
export async function confirm(page, action) {
  await button(page.getByRole("dialog", { name: /\?$/ }), action).click();
}

/** Chooses an item from the menu of a member in the open details. */
export async function memberMenu(page, name, item) {
  await button(page, `More: ${name}`).click();
  await page.getByRole("menuitem", { name: item, exact: true }).click();
}

/** Creates an invite link for the open chat, and leaves its dialog open. */
export async function createLink(page, { expires, limit, approval = false } = {}) {
  const links = await details(page, "Invite links");
  if (expires !== undefined) await links.getByLabel("Expires after").selectOption({ label: expires });
  if (limit !== undefined) await links.getByLabel("Use limit").selectOption({ label: limit });
  await links.getByRole("switch", { name: "Require approval" }).setChecked(approval);
  await button(links, "Create link").click();
  return links.getByRole("textbox", { name: "Invite link" }).inputValue();
}

/** Fills in and submits the registration form. */
export async function register(page, name, username) {
  await page.getByLabel("Your name").fill(name);
  await page.getByLabel("Username", { exact: true }).fill(username);
  await page.getByLabel("Password", { exact: true }).fill(PASSWORD);
  await button(page, "Create account").click();
}

/** Asserts that a locator matches nothing. Call it only after the page has displayed the state in question. */
export async function absent(locator) {
  assert.equal(await locator.count(), 0, `${locator} is absent`);
}

/** Sends with the button, because Enter starts a new line on a phone. */
export async function post(page, text) {
  await composer(page).fill(text);
  await button(page, "Send").click();
}
