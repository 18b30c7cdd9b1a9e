// The client shows who receives the user's messages, even if the node does not report it. Request interception plays the dishonest node.

import assert from "node:assert/strict";
import { composer, idOf, message, programOf, send, shared, signIn, signUp, stage, test, writeTo } from "../harness.mjs";
import { sendOverRest } from "../support/sends.mjs";

const all = stage();

/** Ann's requests and frames can be intercepted. While `hidesFrames` is set, she receives no `thread` frames. */
const signUpUsers = shared(async () => {
  const ann = await signUp(all, "Ann Smith");
  const [ben, eve] = [await signUp(all, "Ben Okafor"), await signUp(all, "Eve Long")];
  for (const person of [ann, ben, eve]) person.id = await idOf(person.page);
  ben.ask = await programOf(all, ben);
  await ann.page.routeWebSocket(/\/v1\//, (socket) => {
    socket.connectToServer().onMessage((text) => {
      const frame = JSON.parse(text);
      // Frames are numbered without gaps, and clients ignore unknown types.
      socket.send(ann.hidesFrames && frame.t === "thread" ? JSON.stringify({ t: "other", frame_seq: frame.frame_seq }) : text);
    });
  });
  await ann.page.reload();
  return { ann, ben, eve };
});

/** Rewrites the JSON responses to GET requests. */
function rewrite(page, url, change) {
  return page.route(url, async (route) => {
    if (route.request().method() !== "GET") return route.fallback();
    const response = await route.fetch();
    const json = await response.json();
    if (response.ok()) change(json);
    return route.fulfill({ response, json });
  });
}

const rows = (page) => page.locator(".note, .message .content .text").allTextContents();

test("an unverified device of the account is shown on every screen until it is removed or approved", async () => {
  const cleo = await signUp(all, "Cleo Hart", { viewport: { width: 360, height: 740 } });
  const { page } = cleo;
  const dan = await signUp(all, "Dan Ruiz");
  await writeTo(page, dan);
  const intruder = await signIn(all, cleo);
  const warning = page.getByRole("alert").filter({ hasText: "Unverified device on your account." });
  await warning.getByText(/Chrom\w+ on Linux \(signed in: .+\) receives all your new messages/).waitFor();
  assert.equal(await intruder.getByText("Unverified device").count(), 0, "a new device does not warn about the existing ones");
  await page.reload();
  await warning.waitFor();
  const [banner, input] = [await warning.boundingBox(), await composer(page).boundingBox()];
  assert.ok(banner.x + banner.width <= 360 && input.y + input.height <= 740, "the warning and the composer fit on a phone");

  await warning.getByRole("button", { name: "Remove device" }).click();
  await page.getByRole("dialog", { name: "Remove this device?" }).getByRole("button", { name: "Remove device" }).click();
  await intruder.getByText("You were signed out.").waitFor();
  await warning.waitFor({ state: "detached" });

  // This device signs in while no page is open.
  await page.goto("about:blank");
  await signIn(all, cleo);
  await page.goto(all.site.url);
  await warning.getByRole("button", { name: "This is mine" }).click();
  await page.getByRole("button", { name: "That device can’t show a code" }).click();
  await page.getByRole("dialog", { name: "Is this your device?" }).getByRole("button", { name: "Trust this device" }).click();
  await warning.waitFor({ state: "detached" });
});

test("every change of a group's recipients is shown once, whether or not the node announces it", async () => {
  const { ann, ben, eve } = await signUpUsers();
  const { page } = ann;
  const group = await ben.ask("POST", "/v1/threads", { type: "GROUP", title: "Trip", participants: [ann.id] });
  const add = () => ben.ask("POST", `/v1/threads/${group.id}/participants`, { user_ids: [eve.id] });
  const remove = () => ben.ask("DELETE", `/v1/threads/${group.id}/participants/${eve.id}`);
  const expected = [];
  const shown = async (text) => {
    expected.push(text);
    await page.locator(".note", { hasText: text }).waitFor();
  };
  const sent = async (text) => {
    await send(page, text);
    await message(page, text).getByRole("img", { name: /^(Sent|Delivered|Read)/ }).waitFor();
  };
  await page.getByRole("link", { name: "Trip" }).click();
  await page.getByLabel("Message to Trip").waitFor();

  // The node adds a recipient before Ann's first message, and sends no frame.
  ann.hidesFrames = true;
  await add();
  await sent("one");
  await shown("Eve Long is now a member and receives new messages");
  expected.push("one");
  await page.locator(".conversation").getByText("3 members").waitFor();

  // Only the refreshed list differs.
  await remove();
  await page.reload();
  await shown("Eve Long is no longer a member");
  await sent("two");
  expected.push("two");

  ann.hidesFrames = false;
  await add();
  await shown("Ben Okafor added Eve Long");
  await sent("three");
  expected.push("three");
  assert.deepEqual(await rows(page), expected);
  await page.reload();
  await message(page, "three").waitFor();
  assert.deepEqual(await rows(page), expected);
});

test("a member whom the node hides from the list is shown when a message is encrypted for them", async () => {
  const { ann, ben, eve } = await signUpUsers();
  const { page } = ann;
  ann.hidesFrames = false;
  const group = await ben.ask("POST", "/v1/threads", { type: "GROUP", title: "Work", participants: [ann.id, eve.id] });
  await page.getByRole("link", { name: "Work" }).click();
  await page.getByLabel("Message to Work").waitFor();
  await send(page, "one");
  await message(page, "one").getByRole("img", { name: /^(Sent|Delivered|Read)/ }).waitFor();

  await rewrite(page, /\/v1\/threads\?/, ({ threads }) => {
    for (const thread of threads) if (thread.id === group.id) thread.participants = thread.participants.filter(({ user_id }) => user_id !== eve.id);
  });
  await page.reload();
  await page.locator(".note", { hasText: "Eve Long is no longer a member" }).waitFor();
  await send(page, "two");
  await page.locator(".note", { hasText: "Eve Long is now a member" }).waitFor();
  await page.unrouteAll({ behavior: "wait" });
});

test("a direct conversation is never encrypted for a third user, and a send or an edit says why it failed", async () => {
  const { ann, ben, eve } = await signUpUsers();
  const { page } = ann;
  await writeTo(page, ben);
  await page.getByLabel("Message to Ben Okafor").waitFor();
  await send(page, "between us");
  await message(page, "between us").getByRole("img", { name: "Delivered" }).waitFor();

  const id = page.url().split("/").at(-1);
  const [{ device_id, registration_id }] = (await ben.ask("GET", `/v1/users/${eve.id}/devices`)).devices;
  const addEve = (thread) => thread.id === id && Object.assign(thread, { type: "GROUP", participants: [...thread.participants, { ...thread.participants[0], user_id: eve.id }] });
  await rewrite(page, /\/v1\/threads\?/, ({ threads }) => threads.forEach(addEve));
  await rewrite(page, `**/v1/threads/${id}`, addEve);
  await rewrite(page, `**/v1/threads/${id}/devices`, (list) => {
    list.type = "GROUP";
    list.members.push({ ...list.members[0], user_id: eve.id, devices: [{ device_id, registration_id }] });
  });
  const bodies = [];
  await page.route(/\/messages(\/|\?|$)/, (route) => {
    if (route.request().method() === "GET") return route.fallback();
    bodies.push(route.request().postData());
    const problem = { status: 409, code: "device_mismatch", title: "Conflict", missing_devices: [{ user_id: eve.id, device_id }], extra_devices: [], stale_devices: [] };
    return route.fulfill({ status: 409, json: problem });
  });
  const listed = page.waitForResponse(/state=requested/);
  await page.reload();
  await listed;

  const reason = "The server tried to add someone else to this private conversation, so nothing was sent.";
  await message(page, "between us").hover();
  await message(page, "between us").getByRole("button", { name: "Message actions" }).click();
  await page.getByRole("menuitem", { name: "Edit" }).click();
  await page.getByRole("button", { name: "Save" }).waitFor();
  await send(page, "still between us");
  await page.getByText(`Your edit wasn’t saved. ${reason}`).waitFor();
  await page.getByRole("button", { name: "Save" }).waitFor();
  assert.equal(await composer(page).inputValue(), "still between us");
  await composer(page).press("Escape");

  await sendOverRest(page);
  await send(page, "a secret");
  await message(page, "a secret").getByText(reason).waitFor();
  assert.ok(!bodies.some((body) => body.includes(eve.id)), "no request has an envelope for Eve");
  await page.getByRole("heading", { name: "Ben Okafor" }).waitFor();
  assert.equal(await page.locator(".conversation").getByText(/Eve Long|3 members/).count(), 0);

  await page.unrouteAll({ behavior: "wait" });
  await message(page, "a secret").getByText("Try again").click();
  await message(page, "a secret").getByRole("img", { name: "Delivered" }).waitFor();
});

test("a warning whose code the node withholds is replaced by a general one", async () => {
  const fay = await signUp(all, "Fay Moss");
  await signIn(all, fay);
  await fay.page.getByText("Unverified device on your account.").waitFor();
  await fay.page.route(/\/assets\/pages-.*\.js$/, (route) => route.abort());
  await fay.page.reload();
  await fay.page.getByRole("alert").getByText("A security warning couldn’t be displayed.").waitFor();
});
