// A user loses their only browser, and the group's only admin is deactivated before they return.

import assert from "node:assert/strict";
import { composer, idOf, message, photo, programOf, send, signInAnew, signUp, stage, test, writeTo } from "../harness.mjs";
import { uploaded } from "../support/backup.mjs";
import { look, PHONE } from "../support/look.mjs";
import { absent, button, closeDialogs, details, dialog, openChat, post, row, toList } from "../support/team.mjs";

const all = stage();
const banners = (page) => page.locator(".warning, .conversation .backup-notice");
const threadOf = (page) => page.url().split("/t/")[1];

async function pick(form, { username }) {
  await form.getByRole("searchbox").fill(username);
  await form.getByRole("checkbox", { name: `@${username}` }).click();
}

/** Returns the group's id. */
async function createGroup({ page }, ...members) {
  await page.getByRole("button", { name: "New chat" }).first().click();
  await button(page, "New group").click();
  const form = dialog(page, "New group");
  await form.getByLabel("Group name").fill("Board");
  for (const member of members) await pick(form, member);
  await button(form, "Create group").click();
  await page.getByLabel("Message to Board").waitFor();
  await page.waitForFunction(() => !globalThis.history.state?.over);
  return threadOf(page);
}

async function deliver(page, text) {
  await send(page, text);
  await message(page, text)
    .getByRole("img", { name: /^(Sent|Delivered|Read)/ })
    .waitFor();
}

async function act(page, text, action) {
  await message(page, text).hover();
  await button(message(page, text), "Message actions").click();
  await page.getByRole("menuitem", { name: action, exact: true }).click();
}

async function edit(page, text, changed) {
  await act(page, text, "Edit");
  await button(page, "Save").waitFor();
  await deliver(page, changed);
}

/** Turns the backup on, and returns its recovery key once the messages are uploaded. */
async function backUp(page) {
  await button(page, "Protect your history").click();
  await Promise.all([uploaded(page), page.getByRole("button", { name: "Use a recovery key" }).click()]);
  return dialog(page, "Backup is on").getByLabel("Recovery key").innerText();
}

async function restore(user, key) {
  const page = await signInAnew(all, user);
  await page.getByRole("button", { name: "Use your recovery key" }).click();
  await page.getByRole("textbox", { name: "Recovery key" }).fill(key);
  await button(page, "Restore messages").last().click();
  await button(page, "Go to chats").click();
  return page;
}

/** Asserts that the open chat has exactly these messages, and no placeholder. */
async function reads(page, texts) {
  for (const text of texts) await message(page, text).waitFor();
  assert.equal(await page.locator(".conversation .message").count(), texts.length);
  await absent(page.getByText(/before you signed in|weren’t shared|be decrypted/));
}

test("a restored user reads what a deactivated sender wrote and edited, and adds a colleague to their group", async () => {
  const [ann, ben, cleo] = [await signUp(all, "Ann Smith"), await signUp(all, "Ben Okafor"), await signUp(all, "Cleo Hart")];
  await writeTo(ann.page, ben);
  await deliver(ann.page, "Lunch at noon");
  await createGroup(ann, ben);
  await deliver(ann.page, "Budget is 10");
  await openChat(ben.page, "Board");
  await message(ben.page, "Budget is 10").waitFor();
  const key = await backUp(ben.page);
  await ben.context.close();

  await edit(ann.page, "Budget is 10", "Budget is 20");
  await deliver(ann.page, "Vote on Monday");
  await edit(ann.page, "Vote on Monday", "Vote on Friday");
  await openChat(ann.page, ben.name);
  await edit(ann.page, "Lunch at noon", "Lunch at one");
  await deliver(ann.page, "The key is in the desk");
  await edit(ann.page, "The key is in the desk", "The key is in the safe");
  await deliver(ann.page, "Goodbye");
  await absent(ann.page.locator(".warning"));
  await all.cluster.tell("user", "deactivate", ann.username);
  await ann.page.getByText("Your account has been deactivated.").waitFor();

  const page = await restore(ben, key);
  await openChat(page, /^Ann Smith/);
  await reads(page, ["Lunch at one", "The key is in the safe", "Goodbye"]);
  await openChat(page, "Board");
  await reads(page, ["Budget is 20", "Vote on Friday"]);
  await button(banners(page), "Continue group").waitFor();
  assert.equal(await banners(page).count(), 1);
  await look(page, "stuck-group");

  const form = await details(page, "Add people");
  await pick(form, cleo);
  await look(page, "continue-and-add");
  await button(form, "Continue group and add").click();
  await page.getByText("You added Cleo Hart").waitFor();
  await deliver(page, "Welcome");
  await openChat(cleo.page, "Board");
  await deliver(cleo.page, "Thank you");
  await reads(cleo.page, ["Welcome", "Thank you"]);
  await absent(cleo.page.locator(".warning"));
  await page.reload();
  await reads(page, ["Budget is 20", "Vote on Friday", "Welcome", "Thank you"]);
  await absent(banners(page));
  assert.equal(await row(page, "Board").count(), 1);
  await look(page, "continued-group");
});

test("members follow a continued group with its picture, description, rules, replies and their draft", async () => {
  const [dan, eve, fay] = [await signUp(all, "Dan Ruiz"), await signUp(all, "Eve Long"), await signUp(all, "Fay Moss", PHONE)];
  const old = await createGroup(dan, eve, fay);
  await deliver(dan.page, "Agenda");
  await act(dan.page, "Agenda", "Reply in thread");
  await dan.page.locator(".replies textarea").fill("First item");
  await dan.page.keyboard.press("Enter");
  await button(await details(dan.page), "Edit").click();
  const form = dialog(dan.page, "Edit");
  const chooser = dan.page.waitForEvent("filechooser");
  await form
    .getByRole("button", { name: /picture|photo/i })
    .first()
    .click();
  await (await chooser).setFiles({ name: "logo.jpg", mimeType: "image/jpeg", buffer: await photo(dan.page, 400, 400) });
  await form.locator("textarea").fill("Quarterly planning");
  await button(form, "Save").click();
  await form.waitFor({ state: "detached" });
  await closeDialogs(dan.page);
  const asDan = await programOf(all, dan);
  await asDan("PATCH", `/v1/threads/${old}/rules`, { pin: "admins" });
  await asDan("PATCH", `/v1/threads/${old}/participants/${await idOf(eve.page)}`, { role: "admin" });
  await openChat(fay.page, "Board");
  await composer(fay.page).fill("Half a thought");
  await openChat(eve.page, "Board");

  await all.cluster.tell("user", "deactivate", dan.username);
  await button(banners(eve.page), "Continue group").click();
  await eve.page.getByText("continues here as a new group").waitFor();
  await button(fay.page, "Go to the new group").waitFor();
  await look(fay.page, "old-group");
  await button(fay.page, "Go to the new group").click();
  assert.equal(await composer(fay.page).inputValue(), "Half a thought");
  await post(fay.page, "Still here");
  for (const { page } of [eve, fay]) await reads(page, ["Agenda", "Still here"]);
  await toList(fay.page);
  await row(fay.page, "Board").nth(1).waitFor({ state: "detached" });

  const { description, picture, rules } = await (await programOf(all, fay))("GET", `/v1/threads/${threadOf(eve.page)}`);
  assert.deepEqual([description, rules.pin], ["Quarterly planning", "admins"]);
  assert.match(picture, /^\/v1\/assets\//);
  await eve.page.getByRole("button", { name: "1 reply" }).click();
  await eve.page.locator(".replies").getByText("First item").waitFor();
});
