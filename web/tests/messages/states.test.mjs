// A conversation explains why a message is not sent, not shown or not possible.

import assert from "node:assert/strict";
import { composer, message, PASSWORD, programOf, send, shared, signUp, stage, test, writeTo } from "../harness.mjs";
import { look, sent, stored } from "../support/messaging.mjs";
import { confirm } from "../support/team.mjs";
import { sendOverRest } from "../support/sends.mjs";

const all = stage();
let ann, ben;
const users = shared(async () => {
  ann = await signUp(all, "Ann Smith");
  ben = await signUp(all, "Ben Okafor");
});

async function chatWith(person) {
  await writeTo(ann.page, person);
  await ann.page.getByRole("dialog").waitFor({ state: "detached" });
  await ann.page.getByLabel(`Message to ${person.name}`).waitFor();
}

test("a message to a user without a device says why it waits, and fails when the account is deleted", async () => {
  await users();
  const cleo = { name: "Cleo Hart", username: "cleo" };
  const body = JSON.stringify({ username: cleo.username, display_name: cleo.name, password: PASSWORD });
  await fetch(new URL("/v1/auth/register", all.site.url), { method: "POST", headers: { "Content-Type": "application/json" }, body });
  const { page } = ann;
  await chatWith(cleo);
  await send(page, "anyone there?");
  await message(page, "anyone there?").getByText("Cleo Hart isn’t signed in on any device.").waitFor();

  await (await programOf(all, cleo))("DELETE", "/v1/users/me", { password: PASSWORD });
  await page.getByRole("heading", { name: "Deleted account" }).waitFor();
  await page.getByRole("link", { name: "Deleted account" }).waitFor();
  await page.getByText("You can’t send them messages.").waitFor();
  assert.equal(await composer(page).count(), 0);
  await message(page, "anyone there?").getByRole("button", { name: "This person has deleted their account. Discard" }).click();
  await message(page, "anyone there?").waitFor({ state: "detached" });
});

test("waiting messages move to a readable chat, and a chat with a bot that has no keys starts as readable", async () => {
  await users();
  const dan = { name: "Dan Ruiz", username: "dan" };
  const body = JSON.stringify({ username: dan.username, display_name: dan.name, password: PASSWORD });
  await fetch(new URL("/v1/auth/register", all.site.url), { method: "POST", headers: { "Content-Type": "application/json" }, body });
  const { page } = ann;
  await chatWith(dan);
  for (const text of ["welcome", "call me"]) await send(page, text);
  await message(page, "welcome").getByText("you have this page open").waitFor();
  await message(page, "welcome").getByRole("button", { name: "Send in a server-readable chat" }).click();
  await look(page, "waiting");
  await confirm(page, "Send");
  await sent(page, "call me");
  const asDan = await programOf(all, dan);
  const { id } = (await asDan("GET", "/v1/threads")).threads.find(({ encryption }) => encryption === "server");
  assert.deepEqual((await asDan("GET", `/v1/threads/${id}/messages`)).messages.map(({ content }) => content), ["call me", "welcome"]);
  await page.goBack();
  await page.getByPlaceholder("Encrypted message").waitFor();
  assert.equal(await page.locator(".message").count(), 0);

  await all.cluster.tell("user", "role", dan.username, "admin");
  await asDan("POST", "/v1/admin/bots", { username: "helper", display_name: "Helper" });
  await chatWith({ name: "Helper", username: "helper" });
  await page.getByText("This bot can’t receive encrypted messages.").waitFor();
  await send(page, "status");
  await sent(page, "status");
});

test("the Enter that confirms input in Safari does not send, and a long message names the limit", async () => {
  await users();
  const { page } = ann;
  await chatWith(ben);
  await composer(page).fill("日本語");
  await composer(page).dispatchEvent("keydown", { key: "Enter", keyCode: 229, isComposing: false });
  await composer(page).press("!");
  assert.equal(await composer(page).inputValue(), "日本語!");
  await send(page, "ü".repeat(23_000));
  await page.getByText("This message is too long: 46,000 bytes. The limit is 45,000.").waitFor();
  await composer(page).fill("");
});

test("a failed message gives the reason, and stays above newer messages", async () => {
  await users();
  const { page } = ann;
  await chatWith(ben);
  const problem = { status: 409, code: "a_new_code", title: "Conflict", retryable: false };
  await sendOverRest(page);
  await page.route("**/v1/threads/*/messages", (route) => (route.request().method() === "POST" ? route.fulfill({ status: 409, json: problem }) : route.fallback()));
  await send(page, "rejected");
  await message(page, "rejected").getByRole("img", { name: "Not sent" }).waitFor();
  await page.unrouteAll();
  await send(page, "accepted");
  await message(page, "accepted").getByRole("img", { name: "Delivered" }).waitFor();
  assert.deepEqual(await page.locator(".message .content .text").allInnerTexts(), ["rejected", "accepted"]);
  // A reload neither loses the reason nor sends the message.
  await page.reload();
  await message(page, "rejected").getByText("Not sent (error: a_new_code).").waitFor();
  assert.deepEqual(await page.locator(".message .content .text").allInnerTexts(), ["rejected", "accepted"]);
});

test("a blocked conversation is marked, and can be unblocked in place", async () => {
  await users();
  const { page } = ann;
  await chatWith(ben);
  await page.getByRole("button", { name: "Details", exact: true }).click();
  await page.getByRole("button", { name: "Block", exact: true }).click();
  await page.getByRole("dialog", { name: "Block Ben Okafor?" }).getByRole("button", { name: "Block" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Unblock" }).waitFor();
  await page.reload();
  await page.getByText("You blocked Ben Okafor.").waitFor();
  await page.getByRole("link", { name: "Ben Okafor" }).getByRole("img", { name: "Blocked" }).waitFor();
  assert.equal(await composer(page).count(), 0);
  await page.getByRole("button", { name: "Unblock" }).click();
  await composer(page).waitFor();
});

test("a late joiner sees a notice that earlier messages are not available, also in a quote", async () => {
  await users();
  const dan = await signUp(all, "Dan Ruiz");
  const ask = await programOf(all, ann);
  const idOf = async ({ username }) => (await ask("GET", `/v1/users/search?q=${username}`)).users[0].user_id;
  const group = await ask("POST", "/v1/threads", { type: "GROUP", title: "Trip", participants: [await idOf(ben)] });
  const { page } = ann;
  await page.getByRole("link", { name: "Trip" }).click();
  await page.getByLabel("Message to Trip").waitFor();
  await send(page, "before Dan");
  await message(page, "before Dan").getByRole("img", { name: /^(Sent|Delivered)/ }).waitFor();
  await ask("POST", `/v1/threads/${group.id}/participants`, { user_ids: [await idOf(dan)] });
  await composer(page).press("ArrowUp");
  await page.keyboard.press("r");
  await send(page, "as I said");

  await dan.page.getByRole("link", { name: "Trip" }).click();
  await message(dan.page, "as I said").getByText("This message isn’t available to you").waitFor();
  await dan.page.getByText("Messages from before you joined this group").waitFor();
  await ben.page.getByRole("link", { name: "Trip" }).click();
  for (const founder of [page, ben.page]) await founder.getByText("This is the beginning of your conversation.").waitFor();
});

test("a message that cannot be decrypted does not keep its conversation unread", async () => {
  await users();
  const ask = await programOf(all, ben);
  const [{ user_id }] = (await ask("GET", `/v1/users/search?q=${ann.username}`)).users;
  const group = await ask("POST", "/v1/threads", { type: "GROUP", title: "Noise", participants: [user_id] });
  // The message has an envelope for one of the sender's devices only, so Ann's device requests it again and gets no response.
  const { user_id: sender } = await ask("GET", "/v1/users/me");
  const device = (await ask("GET", `/v1/users/${sender}/devices`)).devices.find(({ has_keys }) => has_keys);
  const envelopes = [{ user_id: sender, device_id: device.device_id, registration_id: device.registration_id, ciphertext: btoa("noise") }];
  await ask("POST", `/v1/threads/${group.id}/messages?allow_mismatch=true`, { client_seq: 1, envelopes });
  const row = ann.page.getByRole("link", { name: "Noise" });
  await row.getByText("1 unread message").waitFor();
  await row.click();
  await row.locator(".count").waitFor({ state: "detached" });
  // The page displays the new count before it is stored.
  await stored(ann.page, "", "threads", ({ id, seen, unread }) => id === group.id && seen && unread === 0);

  await ann.page.goto("about:blank");
  const listed = ann.page.waitForResponse(/state=requested/);
  await ann.page.goto(all.site.url);
  await listed;
  await ann.page.getByRole("link", { name: "Ben Okafor" }).click();
  await composer(ann.page).waitFor();
  assert.equal(await row.locator(".count").count(), 0);
});

test("a message is sent once if the tab that queued it closes before it responds", async () => {
  const [eve, finn] = [await signUp(all, "Eve Long"), await signUp(all, "Finn Moe")];
  await writeTo(eve.page, finn);
  const second = await eve.context.newPage();
  await second.goto(eve.page.url());
  await composer(second).waitFor();
  await eve.page.evaluate(() => {
    const post = window.BroadcastChannel.prototype.postMessage;
    window.BroadcastChannel.prototype.postMessage = function (data) {
      if (data.t !== "result" || data.value !== null) post.call(this, data);
    };
  });
  await send(second, "only once");
  await finn.page.getByRole("link", { name: "Eve Long" }).click();
  await message(finn.page, "only once").waitFor();
  await eve.page.close();
  await send(second, "the end");
  await message(finn.page, "the end").waitFor();
  assert.deepEqual(await finn.page.locator(".message .content .text").allInnerTexts(), ["only once", "the end"]);
});
