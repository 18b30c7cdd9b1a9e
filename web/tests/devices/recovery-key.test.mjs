// The client reports a history as backed up only if the user can open the backup, and confirms before it destroys another device's copy.

import assert from "node:assert/strict";
import { escrowed, link, message, PASSWORD, saved, send, signIn, signInAnew, signUp, stage, test, writeTo } from "../harness.mjs";
import { lookAtBoth } from "../support/look.mjs";
import { absent, button, closeDialogs, confirm, dialog } from "../support/team.mjs";

const all = stage();
const UNSAVED = /you haven’t saved its recovery key/;

async function withHistory() {
  const [ann, ben] = [await signUp(all, "Ann Smith"), await signUp(all, "Ben Okafor")];
  await writeTo(ann.page, ben);
  await send(ann.page, "a secret");
  await ben.page.getByRole("link", { name: "Ann Smith" }).click();
  await message(ben.page, "a secret").waitFor();
  await ben.context.close();
  await escrowed(ann.page);
  return ann;
}

async function openSignOut(page) {
  for (const name of ["Settings", "Sign out"]) await button(page, name).click();
  return dialog(page, "Sign out of this device?");
}

async function downloadKey(page) {
  await page.getByRole("button", { name: /^Use a recovery key/ }).click();
  await saved(page, () => button(page, "Download").click());
  await page.getByRole("checkbox", { name: "I’ve saved my key", checked: true }).waitFor();
}

test("a backup that linking started is unsaved on both devices, until its key is downloaded on either", async () => {
  const ann = await withHistory();
  const second = await signInAnew(all, ann);
  await link(second, ann.page);
  const asking = await openSignOut(second);
  await asking.getByText("You haven’t saved your recovery key.").waitFor();
  await absent(asking.getByText("Your messages are backed up."));
  const reminder = button(ann.page, "Protect your history");
  await reminder.waitFor();

  await button(asking, "Save my messages first").click();
  await dialog(second, "Backup").getByText(UNSAVED).waitFor();
  await lookAtBoth(second, "backup-key-unsaved");
  await downloadKey(second);
  await closeDialogs(second);
  await (await openSignOut(second)).getByText("Your messages are backed up.").waitFor();
  await reminder.waitFor({ state: "detached" });
  await (await openSignOut(ann.page)).getByText("Your messages are backed up.").waitFor();
});

test("the device that accepts a link code offers to save the key", async () => {
  const { page, ...ann } = await withHistory();
  const second = await signInAnew(all, ann);
  await page.getByRole("alert").getByRole("button", { name: "This is mine" }).click();
  await page.getByLabel("Code", { exact: true }).fill(await second.getByRole("status", { name: "Code for your other device" }).innerText());
  await button(page, "Link device").click();
  await page.getByRole("dialog").getByText(UNSAVED).waitFor();
  await lookAtBoth(page, "linked-key-unsaved");
  await button(page.getByRole("dialog"), "Protect your history").click();
  await downloadKey(page);
  await closeDialogs(page);
  await button(page, "Protect your history").waitFor({ state: "detached" });
  await button(second, "Go to chats").click();
  await (await openSignOut(second)).getByText("Your messages are backed up.").waitFor();
});

test("signing out another device asks first, and that device does not promise its messages", async () => {
  const ann = await withHistory();
  const other = await signIn(all, ann);
  let deletions = 0;
  other.on("request", (request) => request.method() === "DELETE" && deletions++);
  for (const name of ["Settings", "Devices", "Sign out Chrome on Linux"]) await button(other, name).click();
  const asking = dialog(other, "Sign out Chrome on Linux?");
  await asking.getByText("You have no backup.").waitFor();
  await lookAtBoth(other, "end-session");
  await button(asking, "Cancel").click();
  await asking.waitFor({ state: "detached" });
  assert.equal(deletions, 0);

  await button(other, "Sign out Chrome on Linux").click();
  await confirm(other, "Sign out");
  await ann.page.getByText("may have been signed out from another device").waitFor();
  await ann.page.getByText("the copy can’t be unlocked").waitFor();
  await lookAtBoth(ann.page, "signed-out-remotely");
});

test("a device keeps no messages of an account that was deleted elsewhere", async () => {
  const ann = await withHistory();
  const other = await signIn(all, ann);
  for (const name of ["Settings", "Account", "Delete account"]) await button(other, name).click();
  await other.getByLabel("Password", { exact: true }).fill(PASSWORD);
  await button(dialog(other, "Delete account"), "Delete account").click();
  await ann.page
    .getByRole("status")
    .filter({ hasText: /account .*deleted/ })
    .waitFor();
  await absent(ann.page.getByText("locked copy"));
});
