// A team's first week on a server with the defaults of `messenger setup`, using only the printed link and the browser.

import assert from "node:assert/strict";
import { attach, found, link, message, openBrowser, PASSWORD, saved, send, signInAnew, stage, test, writeTo } from "../harness.mjs";
import { clearSiteData, protectWithPasskey, uploaded } from "../support/backup.mjs";
import { look, open, sent } from "../support/messaging.mjs";
import { missing } from "../support/missing.mjs";
import { addAuthenticator } from "../support/passkeys.mjs";
import { SETUP_FLAGS, setUpServer } from "../support/setup.mjs";
import { absent, button, register } from "../support/team.mjs";

const all = (await found("pebble")) && stage({ startSite: setUpServer, flags: SETUP_FLAGS });
const FILE = { name: "budget.txt", mimeType: "text/plain", buffer: Buffer.from("Lamps: 400") };

async function visit(url) {
  const page = await (await openBrowser(all)).newPage();
  await page.goto(url);
  return page;
}

/** Follows the setup guide, and returns the invitation link. */
async function setUpWorkspace(admin) {
  await admin.getByLabel("New password", { exact: true }).fill(PASSWORD);
  await button(admin, "Save and sign in").click();
  await admin.getByLabel("Slack or Mattermost export").waitFor();
  await button(admin, "Continue").click();
  await admin.getByLabel("Workspace name").fill("Acme");
  await button(admin, "Save and continue").click();
  await button(admin, "Create link").click();
  const invitation = await admin.getByRole("textbox", { name: "Invitation link" }).inputValue();
  await button(admin, "Finish setup").click();
  await post(admin, "Welcome to Acme");
  return invitation;
}

async function join(invitation, name, username) {
  const page = await visit(invitation);
  await register(page, name, username);
  await message(page, "Welcome to Acme").waitFor();
  return { name, username, page };
}

async function post(page, text) {
  await send(page, text);
  await sent(page, text);
}

async function createGroup(page, title, members) {
  await button(page, "New chat").first().click();
  await page.getByRole("button", { name: "New group" }).click();
  const dialog = page.getByRole("dialog", { name: "New group" });
  await dialog.getByLabel("Group name").fill(title);
  for (const { name, username } of members) {
    await dialog.getByRole("searchbox").fill(username);
    await dialog.getByRole("checkbox", { name }).click();
  }
  await button(dialog, "Create group").click();
  await page.getByLabel(`Message to ${title}`).waitFor();
}

/** Checks that a chat has exactly these messages, and no warning. */
async function checkChat(page, title, texts) {
  // A group's row also contains the name of its last sender.
  await open(page, new RegExp(`^${title}`));
  for (const text of texts) await message(page, text).waitFor();
  assert.equal(await page.locator(".message").count(), texts.length);
  await page.locator(".warning").first().waitFor({ state: "detached" });
  assert.deepEqual(await page.getByRole("alert").allInnerTexts(), []);
}

test("a team's first week: history survives a second browser and a cleared one, and no warning stays", async (week) => {
  if (!all) return week.skip(missing(week.name, "Pebble is not installed (run .ci/need pebble)"));
  const admin = await visit(all.site.adminLink);
  const invitation = await setUpWorkspace(admin);
  const [ann, ben] = await Promise.all([join(invitation, "Ann Smith", "ann"), join(invitation, "Ben Okafor", "ben")]);

  // Chats are encrypted by default, and Ben accepts the backup that they offer.
  await createGroup(admin, "Planning", [ann, ben]);
  await post(admin, "the plan");
  await writeTo(ann.page, ben);
  await button(ann.page, "Protect your history").waitFor();
  await attach(ann.page, "File", [FILE]);
  await ann.page.getByText(FILE.name).waitFor();
  await post(ann.page, "the numbers");
  await checkChat(ben.page, "Planning", ["the plan"]);
  await checkChat(ben.page, ann.name, ["the numbers"]);
  await post(ben.page, "thank you");
  await addAuthenticator(ben.page, { hasPrf: true });
  await protectWithPasskey(ben.page);

  // Ann links a second browser.
  const direct = ["the numbers", "thank you", "from the second browser"];
  const second = await signInAnew(all, ann);
  await link(second, ann.page);
  await open(second, ben.name);
  await Promise.all([uploaded(ben.page), post(second, "from the second browser")]);
  await message(ben.page, "from the second browser").waitFor();
  await absent(ben.page.locator(".warning"));

  // Ben clears all site data. His new device requests no missed message before the restore, so Ann is not warned.
  await clearSiteData(all, ben.page);
  await Promise.all([post(ann.page, "while the browser was empty"), post(admin, "a missed update")]);
  await signInAnew(all, ben, ben.page);
  const passkey = ben.page.getByRole("button", { name: "Use a passkey" });
  await passkey.waitFor();
  await look(ben.page, "restore");
  await absent(ann.page.locator(".warning"));

  // This browser is warned because it writes before the restore, and it is closed during the restore.
  await post(second, "before the restore");
  await second.getByRole("alert").getByText("Ben Okafor has a new device").waitFor();
  await second.goto("about:blank");
  await ben.page.getByText("before the restore").waitFor();
  await passkey.click();
  // Ben had backed up four messages, and the backup received two while he had no device. He already has the last message.
  await ben.page.getByText("6 messages restored.").waitFor();
  await button(ben.page, "Go to chats").click();
  await checkChat(ben.page, "general", ["Welcome to Acme"]);
  await second.goto(all.site.url);

  await open(ben.page, "Planning");
  await post(ben.page, "I am back");
  for (const page of [ben.page, ann.page, second, admin]) await checkChat(page, "Planning", ["the plan", "a missed update", "I am back"]);
  for (const page of [ben.page, ann.page, second]) {
    await checkChat(page, page === ben.page ? ann.name : ben.name, [...direct, "while the browser was empty", "before the restore"]);
    const { bytes } = await saved(page, () => page.getByRole("button", { name: `Save ${FILE.name}` }).click());
    assert.deepEqual(bytes, FILE.buffer);
  }
  // Linking created Ann's backup, but she has not saved its key.
  await ann.page.reload();
  await button(ann.page, "Protect your history").waitFor();
});
