// Ways in and out: an invitation link, a pasted token, several accounts, other devices.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { leaveEarlier, message, openBrowser, PASSWORD, send, signUp, stage, test, writeTo } from "../harness.mjs";

const all = stage();
const run = promisify(execFile);

test("a token of somebody else's issuer lets in", async () => {
  const { stdout } = await run(process.env.MESSENGER_BIN, ["token", "alice", "--data", all.cluster.data]);
  const page = await (await openBrowser(all)).newPage();
  await page.goto(all.site.url);
  await page.getByRole("button", { name: "Use a token" }).click();
  await page.getByLabel("Access token").fill("not.a.token");
  await page.getByRole("button", { name: "Sign in" }).click();
  await page.getByRole("alert").filter({ hasText: "This token is invalid." }).waitFor();
  await page.getByLabel("Access token").fill(stdout);
  await page.getByRole("button", { name: "Sign in" }).click();
  const ben = await signUp(all, "Ben Okafor");
  await writeTo(page, ben);
  await send(page, "by token");
  await ben.page.getByRole("link", { name: "alice" }).click();
  await message(ben.page, "by token").waitFor();
  await page.reload();
  await message(page, "by token").waitFor();
});

test("an invitation link asks for a name and a password alone", async () => {
  const page = await (await openBrowser(all)).newPage();
  await page.goto(`${all.site.url}#invite=mi_abc%2Fdef`);
  await page.getByText("You’ve been invited.").waitFor();
  const sent = page.waitForRequest(/auth\/register/);
  await page.getByLabel("Username").fill("invited1");
  await page.getByLabel("Password", { exact: true }).fill(PASSWORD);
  await page.getByRole("button", { name: "Create account" }).click();
  assert.equal(JSON.parse((await sent).postData()).invitation, "mi_abc/def");
});

test("one browser has several accounts, each tab its own, and one device signs out another", async () => {
  const ann = await signUp(all, "Ann Smith");
  const ben = await signUp(all, "Ben Okafor");
  await writeTo(ann.page, ben);
  await send(ann.page, "for Ben alone");
  await message(ann.page, "for Ben alone").getByRole("img", { name: /Sent|Delivered/ }).waitFor();

  const second = await ann.context.newPage();
  await second.goto(all.site.url);
  await second.getByRole("button", { name: "Settings" }).click();
  await second.getByRole("button", { name: "Add account" }).click();
  await second.getByLabel("Username or email address").fill(ben.username);
  await second.getByLabel("Password", { exact: true }).fill("wrong password");
  await second.getByRole("button", { name: "Sign in" }).click();
  await second.getByRole("alert").filter({ hasText: "Incorrect username or password." }).waitFor();
  await second.getByLabel("Password", { exact: true }).fill(PASSWORD);
  await second.getByRole("button", { name: "Sign in" }).click();
  await leaveEarlier(second);
  await second.getByRole("link", { name: "Ann Smith" }).click();
  await message(second, "for Ben alone").waitFor();
  await ann.page.reload();
  await ann.page.getByRole("link", { name: "Ben Okafor" }).waitFor();

  await ben.page.getByRole("button", { name: "Settings" }).click();
  await ben.page.getByRole("button", { name: "Devices" }).click();
  await ben.page.getByRole("button", { name: /^Sign out ./ }).click();
  await ben.page.getByRole("dialog", { name: /\?$/ }).getByRole("button", { name: "Sign out" }).click();
  await second.getByText("You were signed out. Sign in to continue.").waitFor();
  await ann.page.getByRole("link", { name: "Ben Okafor" }).waitFor();
});
