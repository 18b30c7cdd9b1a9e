// The administration pages, for an admin on a desktop and a phone, a moderator and a member.

import assert from "node:assert/strict";
import { openBrowser, PASSWORD, photo, programOf, signUp, stage, test } from "../harness.mjs";
import { HOSTILE, look, PHONE } from "../support/look.mjs";
import { absent, button, closeDialogs, confirm, dialog, register } from "../support/team.mjs";

const all = stage();
const DESKTOP = { width: 1280, height: 800 };

const tabs = (page) => page.getByRole("navigation", { name: "Administration" }).getByRole("link");
const item = (page, list, text) => page.getByRole("list", { name: list }).getByRole("listitem").filter({ hasText: text });
const open = (page, section) => tabs(page).filter({ hasText: section }).click();

async function visit(url, options) {
  const page = await (await openBrowser(all, options)).newPage();
  await page.goto(url);
  return page;
}

async function enter(page) {
  await button(page, "Settings").click();
  await button(page, "Administration").click();
  await tabs(page).first().waitFor();
}

async function lookAtBothSizes(page, name) {
  for (const viewport of [PHONE.viewport, DESKTOP]) {
    await page.setViewportSize(viewport);
    await look(page, `admin-${name}`);
    assert.ok(await page.locator(".admin-body").evaluate((body) => body.scrollWidth <= body.clientWidth), `${name} fits the screen`);
  }
}

async function setPassword(page) {
  await page.getByLabel("New password", { exact: true }).fill(PASSWORD);
  await button(page, "Save and sign in").click();
  await page.getByRole("heading", { name: "Chats" }).waitFor();
}

test("administration", async (steps) => {
  const root = await visit(await all.cluster.tell("user", "create", "root", "--name", "Ann Admin", "--role", "admin", "--url", all.site.url));
  await setPassword(root);
  await root.getByRole("heading", { name: "Set up your workspace" }).waitFor();
  const mallory = await signUp(all, `Mallory ${HOSTILE}`);
  const asMallory = await programOf(all, mallory);
  let ben;

  await steps.test("a member has no access, and does not load the pages until asking for them", async () => {
    const loaded = () => mallory.page.evaluate(() => [...document.styleSheets].some((sheet) => [...sheet.cssRules].some((rule) => rule.cssText.includes(".admin-tabs"))));
    await button(mallory.page, "Settings").click();
    await button(mallory.page, "Privacy").waitFor();
    await absent(button(mallory.page, "Administration"));
    assert.equal(await loaded(), false);
    await closeDialogs(mallory.page);
    await mallory.page.goto(`${all.site.url}#/admin/users`);
    await mallory.page.getByText("Only admins and moderators can open this page.").waitFor();
    assert.equal(await loaded(), true);
  });

  await steps.test("an admin creates a default channel", async () => {
    await enter(root);
    await open(root, "Channels");
    await root.getByRole("textbox", { name: "Channel name" }).fill("general");
    await root.getByRole("checkbox", { name: "New accounts join it" }).check();
    await button(root, "Create channel").click();
    await item(root, "All channels", "general").getByText("Default").waitFor();

    await asMallory("POST", "/v1/threads", { type: "CHANNEL", title: HOSTILE });
    await root.getByRole("searchbox", { name: "Search channels" }).fill("img");
    await button(root, `Manage: ${HOSTILE}`).click();
    await root.getByRole("menuitem", { name: "Archive" }).click();
    await confirm(root, "Archive for everyone");
    await item(root, "All channels", "Private").getByText("Archived").waitFor();
    await root.getByRole("searchbox", { name: "Search channels" }).fill("");
    await button(root, "Manage: general").click();
    await root.getByRole("menuitem", { name: "Retention" }).click();
    await button(root, "Place hold").click();
    await button(root, "Release hold").waitFor();
    await closeDialogs(root);
    await lookAtBothSizes(root, "channels");
  });

  await steps.test("an admin sets the cluster's limits", async () => {
    await open(root, "Limits");
    await root.getByLabel("Time to edit").selectOption({ label: "No limit" });
    await button(root, "Save").click();
    await root.getByRole("status").getByText("Saved").waitFor();
    await root.reload();
    assert.equal(await root.getByLabel("Time to edit").inputValue(), "2147483647");
    assert.equal(await root.getByLabel("Time to delete").inputValue(), "900");
    await lookAtBothSizes(root, "limits");
  });

  await steps.test("a mailed invitation creates a moderator, and a revoked link creates no account", async () => {
    await open(root, "Invitations");
    await button(root, "Create link").click();
    const link = await root.getByRole("textbox", { name: "Invitation link" }).inputValue();
    await button(root, "By email").click();
    await root.getByLabel("Email address").fill("ben@example.org");
    await root.getByLabel("Role").selectOption("Moderator");
    await button(root, "Send invitation").click();
    await item(root, "Existing invitations", "ben@example.org").waitFor();
    await lookAtBothSizes(root, "invites");

    await item(root, "Existing invitations", "0 of 10 used").getByRole("button").click();
    await confirm(root, "Revoke");
    await root.getByRole("textbox", { name: "Invitation link" }).waitFor({ state: "detached" });
    ben = await visit(link);
    await register(ben, "Ben Okafor", "ben");
    await ben.getByRole("alert").filter({ hasText: "invitation is invalid" }).waitFor();

    ben = await visit((await all.cluster.heard(/http\S+#join=\S+/))[0]);
    await register(ben, "Ben Okafor", "ben");
    await ben.locator(".side").getByRole("link", { name: "general" }).waitFor();
  });

  await steps.test("a moderator handles a report, and sees nothing else", async () => {
    const asBen = await programOf(all, { username: "ben" });
    const { user_id: benId } = await asBen("GET", "/v1/users/me");
    const thread = await asMallory("POST", "/v1/threads", { type: "GROUP", encryption: "server", title: "Offers", participants: [benId] });
    const sent = await asMallory("POST", `/v1/threads/${thread.id}/messages`, { client_seq: 1, content: "Cheap watches" });
    await asBen("POST", "/v1/reports", { message_id: sent.id, reason: "spam", note: `Sells watches. ${HOSTILE}` });

    await enter(ben);
    assert.deepEqual(await tabs(ben).allInnerTexts(), ["Users", "Reports"]);
    await open(ben, "Reports");
    await item(ben, "Reports", "Message from Mallory").waitFor();
    await lookAtBothSizes(ben, "reports");
    await button(ben, "View account").click();
    await button(ben, "Suspend").click();
    await confirm(ben, "Suspend");
    await button(ben, "Lift suspension").waitFor();
    await absent(button(ben, "Delete account"));
    await assert.rejects(asMallory("GET", "/v1/threads"), /401/);
    await button(ben, "Lift suspension").click();
    await button(ben, "Suspend").waitFor();
    await closeDialogs(ben);

    await button(ben, "Delete message").click();
    await confirm(ben, "Delete message");
    await ben.getByText("There are no open reports.").waitFor();
    assert.equal((await asBen("GET", `/v1/messages/${sent.id}`)).deleted, true);
    await button(ben, "Resolved").click();
    await item(ben, "Reports", "Resolved by Ben Okafor").waitFor();
  });

  await steps.test("an API key works until it is revoked", async () => {
    await open(root, "API keys");
    await root.getByLabel("Purpose").fill("Monitoring");
    await root.getByLabel("Bot’s username").fill("alerts");
    await root.getByLabel("Read messages").check();
    await button(root, "Create key").click();
    const headers = { Authorization: `Bearer ${await root.getByRole("textbox", { name: "API key" }).inputValue()}` };
    const status = async () => (await fetch(new URL("/v1/threads", all.site.url), { headers })).status;
    assert.equal(await status(), 200);
    await item(root, "Existing keys", "alerts").waitFor();
    await lookAtBothSizes(root, "keys");
    await button(root, "Revoke: Monitoring").click();
    await confirm(root, "Revoke");
    await root.getByText("There are no API keys.").waitFor();
    assert.equal(await status(), 401);
  });

  await steps.test("an admin sees the keys that stop with another admin, and takes them over", async () => {
    await all.cluster.tell("user", "role", mallory.username, "admin");
    const { user_id } = await asMallory("POST", "/v1/admin/bots", { username: "payroll" });
    const old = await asMallory("POST", "/v1/admin/keys", { user_id, name: "Payroll", scopes: ["chat.read"] });
    const status = async (key) => (await fetch(new URL("/v1/threads", all.site.url), { headers: { Authorization: `Bearer ${key}` } })).status;
    await open(root, "Users");
    await item(root, "Users", "Mallory").getByRole("button").click();
    await root.getByRole("dialog").getByLabel("Role").selectOption("Member");
    await button(dialog(root, "Integrations will stop"), "Take over: Payroll").waitFor();
    await button(root, "Continue").click();
    await root.getByText("The role was changed.").waitFor();
    await closeDialogs(root);
    await root.getByText("These integrations stopped").waitFor();
    await lookAtBothSizes(root, "stopped");
    await button(root, "Take over: Payroll").click();
    await button(dialog(root, "Take over: Payroll"), "Take over").click();
    assert.deepEqual([await status(await root.getByRole("textbox", { name: "New secret" }).inputValue()), await status(old.key)], [200, 401]);
    await closeDialogs(root);
    await root.getByText("These integrations stopped").waitFor({ state: "detached" });
  });

  await steps.test("a large picture becomes a small emoji, and other files are rejected", async () => {
    await open(root, "Emoji");
    const upload = async (name, mimeType, buffer) => {
      await root.getByLabel("Picture").setInputFiles({ name, mimeType, buffer });
      await button(root, "Add emoji").click();
    };
    await upload("Rainbow.svg", "image/svg+xml", Buffer.from('<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9"/>'));
    await root.getByRole("alert").filter({ hasText: "Choose a PNG" }).waitFor();
    await upload("Rainbow.jpg", "image/jpeg", await photo(root, 900, 900));
    const image = item(root, "Custom emoji", ":rainbow:").locator("img");
    assert.equal(await image.evaluate((element) => element.decode().then(() => element.naturalWidth)), 128);
    await lookAtBothSizes(root, "emoji");
    await button(root, "Delete: rainbow").click();
    await confirm(root, "Delete");
    await root.getByText("There are no custom emoji.").waitFor();
  });

  await steps.test("storage use names the largest user", async () => {
    await asMallory("POST", "/v1/assets", Buffer.alloc(300_000, 1));
    await open(root, "Storage");
    await item(root, "Highest storage use", "Mallory").waitFor();
    await lookAtBothSizes(root, "storage");
    await open(root, "Legal holds");
    await button(root, "Release hold: general").waitFor();
  });

  await steps.test("an admin changes a role, resets a password and deletes an account", async () => {
    await open(root, "Users");
    await item(root, "Users", "Mallory").waitFor();
    await lookAtBothSizes(root, "users");
    await root.getByRole("searchbox", { name: "Search by name or email address" }).fill("ben@exa");
    await item(root, "Users", "Mallory").waitFor({ state: "detached" });
    await item(root, "Users", "Ben Okafor").getByRole("button").click();
    await dialog(root, "Ben Okafor").getByLabel("Role").selectOption("Member");
    await root.getByText("The role was changed.").waitFor();
    await open(ben, "Users");
    await ben.getByText("Only admins and moderators can open this page.").waitFor();

    await button(root, "Reset password").click();
    const link = await root.getByRole("textbox", { name: "Password reset link" }).inputValue();
    await lookAtBothSizes(root, "account");
    await setPassword(await visit(link));
    await button(root, "Delete account").click();
    await confirm(root, "Delete account");
    await root.getByText("No accounts were found.").waitFor();
  });
});
