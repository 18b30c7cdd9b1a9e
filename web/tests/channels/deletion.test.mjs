// Sharing a group's history with a new member, and deleting and restoring the group.

import { composer, message, signUp, stage, test } from "../harness.mjs";
import { look } from "../support/look.mjs";
import { absent, button, closeDialogs, confirm, details, dialog, openChat, post, row } from "../support/team.mjs";

const all = stage();

test("an admin shares a readable group's history, deletes the group, and restores it", async () => {
  const [ann, ben, cleo] = [await signUp(all, "Ann Smith"), await signUp(all, "Ben Okafor"), await signUp(all, "Cleo Park")];
  const pick = async (form, { username }) => {
    await form.getByRole("searchbox").fill(username);
    await form.getByRole("checkbox", { name: `@${username}` }).click();
  };
  await ann.page.getByRole("button", { name: "New chat" }).first().click();
  await ann.page.getByRole("button", { name: "New group" }).click();
  const creation = dialog(ann.page, "New group");
  await creation.getByLabel("Group name").fill("Support");
  await creation.getByRole("radio", { name: /^Server-readable/ }).check();
  await pick(creation, ben);
  await button(creation, "Create group").click();
  await composer(ann.page).waitFor();
  await post(ann.page, "The printer is broken");
  await openChat(ben.page, "Support");
  await message(ben.page, "The printer is broken").waitFor();

  const addition = await details(ann.page, "Add people");
  await addition.getByRole("switch", { name: "Let them read earlier messages" }).check();
  await pick(addition, cleo);
  await button(addition, "Add").click();
  await addition.waitFor({ state: "detached" });
  await openChat(cleo.page, "Support");
  await message(cleo.page, "The printer is broken").waitFor();
  await absent(cleo.page.getByText("Messages from before you joined"));

  await button(await details(ben.page), "Leave group").waitFor();
  await absent(button(ben.page, "Delete for everyone"));
  await closeDialogs(ben.page);

  await button(dialog(ann.page, "Details"), "Delete for everyone").click();
  await ann.page.getByText("You can restore it for one day").waitFor();
  await confirm(ann.page, "Delete for everyone");
  for (const { page } of [ann, ben, cleo]) await row(page, "Support").waitFor({ state: "detached" });
  await message(ben.page, "The printer is broken").waitFor({ state: "detached" });
  await ben.page.reload();
  await ben.page.getByRole("heading", { name: "No conversations yet" }).waitFor();

  await button(ann.page, "Settings").click();
  await button(ann.page, "Deleted conversations").click();
  const restore = button(dialog(ann.page, "Deleted conversations"), "Restore: Support");
  await restore.waitFor();
  await look(ann.page, "deleted-conversations");
  await restore.click();
  await ann.page.getByText("There are no conversations to restore.").waitFor();
  await closeDialogs(ann.page);
  for (const { page } of [ann, ben, cleo]) {
    await openChat(page, "Support");
    await message(page, "The printer is broken").waitFor();
    await composer(page).waitFor();
  }
});
