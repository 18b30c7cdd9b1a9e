// What users expect from other team chats: the switcher, commands, code fences, the message menu and input methods.

import assert from "node:assert/strict";
import { composer, message, send, shared, signIn, stage, test, writeTo } from "../harness.mjs";
import { choose, create, eventually, look, member, open, PHONE, row, sent } from "../support/messaging.mjs";
import { absent, button, closeDialogs, confirm, dialog } from "../support/team.mjs";

const all = stage();

const team = shared(async () => {
  const [ann, ben] = [await member(all, "Ann Smith"), await member(all, "Ben Okafor")];
  const town = await create(ben, "channel", "town", [ann]);
  await create(ben, "encrypted", "Secret", [ann]);
  return { ann, ben, town, page: ann.page };
});

test("the switcher finds colleagues and channels that the user has not joined", async () => {
  const { page, ben } = await team();
  await create(ben, "channel", "benefits", []);
  await page.keyboard.press("Control+k");
  await page.getByRole("combobox").fill("ben");
  await page.getByRole("option", { name: ben.name }).waitFor();
  await look(page, "switcher-directory");
  await page.getByRole("option", { name: "benefits Not joined" }).click();
  await button(page, "Join channel").click();
  await page.getByLabel("Message to benefits").waitFor();
  await page.keyboard.press("Control+k");
  await page.getByRole("combobox").fill("@okaf");
  await page.getByRole("option", { name: ben.name }).waitFor();
  await page.keyboard.press("Enter");
  await page.getByLabel(`Message to ${ben.name}`).waitFor();
});

test("an unknown command needs a confirmation, and Enter continues a code block", async () => {
  const { page } = await team();
  await open(page, "town");
  await send(page, "/giphy cats");
  await dialog(page, "Send this as a message?").waitFor();
  await look(page, "unknown-command");
  await confirm(page, "Cancel");
  await absent(message(page, "/giphy"));
  await composer(page).press("Enter");
  await confirm(page, "Send as message");
  await sent(page, "/giphy cats");
  await send(page, "/usr/bin is full");
  await sent(page, "/usr/bin");
  await composer(page).pressSequentially("```\none\ntwo\n```\n");
  assert.equal(await message(page, "two").locator("pre").innerText(), "one\ntwo");
});

test("/remind posts nothing in the chat, and saves a note only after a confirmation", async () => {
  const { page, ann, ben } = await team();
  for (const user of [ann, ben]) {
    await open(user.page, "town");
    await send(user.page, "/remind me in 2 hours to water the plants");
    await dialog(user.page, "Remind me").getByText("(in 120 minutes)").waitFor();
    await user.page.keyboard.press("Enter");
    await user.page.getByText("Reminder set for").waitFor();
    assert.equal(await composer(user.page).inputValue(), "");
  }
  await absent(message(page, "water"));
  await open(page, "Secret");
  await send(page, "/remind buy a gift tomorrow");
  await page.getByText("The server and its administrators can read it.").waitFor();
  await look(page, "remind");
  await button(page, "Set").click();
  await dialog(page, "Remind me").waitFor({ state: "detached" });
  const { reminders } = await ann.api("GET", "/v1/users/me/reminders");
  assert.deepEqual(reminders.map(({ message }) => message.content).sort(), ["buy a gift", "water the plants"]);
  assert.equal(reminders[0].thread_id, reminders[1].thread_id);
  await row(page, "Reminders").click();
  await message(page, "buy a gift").waitFor();
});

test("a cancelled /remind stays in the composer", async () => {
  const { page } = await team();
  await open(page, "town");
  await send(page, "/remind me to call on the 15th at 4pm");
  await dialog(page, "Remind me").getByText("Check the date and time.").waitFor();
  await closeDialogs(page);
  assert.equal(await composer(page).inputValue(), "/remind me to call on the 15th at 4pm");
  await composer(page).fill("");
});

test("a paste keeps its formatting, unless it is undone, plain or inside code", async () => {
  const { page } = await team();
  await open(page, "town");
  const field = composer(page);
  const plain = "Plan\tCost\nDocs\t5";
  const html = `<style>td {color:red}</style><img src="/missing.png"><table><tr><td style="font-weight:700">Plan<td>Cost
    <tr><td><a href="https://a.example/">Docs</a><td>5</table>`;
  const table = "| **Plan** | Cost |\n| --- | --- |\n| [Docs](https://a.example/) | 5 |\n";
  const holds = async (text) => page.waitForFunction(([{ value }, text]) => value === text, [await field.elementHandle(), text]);
  await field.evaluate(
    (input, formats) => {
      const copy = (event) => {
        for (const [type, data] of Object.entries(formats)) event.clipboardData.setData(type, data);
        event.preventDefault();
      };
      input.addEventListener("copy", copy, { once: true });
    },
    { "text/html": html, "text/plain": plain },
  );
  await field.fill("See");
  for (const key of ["Control+a", "Control+c", "End", "Control+v"]) await field.press(key);
  await holds(`See\n${table}`);
  await field.press("Control+z");
  await holds(`See${plain}`);
  await field.press("Control+z");
  await holds("See");

  await field.press("Control+Shift+v");
  await page.keyboard.insertText("\n```\n");
  await field.press("Control+v");
  await page.keyboard.insertText("\n```\n");
  await field.press("Control+v");
  await holds([`See${plain}`, plain, table].join("\n```\n"));
  await field.press("Enter");
  await message(page, "Cost").getByRole("cell", { name: "5", exact: true }).waitFor();
});

test("a message is marked as unread, and reported", async () => {
  const { page, ben, town } = await team();
  await open(page, "town");
  for (const [index, content] of ["first", "second", "third"].entries())
    await ben.api("POST", `/v1/threads/${town}/messages`, { content, client_seq: index + 1 });
  await message(page, "third").waitFor();
  await choose(page, "second", "Mark unread from here");
  const marker = row(page, "town").getByRole("img", { name: "Unread" });
  await marker.waitFor();
  await open(page, "Secret");
  await page.reload();
  await marker.click();
  await page
    .locator(".timeline li", { has: page.locator(".new") })
    .getByText("second")
    .waitFor();
  await marker.waitFor({ state: "detached" });

  await choose(page, "third", "Report");
  await page.getByRole("radio", { name: "Spam" }).check();
  await page.getByLabel("Note (optional)").fill("Again");
  await look(page, "report");
  const request = page.waitForRequest("**/v1/reports");
  await button(page, "Report").click();
  const { messages } = await ben.api("GET", `/v1/threads/${town}/messages`);
  assert.deepEqual((await request).postDataJSON(), { message_id: messages[0].id, reason: "spam", note: "Again" });
  await page.getByText("Report sent.").waitFor();
});

test("the Enter that confirms a composition picks nothing", async () => {
  const { page, ben } = await team();
  await open(page, "town");
  await button(page, "Search in this chat").click();
  await button(page, "Filters").click();
  const author = page.getByRole("textbox", { name: "Author" });
  await author.fill("okaf");
  await page.getByRole("dialog").getByRole("button", { name: ben.name }).waitFor();
  for (const composing of [{ isComposing: true }, { keyCode: 229 }]) await author.dispatchEvent("keydown", { key: "Enter", ...composing });
  await author.press("Enter");
  await button(page, `Remove the filter for ${ben.name}`).waitFor();
  await closeDialogs(page);
});

test("a due reminder covers nothing on a phone", async () => {
  const cleo = await member(all, "Cleo Hart", PHONE);
  const thread = await create(cleo, "channel", "errands", []);
  const { id } = await cleo.api("POST", `/v1/threads/${thread}/messages`, { content: "Buy milk", client_seq: 1 });
  await cleo.api("POST", "/v1/users/me/reminders", { message_id: id, at: new Date().toISOString() });
  const reminder = await cleo.page.getByRole("region", { name: "Reminder" }).boundingBox();
  const list = await cleo.page.locator(".side").boundingBox();
  assert.ok(Math.round(list.y + list.height) <= Math.round(reminder.y));
  await open(cleo.page, "errands");
  await composer(cleo.page).tap();
  await look(cleo.page, "due-reminder");
});

test("a contact's new device does not move their chat", async () => {
  const { page, ann } = await team();
  const dan = await member(all, "Dan Ruiz");
  await writeTo(page, dan);
  await page.getByLabel(`Message to ${dan.name}`).waitFor();
  await send(page, "earlier");
  await sent(page, "earlier");
  const direct = () => ann.api("POST", "/v1/threads", { type: "1_TO_1", participants: [dan.id] });
  const before = await direct();
  await open(page, "Secret");
  await send(page, "later");
  await sent(page, "later");
  await open(await signIn(all, dan), ann.name);
  await eventually("the new device requests the message", async () => (await direct()).updated_at > before.updated_at);
  // This request follows the list of threads.
  await Promise.all([page.waitForResponse("**/v1/users/me/blocks"), page.reload()]);
  await message(page, "later").waitFor();
  assert.match(
    await row(page, /Secret|Dan Ruiz/)
      .first()
      .innerText(),
    /Secret/,
  );
});
