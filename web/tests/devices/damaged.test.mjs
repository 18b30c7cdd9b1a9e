// A key store that is damaged or missing blocks only the encrypted chats, and can be replaced.

import assert from "node:assert/strict";
import { composer, link, message, PASSWORD, send, signInAnew, stage, test, writeTo } from "../harness.mjs";
import { create, eventually, look, member, open, sent } from "../support/messaging.mjs";
import { absent, button, closeDialogs } from "../support/team.mjs";

const all = stage();

/** Runs in a page. Deletes the store's file, or inverts its bytes, which a second call undoes. */
async function changeStore(deletes) {
  const folder = await (await navigator.storage.getDirectory()).getDirectoryHandle("messenger");
  const { value: file } = await folder.values().next();
  if (deletes) return folder.removeEntry(file.name);
  const writer = await file.createWritable();
  await writer.write(new Uint8Array(await (await file.getFile()).arrayBuffer()).map((byte) => ~byte));
  await writer.close();
}

async function damage(page, deletes) {
  await page.goto(`${all.site.url}icon.svg`);
  await eventually("the worker releases the file", () =>
    page.evaluate(changeStore, deletes).then(
      () => true,
      () => false,
    ),
  );
  await page.goto(all.site.url);
}

test("channels work without the key store, which can recover or be restored", async () => {
  const [ann, ben] = [await member(all, "Ann Smith"), await member(all, "Ben Okafor")];
  const { page } = ann;
  await create(ben, "channel", "town", [ann]);
  const other = await signInAnew(all, ann);
  await link(other, page);
  await writeTo(ben.page, ann);
  await send(ben.page, "before");
  await open(page, ben.name);
  await message(page, "before").waitFor();

  await damage(page, false);
  await send(ben.page, "meanwhile");
  await sent(ben.page, "meanwhile");
  await open(page, "town");
  await send(page, "still here");
  await sent(page, "still here");
  await open(page, ben.name);
  await absent(composer(page));
  const restore = button(page, "Restore encrypted chats");
  await restore.click();
  await look(page, "damaged-keys");
  await page.evaluate(changeStore, false);
  await button(page, "Try again").click();
  for (const text of ["before", "meanwhile"]) await message(page, text).waitFor();
  await absent(restore);

  await damage(page, true);
  await restore.click();
  await button(page, "Reset keys").click();
  await link(page, other);
  await open(page, ben.name);
  for (const text of ["before", "meanwhile"]) await message(page, text).waitFor();
  await send(page, "back again");
  await message(ben.page, "back again").waitFor();
  await send(ben.page, "welcome");
  await message(page, "welcome").waitFor();
});

test("after a key reset and a link, a group shows its messages and no placeholder", async () => {
  const [ann, ben] = [await member(all, "Ann Smith"), await member(all, "Ben Okafor")];
  const { page } = ann;
  await create(ben, "encrypted", "Trip", [ann]);
  for (const user of [ben, ann]) {
    await open(user.page, "Trip");
    await send(user.page, `from ${user.name}`);
    await sent(user.page, `from ${user.name}`);
  }
  const other = await signInAnew(all, ann);
  await link(other, page);
  await damage(page, true);
  for (const name of ["Restore encrypted chats", "Reset keys"]) await button(page, name).click();
  await link(page, other);
  await send(ben.page, "welcome back");
  for (const device of [page, other]) {
    await open(device, "Trip");
    await device.getByText("This is the beginning of your conversation.").waitFor();
    for (const text of ["from Ben", "from Ann", "welcome back"]) await message(device, text).waitFor();
    await absent(device.getByText(/can’t be decrypted|before you signed in/));
  }
});

test("a device can be removed and the password changed without the key store", async () => {
  const { page, api } = await member(all, "Cleo Hart");
  await damage(page, false);
  await button(page, "Restore encrypted chats").waitFor();
  for (const name of ["Settings", "Devices", /^Sign out ./]) await button(page, name).click();
  await button(page.getByRole("dialog", { name: /\?$/ }), "Sign out").click();
  await page.getByRole("dialog", { name: /\?$/ }).waitFor({ state: "detached" });
  await button(page, /^Sign out ./).waitFor({ state: "detached" });
  await assert.rejects(api("GET", "/v1/users/me/sessions"), /401/);
  await closeDialogs(page);
  for (const name of ["Settings", "Account", "Change password"]) await button(page, name).click();
  await page.getByLabel("Current password", { exact: true }).fill(PASSWORD);
  await page.getByLabel("New password", { exact: true }).fill("staple battery horse");
  await button(page, "Save").click();
  await page.getByText("Password changed.").waitFor();
});
