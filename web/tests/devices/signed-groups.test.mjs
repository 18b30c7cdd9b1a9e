// Signed group membership: a join by link, and a member who is added without a signature.

import assert from "node:assert/strict";
import { composer, idOf, message, programOf, signUp, stage, test } from "../harness.mjs";
import { look, PHONE } from "../support/look.mjs";
import { absent, button, closeDialogs, confirm, createLink, details, dialog, memberMenu, openChat, post } from "../support/team.mjs";

const all = stage();

test("a link admits a reader while the admin is offline, and an unsigned addition waits for approval", async () => {
  const [ann, ben, eve] = [await signUp(all, "Ann Smith"), await signUp(all, "Ben Okafor", PHONE), await signUp(all, "Eve Long")];
  await ann.page.getByRole("button", { name: "New chat" }).first().click();
  await button(ann.page, "New group").click();
  const form = dialog(ann.page, "New group");
  await form.getByLabel("Group name").fill("Board");
  await form.getByRole("searchbox").fill(ben.username);
  await form.getByRole("checkbox", { name: `@${ben.username}` }).click();
  await button(form, "Create group").click();
  await composer(ann.page).waitFor();
  const address = ann.page.url();
  const link = await createLink(ann.page, { expires: "1 hour" });
  const [, secret] = new URL(link).hash.split(".");
  assert.equal(secret.length, 43);
  await ann.page.goto("about:blank");

  eve.context.on(
    "request",
    (request) => request.postData()?.includes(secret) && all.problems.push(`the secret was sent to ${request.url()}`),
  );
  await eve.page.goto(link);
  await button(eve.page, "Join group").click();
  await composer(eve.page).waitFor();
  await openChat(ben.page, "Board");
  await post(ben.page, "Welcome");
  await message(eve.page, "Welcome").waitFor();

  await ann.page.goto(address);
  await composer(ann.page).waitFor();
  const asAnn = await programOf(all, ann);
  const [participants, eveId] = [`/v1/threads/${address.split("/t/")[1]}/participants`, await idOf(eve.page)];
  await (await details(ann.page)).getByText("Membership is signed").waitFor();
  await memberMenu(ann.page, eve.name, "Remove");
  const signed = ann.page.waitForResponse((response) => response.url().endsWith("/membership-log"));
  await confirm(ann.page, "Remove");
  await signed;
  await closeDialogs(ann.page);
  await asAnn("POST", participants, { user_ids: [eveId] });
  const warning = ben.page.getByText(/Added without verification: .?Eve Long/);
  await warning.waitFor();
  await post(ben.page, "Confidential");
  await message(ann.page, "Confidential").waitFor();
  await look(ben.page, "unverified-warning");

  await button(ann.page, "Review").click();
  await ann.page.getByText("Your approval applies to the whole group.").waitFor();
  await look(ann.page, "unverified-review");
  await button(ann.page, "Approve").click();
  await warning.waitFor({ state: "detached" });
  await post(ben.page, "Approved");
  await openChat(eve.page, "Board");
  await message(eve.page, "Approved").waitFor();
  await absent(message(eve.page, "Confidential"));

  await asAnn("POST", "/v1/threads", { type: "GROUP", title: "Earlier", participants: [eveId] });
  await openChat(eve.page, "Earlier");
  await eve.page.getByText("Membership isn’t signed").waitFor();
});
