// Helpers for the tests of mentions, reply threads and everyday messaging.

import assert from "node:assert/strict";
import { idOf, message, programOf, signUp, WAIT_MS } from "../harness.mjs";

export { look, PHONE } from "./look.mjs";

export async function eventually(what, check) {
  for (const until = Date.now() + WAIT_MS; !(await check()); await new Promise((resolve) => setTimeout(resolve, 100))) assert.ok(Date.now() < until, what);
}

/** Waits until a table of the account has a row that `matches`. */
export function stored(page, suffix, table, matches) {
  const read = async ([suffix, table]) => {
    const done = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
    const database = await done(indexedDB.open(`messenger.${JSON.parse(localStorage.getItem("messenger.current"))}${suffix}`));
    return done(database.transaction(table).objectStore(table).getAll()).finally(() => database.close());
  };
  return eventually(`a row is stored in ${table}`, async () => (await page.evaluate(read, [suffix, table])).some(matches));
}

/** Signs a user up, and waits until their device can receive encrypted messages. `api` sends requests in their name. */
export async function member(all, name, options) {
  const person = await signUp(all, name, options);
  const [id, api] = [await idOf(person.page), await programOf(all, person)];
  await eventually(`${name} has keys`, async () => (await api("GET", `/v1/users/${id}/devices`)).devices.some(({ has_keys }) => has_keys));
  return { ...person, id, api };
}

export const KINDS = { encrypted: { type: "GROUP" }, readable: { type: "GROUP", encryption: "server" }, channel: { type: "CHANNEL", visibility: "public" } };

export async function create(owner, kind, title, others) {
  return (await owner.api("POST", "/v1/threads", { ...KINDS[kind], title, participants: others.map(({ id }) => id) })).id;
}

export const row = (page, title) => page.getByRole("navigation").getByRole("link", { name: title });

export async function toList(page) {
  await page.evaluate(() => (location.hash = "#/"));
  await page.locator(".conversation").waitFor({ state: "detached" });
}

export async function open(page, title) {
  await toList(page);
  await row(page, title).click();
  await page.getByRole("heading", { name: title }).waitFor();
}

/** Sends with the button, because Enter starts a new line on a phone. `within` is a page or the reply panel. */
export async function post(within, text) {
  if (text !== undefined) await within.locator(".composer textarea").fill(text);
  await within.getByRole("button", { name: "Send", exact: true }).click();
}

export const sent = (page, text) => message(page, text).getByRole("img", { name: /^(Sent|Delivered|Read)/ }).waitFor();

export async function choose(page, text, item) {
  await message(page, text).last().click({ button: "right", position: { x: 4, y: 12 } });
  await page.getByRole("menuitem", { name: item, exact: true }).click();
}

export async function chatAction(page, item) {
  await page.getByRole("button", { name: "Chat actions" }).click();
  await page.getByRole("menuitem", { name: item }).click();
}
