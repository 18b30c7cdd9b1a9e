// An export stays available for as long as the dialog promises.

import assert from "node:assert/strict";
import { saved, signIn, stage, test } from "../harness.mjs";
import { lookAtBoth } from "../support/look.mjs";
import { create, member, open } from "../support/messaging.mjs";
import { absent, button, closeDialogs, details } from "../support/team.mjs";

const all = stage();
const KEPT = /You can download it here until \d+ \w+ \d{4}/;

async function openExport(page) {
  for (const name of ["Settings", "Account", "Download my data"]) await button(page, name).click();
}

test("a data export can be downloaded after its dialog was closed, and on another device", async () => {
  const ann = await member(all, "Ann Smith");
  await openExport(ann.page);
  await button(ann.page, "Prepare file").click();
  await ann.page.getByText("Your file is ready.").waitFor();
  await closeDialogs(ann.page);
  for (const page of [ann.page, await signIn(all, ann)]) {
    await openExport(page);
    const { bytes } = await saved(page, () => button(page, "Download").click());
    assert.match(bytes.toString(), new RegExp(ann.username));
    await page.getByText(KEPT).waitFor();
  }
  await lookAtBoth(ann.page, "export-kept");
});

test("a chat's export keeps its format, can be replaced, and is not offered once the server has deleted it", async () => {
  const { page, api, ...ann } = await member(all, "Ann Smith");
  const thread = await create({ api }, "channel", "Trip", []);
  const download = async () => (await saved(page, () => button(page, "Download").click())).bytes.toString();
  await open(page, "Trip");
  await details(page, "Export chat");
  await page.getByRole("radio", { name: /JSON Lines/ }).check();
  await button(page, "Prepare file").click();
  await page.getByText("Your file is ready.").waitFor();
  await closeDialogs(page);
  await page.reload();
  await api("POST", `/v1/threads/${thread}/messages`, { client_seq: 1, content: `later, by ${ann.username}` });
  await details(page, "Export chat");
  await page.getByRole("radio", { name: /JSON Lines/, checked: true }).waitFor();
  assert.doesNotMatch(await download(), /later, by/);
  await lookAtBoth(page, "export-chat-kept");
  await button(page, "Prepare a new file").click();
  assert.match(await download(), /later, by/);
  await page.getByRole("radio").first().check();
  await button(page, "Prepare file").click();
  assert.match(await download(), /<html/);
  await page.getByRole("radio", { name: /JSON Lines/ }).check();
  assert.doesNotMatch(await download(), /<html/);

  await closeDialogs(page);
  await page.route("**/v1/tasks/*", (route) =>
    route.fulfill({ status: 404, json: { status: 404, code: "not_found", title: "Not found" } }),
  );
  await details(page, "Export chat");
  await page.getByRole("button", { name: "Prepare file", disabled: false }).waitFor();
  await absent(page.getByText(KEPT));
});
