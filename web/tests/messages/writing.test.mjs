// What the user wrote is what is sent, in that order: offline, behind uploads, across reloads and during a suspension.

import assert from "node:assert/strict";
import { attach, composer, message, PASSWORD, photo, send, shared, stage, test } from "../harness.mjs";
import { choose, create, eventually, look, member, open, PHONE, row, sent, toList } from "../support/messaging.mjs";
import { absent, button, dialog } from "../support/team.mjs";

const all = stage();

const team = shared(async () => {
  const [ann, ben] = [await member(all, "Ann Smith"), await member(all, "Ben Okafor")];
  return { ann, ben, page: ann.page };
});

/** Creates a chat, and opens it for both users. */
async function chat(kind, title) {
  const { ann, ben, page } = await team();
  const id = await create(ann, kind, title, [ben]);
  for (const user of [ann, ben]) await open(user.page, title);
  return { ann, ben, page, id };
}

async function lookAtBoth(page, name) {
  const desktop = page.viewportSize();
  await look(page, name);
  await page.setViewportSize(PHONE.viewport);
  await look(page, name);
  await page.setViewportSize(desktop);
}

const notes = (name) => ({ name, mimeType: "text/plain", buffer: Buffer.from(name) });
const orderOf = async (page) =>
  (await page.locator(".message .content").allInnerTexts()).flatMap((text) => /#\d/.exec(text) ?? []).join(" ");
const holds = (field, text) => eventually(`the field holds ${text}`, async () => (await field.inputValue()) === text);

async function sendFile(page, text) {
  await attach(page, "File", [notes("notes.txt")]);
  await page.getByRole("list", { name: "Files to send" }).getByText("9 ").waitFor();
  await send(page, text);
}

/** Reloads the page, and waits for the code that it fetches in the background once it is connected. */
async function reloadFully(page) {
  const urls = [];
  const record = (request) => /\/assets\/(?!worker-).*\.js$/.test(request.url()) && urls.push(request.url());
  page.on("request", record);
  await page.reload();
  const count = (name) => new Set(urls.filter((url) => url.includes(`/assets/${name}-`))).size;
  const names = ["extras", "highlight", "paste", "on-demand"];
  // The engine and the components each have a chunk that is named `offline`.
  await eventually("the modules are requested", () => count("offline") === 2 && names.every(count));
  page.off("request", record);
  // An import of a requested module resolves when its dependencies have arrived too.
  await page.evaluate((urls) => Promise.all(urls.map((url) => import(url).then(() => undefined))), urls);
}

test("files, pictures, mentions, quotes, polls and forwards can be written offline without a service worker", async () => {
  const { ann, ben, page, id } = await chat("readable", "First visit");
  await create(ann, "encrypted", "First copies", [ben]);
  await ben.api("POST", `/v1/threads/${id}/messages`, { client_seq: 1, content: "#0" });
  await message(page, "#0").waitFor();
  const buffer = await photo(page, 400, 300);
  await toList(page);
  await reloadFully(page);
  await row(page, "First copies").waitFor();
  const failed = [];
  const record = (request) => /\/assets\/.*\.(js|css)$/.test(request.url()) && failed.push(request.url());
  page.on("requestfailed", record);
  all.site.cut(true);
  try {
    await open(page, "First visit");
    await choose(page, "#0", "Reply");
    await send(page, `@${ben.username} #1`);
    assert.deepEqual(failed, []);
    await sendFile(page, "#2");
    await attach(page, "Photo or video", [{ name: "beach.jpg", mimeType: "image/jpeg", buffer }]);
    await page.getByRole("list", { name: "Files to send" }).getByText("beach.jpg").waitFor();
    await send(page, "#3");
    await send(page, "```js\nlet n = '#4';\n```");
    await button(page, "Attach").click();
    await page.getByRole("menuitem", { name: "Poll" }).click();
    const poll = page.getByRole("dialog");
    for (const [index, text] of ["#5", "yes", "no"].entries()) await poll.getByRole("textbox").nth(index).fill(text);
    await poll.locator("button[type=submit]").click();
    await message(page, "#5").waitFor();
    await choose(page, "#0", "Forward");
    await page.getByRole("dialog").getByRole("checkbox", { name: "First copies" }).check();
    await button(page.getByRole("dialog"), "Forward").click();
    await row(page, "First copies").getByText("#0").waitFor();
    assert.deepEqual(failed, []);
  } finally {
    all.site.cut(false);
    page.off("requestfailed", record);
  }
  await message(ben.page, "#5").waitFor();
  const { messages } = await ben.api("GET", `/v1/threads/${id}/messages`);
  const received = messages.sort((a, b) => a.seq - b.seq);
  assert.equal(received.map(({ content }) => /#\d/.exec(content)[0]).join(" "), "#0 #1 #2 #3 #4 #5");
  assert.deepEqual([received[1].mentions, received[1].reply_to_msg_id], [[ben.id], received[0].id]);
  await row(ben.page, "First copies").getByText("#0").waitFor();
});

for (const kind of ["encrypted", "readable"]) {
  test(`messages that are written offline, and their forwards, keep their order (${kind})`, async () => {
    const { ann, ben, page } = await chat(kind, `Order ${kind}`);
    await create(ann, "encrypted", `Copies ${kind}`, [ben]);
    await row(page, `Copies ${kind}`).waitFor();
    await reloadFully(page);
    all.site.cut(true);
    await send(page, "#1");
    await sendFile(page, "#2");
    for (const text of ["#3", "#4", "#5"]) await send(page, text);
    await message(page, "#5").waitFor();
    const displayed = await orderOf(page);
    all.site.cut(false);
    for (const user of [ann, ben]) await user.page.reload();
    for (const text of ["#2", "#5"]) await message(ben.page, text).waitFor();
    assert.deepEqual([displayed, await orderOf(ben.page)], ["#1 #2 #3 #4 #5", "#1 #2 #3 #4 #5"]);

    await sent(page, "#5");
    await choose(page, "#1", "Select");
    for (const text of ["#2", "#3"]) await message(page, text).click({ position: { x: 4, y: 12 } });
    await button(page, "Forward").click();
    await page
      .getByRole("dialog")
      .getByRole("checkbox", { name: `Copies ${kind}` })
      .check();
    await button(page.getByRole("dialog"), "Forward").click();
    await open(ben.page, `Copies ${kind}`);
    for (const text of ["#2", "#3"]) await message(ben.page, text).waitFor();
    assert.equal(await orderOf(ben.page), "#1 #2 #3");
  });
}

test("a message does not get between forwards whose files are being copied", async () => {
  const { ann, ben, page } = await chat("readable", "Originals");
  await create(ann, "encrypted", "Slow copies", [ben]);
  await sendFile(ben.page, "#1");
  await send(ben.page, "#2");
  await message(page, "#2").waitFor();
  let finish;
  const finished = new Promise((resolve) => (finish = resolve));
  await ann.context.route(/\/v1\/assets\/.+/, (route) => finished.then(() => route.continue()));
  try {
    await choose(page, "#1", "Select");
    await message(page, "#2").click({ position: { x: 4, y: 12 } });
    await button(page, "Forward").click();
    await page.getByRole("dialog").getByRole("checkbox", { name: "Slow copies" }).check();
    await button(page.getByRole("dialog"), "Forward").click();
    await page.keyboard.press("Escape");
    await open(page, "Slow copies");
    await send(page, "#3");
    await message(page, "#3").waitFor();
  } finally {
    finish();
  }
  await open(ben.page, "Slow copies");
  for (const text of ["#1", "#2", "#3"]) await message(ben.page, text).waitFor();
  assert.equal(await orderOf(ben.page), "#1 #2 #3");
});

test("the user can send past a long upload", async () => {
  const { ann, ben, page } = await chat("encrypted", "Long upload");
  let finish;
  const finished = new Promise((resolve) => (finish = resolve));
  await ann.context.route(/\/v1\/(media|assets)(\?|$)/, (route) => finished.then(() => route.continue()));
  try {
    await sendFile(page, "#1");
    for (const text of ["#2", "#3"]) await send(page, text);
    await button(message(page, "#3"), "Send without waiting").waitFor();
    await lookAtBoth(page, "behind-upload");
    assert.equal(await orderOf(ben.page), "");
    await button(message(page, "#3"), "Send without waiting").click();
    await send(page, "#4");
    await message(ben.page, "#4").waitFor();
  } finally {
    finish();
  }
  await message(ben.page, "#1").waitFor();
  assert.equal(await orderOf(ben.page), "#2 #3 #4 #1");
});

test("Enter on a photo that is being prepared takes nothing that is added later", async () => {
  const { ben, page } = await chat("encrypted", "Photos");
  const buffer = await photo(page, 400, 300);
  await page.evaluate(() => {
    const { toBlob } = window.HTMLCanvasElement.prototype;
    const prepared = new Promise((resolve) => (window.finishPreparing = resolve));
    window.HTMLCanvasElement.prototype.toBlob = function (...args) {
      void prepared.then(() => toBlob.apply(this, args));
    };
  });
  await attach(page, "Photo or video", [{ name: "beach.jpg", mimeType: "image/jpeg", buffer }]);
  await page.getByRole("list", { name: "Files to send" }).getByText("beach.jpg").waitFor();
  await send(page, "#1 the beach");
  await send(page, "#2 isn’t it nice?");
  await attach(page, "File", [notes("private.txt")]);
  await composer(page).fill("not yet");
  await lookAtBoth(page, "preparing");
  await page.evaluate(() => window.finishPreparing());
  await message(ben.page, "#2").waitFor();
  assert.equal(await orderOf(ben.page), "#1 #2");
  await message(ben.page, "#1")
    .getByRole("button", { name: /^Open photo/ })
    .waitFor();
  await absent(ben.page.getByText("private.txt"));
  assert.equal(await composer(page).inputValue(), "not yet");
  await button(page, "Remove private.txt").click();
});

test("a draft, its quote and an unfinished edit survive a reload and leaving the chat", async () => {
  const { ben, page } = await chat("encrypted", "Drafts");
  const field = composer(page);
  /** Types and reloads in one task, so that no timer and no write can finish in between. */
  const typeAndReload = async (text, key) => {
    const loaded = page.waitForEvent("load");
    await field.evaluate(
      async (input, [text, key]) => {
        input.value = text;
        input.dispatchEvent(new window.Event("input", { bubbles: true }));
        await Promise.resolve();
        if (key) input.dispatchEvent(new window.KeyboardEvent("keydown", { key, bubbles: true }));
        location.reload();
      },
      [text, key],
    );
    await loaded;
  };
  const leaveAndReturn = () => toList(page).then(() => open(page, "Drafts"));
  await typeAndReload("original", "Enter");
  await sent(page, "original");
  await typeAndReload("an answer");
  await holds(field, "an answer");

  await choose(page, "original", "Reply");
  await leaveAndReturn();
  await page.locator(".composer .mode").getByText("original").waitFor();
  await page.reload();
  await page.locator(".composer .mode").getByText("original").waitFor();
  await field.press("Enter");
  await message(ben.page, "an answer").getByText("original").waitFor();

  await sent(page, "an answer");
  await field.fill("a draft");
  await choose(page, "an answer", "Edit");
  await field.fill("a better");
  await page.locator(".composer .reason input").fill("clearer");
  await leaveAndReturn();
  await holds(field, "a better");
  await typeAndReload("a better answer");
  await holds(field, "a better answer");
  assert.equal(await page.locator(".composer .reason input").inputValue(), "clearer");
  await field.press("Enter");
  await message(ben.page, "a better answer").waitFor();
  await holds(field, "a draft");
  await page.reload();
  await holds(field, "a draft");
  await absent(page.locator(".composer .mode"));
  assert.equal(await ben.page.locator(".message").count(), 2);

  await choose(page, "a better answer", "Reply");
  await choose(page, "a better answer", "Edit");
  await holds(field, "a better answer");
  await field.press("Escape");
  await page.locator(".composer .mode").getByText("Replying to").waitFor();
});

test("a paste keeps superscripts, and omits text that was not visible", async () => {
  const { page } = await chat("readable", "Paste");
  await page.evaluate(() => {
    const source = document.body.appendChild(Object.assign(document.createElement("p"), { id: "source" }));
    source.innerHTML = "Take 10<sup>3</sup> mg<span> twice</span><span> daily</span> of H<sub>2</sub>O";
    source.style.cssText = "position: fixed; top: 0; user-select: text";
    const [transparent, tiny] = source.querySelectorAll("span");
    transparent.style.opacity = "0";
    tiny.style.fontSize = "0";
    document.activeElement.blur();
    window.getSelection().selectAllChildren(source);
  });
  await page.keyboard.press("Control+c");
  await page.evaluate(() => document.querySelector("#source").remove());
  await composer(page).press("Control+v");
  await holds(composer(page), "Take 10³ mg of H₂O");
});

test("/remind displays the time that it understood, and saves the user's correction", async () => {
  const { ann, page } = await chat("readable", "Remind");
  const reminders = async () => (await ann.api("GET", "/v1/users/me/reminders")).reminders;
  await send(page, "/remind me to call Ben in an hour and a half");
  const form = dialog(page, "Remind me");
  await form.getByText("(in 60 minutes)").waitFor();
  await lookAtBoth(page, "remind-proposal");
  assert.deepEqual(await reminders(), []);
  const time = form.getByLabel("Date and time", { exact: true });
  const corrected = new Date(Date.parse(`${await time.inputValue()}Z`) + 30 * 60_000).toISOString().slice(0, 16);
  await time.fill(corrected);
  await form.getByText(/\(in (89|90) minutes\)/).waitFor();
  await form.getByLabel("Remind me about").fill("call Ben");
  await button(form, "Set").click();
  await holds(composer(page), "");
  assert.deepEqual(
    (await reminders()).map(({ at, message }) => [Date.parse(at), message.content]),
    [[new Date(corrected).getTime(), "call Ben"]],
  );
});

test("a suspended user is told so, and nothing that they wrote is posted when the suspension ends", async () => {
  const { ann, ben, page } = await chat("encrypted", "Suspension");
  await sendFile(page, "before");
  await sent(page, "before");
  all.site.cut(true);
  await send(page, "#1");
  await sendFile(page, "#2");
  await send(page, "#3");
  await composer(page).fill("#4");
  await all.cluster.tell("user", "suspend", ann.username);
  await eventually("the suspension applies", async () => {
    const body = JSON.stringify({ username: ann.username, password: PASSWORD });
    const login = `http://127.0.0.1:${all.cluster.ports[0]}/v1/auth/login`;
    return (await fetch(login, { method: "POST", headers: { "Content-Type": "application/json" }, body })).status === 401;
  });
  all.site.cut(false);
  await page.getByText("You can’t send messages while your account is suspended.").waitFor();
  await absent(page.getByText("You are offline"));
  await absent(composer(page));
  for (const text of ["#1", "#2", "#3"]) await message(page, text).getByText("This account is suspended.").waitFor();
  await lookAtBoth(page, "suspended");
  await page.reload();
  await page.getByText("You can’t send messages while your account is suspended.").waitFor();

  await all.cluster.tell("user", "unsuspend", ann.username);
  await holds(composer(page), "#4");
  await composer(page).press("Enter");
  await message(ben.page, "#4").waitFor();
  assert.equal(await orderOf(ben.page), "#4");
  await absent(page.getByText("This account is suspended."));
  await message(page, "#1").getByText("Try again").click();
  await message(ben.page, "#1").waitFor();
});
