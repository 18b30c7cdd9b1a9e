// The server cannot open the backup, and a user without a passkey has other choices. `first-week.test.mjs` covers the usual case.

import assert from "node:assert/strict";
import { createDecipheriv, hkdfSync } from "node:crypto";
import { link, message, PASSWORD, programOf, send, signIn, signInAnew, signUp, stage, test, writeTo } from "../harness.mjs";
import { clearSiteData, protectWithPasskey } from "../support/backup.mjs";
import { look, sent } from "../support/messaging.mjs";
import { addAuthenticator, atLocalhost, signInWithPasskey } from "../support/passkeys.mjs";

const staged = stage();
const TEXTS = ["the first secret", "the second secret"];
const button = (page, name) => page.getByRole("button", { name });

/** Two users who have exchanged messages while the backup was only suggested. Ben has an authenticator. */
async function colleagues(authenticator) {
  const all = atLocalhost(staged);
  const [ann, ben] = [await signUp(all, "Ann Smith"), await signUp(all, "Ben Okafor")];
  await addAuthenticator(ben.page, authenticator);
  await writeTo(ann.page, ben);
  await button(ann.page, "Protect your history").waitFor();
  await send(ann.page, TEXTS[0]);
  await ben.page.getByRole("link", { name: ann.name }).click();
  await send(ben.page, TEXTS[1]);
  await message(ann.page, TEXTS[1]).waitFor();
  return { all, ann, ben };
}

/** The query keeps the script of `signUp` from storing the old session again. */
const signInAgain = (all, user) => signInAnew({ ...all, site: { url: `${all.site.url}?again` } }, user, user.page);

test("nothing that the server receives or stores opens the backup", async () => {
  const { all, ben } = await colleagues({ hasPrf: true });
  const { page } = ben;
  const received = [];
  ben.context.on("request", (request) => received.push(request.url(), request.postData() ?? "", ...Object.values(request.headers())));
  await page.evaluate(() => {
    const { prototype } = window.PublicKeyCredential;
    const original = prototype.getClientExtensionResults;
    prototype.getClientExtensionResults = function () {
      const results = original.call(this);
      window.prfOutput = [...new Uint8Array(results.prf.results?.first)];
      return results;
    };
  });
  await protectWithPasskey(page);
  const secret = Buffer.from(await page.evaluate(() => window.prfOutput));
  await button(page, "Settings").click();
  await button(page, /^Backup$/).click();
  await button(page, "Show recovery key").click();
  const key = (await page.getByRole("group", { name: "Recovery key" }).innerText()).split(/\s+/).join("-");

  // Like the server, this session has the password and every entry.
  const api = await programOf(all, ben);
  const { entries } = await api("GET", "/v1/users/me/data?page_size=100");
  assert.equal(entries.filter(({ name }) => name.startsWith("message.")).length, TEXTS.length);
  const entry = entries.find(({ name }) => name.startsWith("recovery-passkey."));
  const passkey = JSON.parse(Buffer.from(entry.value, "base64"));
  const stored = [...entries.map(({ value }) => value), ...Object.values(passkey)].map((value) => Buffer.from(String(value), "base64"));
  const known = Buffer.concat([...stored, Buffer.from(received.join("\n"))]);
  for (const bytes of [secret, key, key.replaceAll("-", ""), ...TEXTS].map((value) => Buffer.from(value))) {
    for (const form of [bytes, ...["base64", "base64url", "hex"].map((encoding) => bytes.toString(encoding))])
      assert.ok(!known.includes(form));
  }

  const { user_id: user } = await api("GET", "/v1/users/me");
  const wrapped = Buffer.from(passkey.wrappedKey, "base64");
  const unwrap = (candidate) => {
    const derived = Buffer.from(hkdfSync("sha256", candidate, "", `messenger backup passkey|${user}`, 32));
    const cipher = createDecipheriv("aes-256-gcm", derived, wrapped.subarray(0, 12)).setAuthTag(wrapped.subarray(-16));
    return String(Buffer.concat([cipher.update(wrapped.subarray(12, -16)), cipher.final()]));
  };
  assert.equal(unwrap(secret), key);
  for (const candidate of [PASSWORD, user, "messenger backup", ...stored]) assert.throws(() => unwrap(candidate), /authenticate/);

  // The client also rejects an entry that the server has changed.
  wrapped[20] ^= 1;
  const value = Buffer.from(JSON.stringify({ ...passkey, wrappedKey: wrapped.toString("base64") })).toString("base64");
  await api("POST", "/v1/users/me/data", { entries: [{ name: entry.name, value }] });
  await clearSiteData(all, page);
  await signInAgain(all, ben);
  await button(page, "Use a passkey").click();
  await page.getByRole("alert").getByText("This passkey doesn’t unlock your backup.").waitFor();
});

test("the backup's passkey is explained at sign-in, and then restores what arrived without a browser", async () => {
  const { all, ann, ben } = await colleagues({ hasPrf: true });
  const { page } = ben;
  await protectWithPasskey(page);
  await clearSiteData(all, page);
  await send(ann.page, "meanwhile");
  await sent(ann.page, "meanwhile");
  await ann.page.close();
  await page.goto(`${all.site.url}?again`);
  await signInWithPasskey(page);
  assert.match(await page.getByRole("alert").innerText(), /unlocks your message backup.+Keep it/);
  await signInAgain(all, ben);
  for (const name of ["Use a passkey", "Go to chats"]) await button(page, name).click();
  await page.getByRole("link", { name: ann.name }).click();
  for (const text of [...TEXTS, "meanwhile"]) await message(page, text).waitFor();
});

test("with a passkey that does not sync, the setup ends only when the recovery key is saved", async () => {
  const { page } = (await colleagues({ hasPrf: true, isSynced: false })).ben;
  for (const name of ["Protect your history", "Use a passkey"]) await button(page, name).click();
  await page.getByText("This passkey isn’t synced").waitFor();
  assert.ok(await button(page, "Done").isDisabled());
  await page.reload();
  for (const name of ["Protect your history", "Use a recovery key"]) await button(page, name).click();
  await page.getByLabel("I’ve saved my key").check();
  await button(page, "Done").click();
  await button(page, "Protect your history").waitFor({ state: "detached" });
});

test("a link request that does not follow a sign-in appears when the user returns to the old device", async () => {
  const { all, ann } = await colleagues();
  const second = await signIn(all, ann);
  // After a reload, the old device checks once and does not poll.
  const isCheck = (response) => response.url().includes("prefix=link-1.");
  await Promise.all([ann.page.waitForResponse(isCheck), ann.page.reload()]);
  for (const name of ["Settings", /^Backup$/, "Restore your messages", "From another device"]) await button(second, name).click();
  await second.getByText("Waiting for your other device").waitFor();
  await ann.page.evaluate(() => window.dispatchEvent(new window.Event("focus")));
  await link(second, ann.page);
});

test("a passkey without PRF leads to the recovery key, and a user who has neither starts over", async () => {
  const { all, ann, ben } = await colleagues({ hasPrf: false });
  const { page } = ben;
  await button(page, "Protect your history").click();
  await button(page, "Use a passkey").click();
  await page.getByRole("alert").getByText("Use a recovery key instead.").waitFor();
  await look(page, "backup-setup");
  await button(page, "Use a recovery key").click();
  await page.getByLabel("I’ve saved my key").check();
  await button(page, "Done").click();
  await button(page, "Protect your history").waitFor({ state: "detached" });

  await clearSiteData(all, page);
  await signInAgain(all, ben);
  await button(page, "I have neither").click();
  await page.getByText("your earlier encrypted messages and their files are lost").waitFor();
  assert.ok(await button(page, "Start over").isDisabled());
  await page.getByLabel("I understand").check();
  const api = await programOf(all, ben);
  const hasBackup = async () => (await api("GET", "/v1/users/me/data?prefix=backup")).entries.length > 0;
  const json = { status: 403, code: "forbidden", title: "Forbidden", retryable: false };
  await ben.context.route(/\/v1\/.*(?:devices|keys)/, (route) => route.fulfill({ status: 403, json }));
  await button(page, "Start over").click();
  await page.getByRole("dialog").getByRole("alert").waitFor();
  assert.ok(await hasBackup(), "the backup is kept if the new key cannot be published");
  await ben.context.unrouteAll();
  await button(page, "Start over").click();
  await page.getByRole("dialog").waitFor({ state: "detached" });
  assert.ok(!(await hasBackup()));
  await button(page.getByRole("alert"), "Remove device").click();
  await button(page.getByRole("dialog"), "Remove device").click();
  await page.locator(".warning").waitFor({ state: "detached" });
  await page.getByRole("link", { name: ann.name }).click();
  await send(page, "a new start");
  await message(ann.page, "a new start").waitFor();
  await ann.page.getByRole("alert").getByText(ben.name).waitFor();
  await button(page, "Protect your history").click();
  await button(page, "Use a recovery key").waitFor();
});
