// An admin reactivates a guest whose access has ended.

import assert from "node:assert/strict";
import { stage, test } from "../harness.mjs";
import { lookAtBoth } from "../support/look.mjs";
import { eventually, member } from "../support/messaging.mjs";
import { button, closeDialogs, dialog } from "../support/team.mjs";

const all = stage();

test("reactivating an expired guest asks for a new last day", async () => {
  const { page, api, username } = await member(all, "Ann Admin");
  await all.cluster.tell("user", "role", username, "admin");
  for (const [name, wasDeactivated] of [
    ["Gina Vendor", false],
    ["Gus Vendor", true],
  ]) {
    const guest = await member(all, name);
    await guest.context.close();
    const path = `/v1/admin/users/${guest.id}`;
    if (wasDeactivated) await all.cluster.tell("user", "deactivate", guest.username);
    await all.cluster.tell("user", "guest", guest.username, "--expires", "3s");
    await eventually("the guest has expired", async () => {
      const { deactivated_at, guest_expires_at } = await api("GET", path);
      return deactivated_at !== null && Date.parse(guest_expires_at) < Date.now();
    });

    await page.evaluate(() => (location.hash = "#/admin/users"));
    await page.reload();
    await page.getByRole("list", { name: "Users" }).getByRole("button", { name }).click();
    await button(page, "Reactivate").click();
    const asking = dialog(page, `Reactivate ${name}?`);
    await asking.getByText("Their guest access ended on").waitFor();
    await lookAtBoth(page, "reactivate-guest");
    await button(asking, "Reactivate").click();
    await button(page, "Deactivate").waitFor();
    const account = await api("GET", path);
    assert.deepEqual([account.deactivated_at, account.is_guest], [null, true]);
    assert.ok(Date.parse(account.guest_expires_at) > Date.now(), "the access still ends");
    await closeDialogs(page);
  }
});
