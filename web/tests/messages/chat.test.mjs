// Two people chat: all that can be done with a message.

import assert from "node:assert/strict";
import { composer, message, send, signIn, signUp, signUpByForm, stage, test, writeTo } from "../harness.mjs";

// The main flow runs with everything that other files leave out: several nodes, the service worker and animations.
const all = stage({ nodes: 3, serviceWorker: true, animations: true });

test("two people sign up, find each other and chat", async () => {
  const ann = await signUpByForm(all, "Ann Smith");
  const ben = await signUpByForm(all, "Ben Okafor");
  await writeTo(ann.page, ben);
  await send(ann.page, "Hello Ben, see https://example.org/a?b=1.");
  await message(ann.page, "Hello Ben").getByRole("img", { name: "Delivered" }).waitFor();

  await ben.page.getByRole("link", { name: "Ann Smith" }).click();
  const link = message(ben.page, "Hello Ben").getByRole("link");
  assert.equal(await link.getAttribute("href"), "https://example.org/a?b=1");
  await message(ann.page, "Hello Ben").getByRole("img", { name: "Read" }).waitFor();

  await composer(ben.page).pressSequentially("Hel");
  await ann.page.locator(".conversation").getByText("typing…").waitFor();
  await composer(ben.page).fill("");
  await ann.page.locator(".conversation").getByText("online").waitFor();

  // A reply that quotes, by the keyboard alone.
  await composer(ben.page).press("ArrowUp");
  await ben.page.keyboard.press("r");
  await send(ben.page, "<b>Hi</b> & `code`");
  await message(ann.page, "<b>Hi</b> & code").locator(".quote", { hasText: "Hello Ben" }).waitFor();

  await message(ann.page, "<b>Hi</b>").hover();
  await message(ann.page, "<b>Hi</b>").getByRole("button", { name: "Message actions" }).click();
  await ann.page.getByRole("menuitem", { name: "👍" }).click();
  await message(ben.page, "<b>Hi</b>").getByRole("button", { name: "👍, 1 person" }).waitFor();

  await composer(ann.page).press("ArrowUp");
  await ann.page.keyboard.press("ArrowUp");
  await ann.page.keyboard.press("e");
  await ann.page.getByRole("button", { name: "Save" }).waitFor();
  await composer(ann.page).fill("Hello Benjamin");
  await composer(ann.page).press("Enter");
  await message(ben.page, "Hello Benjamin").getByText("edited").waitFor();

  // Letters are for the message that is being written, also after a click on another one.
  await message(ann.page, "Hello Benjamin").click({ position: { x: 4, y: 4 } });
  await ann.page.keyboard.type("see you");
  assert.equal(await composer(ann.page).inputValue(), "see you");
  await composer(ann.page).fill("");

  await message(ann.page, "Hello Benjamin").hover();
  await message(ann.page, "Hello Benjamin").getByRole("button", { name: "Message actions" }).click();
  await ann.page.getByRole("menuitem", { name: "Pin" }).click();
  await ben.page.getByRole("button", { name: "Pinned message" }).waitFor();

  await message(ann.page, "Hello Benjamin").hover();
  await message(ann.page, "Hello Benjamin").getByRole("button", { name: "Message actions" }).click();
  await ann.page.getByRole("menuitem", { name: "Delete", exact: true }).click();
  await ann.page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
  await message(ben.page, "This message was deleted").waitFor();

  // The same account in another browser reads what is written from then on, and others hear of the new device.
  const second = await signIn(all, ben);
  await second.getByRole("link", { name: "Ann Smith" }).click();
  await message(second, "This message was deleted").waitFor();
  assert.equal(await second.getByText("Messages from before you signed in on this device").count(), 1);
  await send(ann.page, "for both devices");
  await ann.page.getByRole("alert").filter({ hasText: "Ben Okafor has a new device" }).waitFor();
  for (const page of [ben.page, second]) await message(page, "for both devices").waitFor();
  await send(second, "from the new one");
  for (const { page } of [ann, ben]) await message(page, "from the new one").waitFor();
});

test("a group has a title, members and an end", async () => {
  const [cleo, dan, eve] = [await signUp(all, "Cleo Hart"), await signUp(all, "Dan Ruiz"), await signUp(all, "Eve Long")];
  await cleo.page.getByRole("button", { name: "New chat" }).first().click();
  await cleo.page.getByRole("button", { name: "New group" }).click();
  const dialog = cleo.page.getByRole("dialog", { name: "New group" });
  await dialog.getByLabel("Group name").fill("Summer trip");
  for (const person of [dan, eve]) {
    await dialog.getByRole("searchbox").fill(person.username);
    await dialog.getByRole("checkbox", { name: person.name }).click();
  }
  await dialog.getByRole("button", { name: "Create group" }).click();
  await send(cleo.page, "Who drives?");
  for (const { page } of [dan, eve]) {
    await page.getByRole("link", { name: "Summer trip" }).click();
    await message(page, "Who drives?").waitFor();
  }
  await message(cleo.page, "Who drives?").getByRole("img", { name: "Read" }).waitFor();

  await eve.page.getByRole("button", { name: "Details", exact: true }).click();
  await eve.page.getByRole("button", { name: "Leave group" }).click();
  await eve.page.getByRole("dialog", { name: "Leave this group?" }).getByRole("button", { name: "Leave group" }).click();
  await cleo.page.locator(".conversation").getByText("2 members").waitFor();

  await cleo.page.getByRole("button", { name: "Details", exact: true }).click();
  await cleo.page.getByRole("button", { name: "Edit" }).click();
  await cleo.page.getByRole("dialog", { name: "Edit" }).getByLabel("Group name").fill("Winter trip");
  await cleo.page.getByRole("button", { name: "Save" }).click();
  await dan.page.getByRole("link", { name: "Winter trip" }).waitFor();
  for (const [page, notes] of [[cleo.page, ["Eve Long left", "You named the group “Winter trip”"]], [dan.page, ["Eve Long left", "Cleo Hart named the group “Winter trip”"]]]) {
    await page.locator(".note", { hasText: notes[1] }).waitFor();
    assert.deepEqual(await page.locator(".note").allTextContents(), notes);
  }
  // They are there the next time, too.
  await dan.page.reload();
  await dan.page.locator(".note", { hasText: "Eve Long left" }).waitFor();
});
