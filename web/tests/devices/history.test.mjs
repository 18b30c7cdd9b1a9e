// Message history survives a password reset, and the client warns before history can be lost.

import assert from "node:assert/strict";
import { composer, escrowed, message, PASSWORD, programOf, resetPassword, send, signIn, signUp, signUpByForm, stage, test, writeTo } from "../harness.mjs";

const INSECURE = "messenger.test";
const all = stage({ flags: [`--host-resolver-rules=MAP ${INSECURE} 127.0.0.1`] });

/** Two users who have exchanged a message each. */
async function pair() {
  const [ann, ben] = [await signUp(all, "Ann Smith"), await signUp(all, "Ben Okafor")];
  await writeTo(ann.page, ben);
  await send(ann.page, "the first secret");
  await ben.page.getByRole("link", { name: "Ann Smith" }).click();
  await send(ben.page, "the second secret");
  await message(ann.page, "the second secret").waitFor();
  await message(ben.page, "the second secret").getByRole("img", { name: "Read" }).waitFor();
  await escrowed(ann.page);
  return { ann, ben };
}

async function signInHere(page, { username }) {
  await page.getByLabel("Username or email address").fill(username);
  await page.getByLabel("Password", { exact: true }).fill(PASSWORD);
  await page.getByRole("button", { name: "Sign in" }).click();
}

async function openSignOut(page) {
  await page.getByRole("button", { name: "Settings" }).click();
  await page.getByRole("button", { name: "Sign out" }).click();
  return page.getByRole("dialog", { name: "Sign out of this device?" });
}

/** Everything in the origin's IndexedDB and local storage as text, with `CryptoKey` in place of each usable key. */
function stored(page) {
  return page.evaluate(async () => {
    const done = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
    const rows = [{ ...localStorage }];
    for (const { name } of await indexedDB.databases()) {
      const database = await done(indexedDB.open(name));
      for (const table of database.objectStoreNames) rows.push(await done(database.transaction(table).objectStore(table).getAll()));
      database.close();
    }
    return JSON.stringify(rows, (_, value) => (value instanceof window.CryptoKey ? "CryptoKey" : value));
  });
}

test("after a password reset, messages are locked until the same user signs in again", async () => {
  const { ann, ben } = await pair();
  const { page } = ann;
  await composer(page).fill("a secret draft");
  await page.getByText("Draft:").waitFor();
  const second = await ann.context.newPage();
  await second.goto(all.site.url);
  await second.getByRole("link", { name: "Ben Okafor" }).waitFor();
  const { entries } = await (await programOf(all, ann))("GET", "/v1/users/me/data?prefix=unlock.");
  assert.equal(entries.length, 1);

  await resetPassword(all, ann.username);
  for (const tab of [page, second]) await tab.getByText("This browser has a locked copy of your messages.").waitFor();
  await second.close();
  const left = await stored(page);
  for (const trace of ["CryptoKey", entries[0].value, "secret draft", "Okafor"]) assert.ok(!left.includes(trace), `${trace} is in ${left}`);

  // Another user of the browser gets a new device, and leaves the locked messages intact.
  const cleo = await signUp(all, "Cleo Hart");
  await cleo.context.close();
  await signInHere(page, cleo);
  await page.getByRole("button", { name: "Not now" }).click();
  await page.getByRole("heading", { name: "No conversations yet" }).waitFor();
  await (await openSignOut(page)).getByRole("button", { name: "Sign out" }).click();
  await send(ben.page, "while you were away");
  await message(ben.page, "while you were away").getByText("Ann Smith isn’t signed in on any device.").waitFor();

  await signInHere(page, ann);
  await page.getByRole("link", { name: "Ben Okafor" }).click();
  for (const text of ["the first secret", "the second secret", "while you were away"]) await message(page, text).waitFor();
  assert.equal(await composer(page).inputValue(), "a secret draft");
  await send(page, "I am back");
  await message(ben.page, "I am back").waitFor();

  // The same happens if the browser is closed during the reset.
  await page.goto("about:blank");
  await resetPassword(all, ann.username);
  await page.goto(all.site.url);
  await page.getByText("You were signed out.").waitFor();
  await signInHere(page, ann);
  await page.getByRole("link", { name: "Ben Okafor" }).click();
  await send(page, "back again");
  for (const text of ["the first secret", "I am back"]) await message(page, text).waitFor();
  await message(ben.page, "back again").waitFor();
});

test("a device that is signed out from another device loses its messages", async () => {
  const { ann } = await pair();
  const other = await signIn(all, ann);
  await other.getByRole("button", { name: "Settings" }).click();
  await other.getByRole("button", { name: "Devices" }).click();
  await other.getByRole("button", { name: /^Sign out ./ }).click();
  await other.getByRole("dialog", { name: /\?$/ }).getByRole("button", { name: "Sign out" }).click();
  await other.getByRole("dialog", { name: /\?$/ }).waitFor({ state: "detached" });
  await other.getByRole("button", { name: /^Sign out ./ }).waitFor({ state: "detached" });
  await ann.page.getByText("You were signed out.").waitFor();
  await signInHere(ann.page, ann);
  await ann.page.getByRole("button", { name: "Not now" }).click();
  await ann.page.getByRole("link", { name: "Ben Okafor" }).click();
  await ann.page.getByText("Messages from before you signed in on this device").waitFor();
  assert.equal(await message(ann.page, "the first secret").count(), 0);
});

test("the client warns of eviction, suggests a backup, and offers one before the only copy is deleted", async () => {
  const { ann: { page } } = await pair();
  const warning = page.getByRole("note").filter({ hasText: "This browser may delete your messages" });
  assert.equal(await warning.count(), 0, "the warning is only for WebKit");
  await page.addInitScript(() => Object.defineProperty(navigator, "vendor", { value: "Apple Computer, Inc." }));
  await page.reload();
  await warning.getByRole("button", { name: "Dismiss" }).click();
  const suggestion = page.getByText("you could lose this chat");
  await page.reload();
  await suggestion.waitFor();
  assert.equal(await warning.count(), 0);

  const dialog = await openSignOut(page);
  await dialog.getByText("Signing out permanently deletes the only copy.").waitFor();
  await dialog.getByRole("button", { name: "Save my messages first" }).click();
  await page.getByRole("button", { name: "Use a recovery key" }).click();
  await page.getByLabel("I’ve saved my key").check();
  await page.getByRole("button", { name: "Done" }).click();
  await page.getByRole("dialog", { name: "Backup", exact: true }).getByRole("button", { name: "Back", exact: true }).click();
  await dialog.getByText("You’ll need your recovery key").waitFor();
  await suggestion.waitFor({ state: "detached" });
  await dialog.getByRole("button", { name: "Sign out" }).click();
  await page.getByText("Welcome back").waitFor();
  assert.doesNotMatch(await stored(page), /sealed/, "a voluntary sign-out retains nothing");
});

test("a page without HTTPS and a browser without IndexedDB work, and say that they keep nothing", async () => {
  const url = all.site.url.replace("127.0.0.1", INSECURE);
  const dan = await signUpByForm({ ...all, site: { url } }, "Dan Ruiz");
  await dan.page.getByRole("note").filter({ hasText: "This page doesn’t use HTTPS." }).waitFor();

  const broken = {
    async newContext(options) {
      const context = await all.browser.newContext(options);
      await context.addInitScript(() => {
        indexedDB.open = () => {
          throw new DOMException("storage is disabled", "SecurityError");
        };
      });
      return context;
    },
  };
  const eve = await signUpByForm({ ...all, browser: broken }, "Eve Long");
  await eve.page.getByRole("note").filter({ hasText: "This browser can’t store messages." }).waitFor();
  await writeTo(eve.page, dan);
  await send(eve.page, "from memory");
  await dan.page.getByRole("link", { name: "Eve Long" }).getByText("from memory").waitFor();
  await eve.page.reload();
  await eve.page.getByText("You were signed out.").waitFor();
  await eve.page.getByText("Your messages are no longer in this browser.").waitFor();
});
