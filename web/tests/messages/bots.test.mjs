// A bot's cards, private replies, forms and streamed replies, and the administration of Slack apps.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { createRequire } from "node:module";
import { Live, tokensOf } from "../../../sdk/typescript/dist/index.js";
import { composer, idOf, message, PASSWORD, photo, programOf, signUp, stage, test } from "../harness.mjs";
import { HOSTILE, look, PHONE } from "../support/look.mjs";
import { absent, button, confirm, dialog, openChat } from "../support/team.mjs";

const { WebSocket } = createRequire(new URL("../../../sdk/typescript/package.json", import.meta.url))("ws");
const all = stage();
const options = (...values) => values.map((value) => ({ label: value, value: value.toLowerCase() }));

/** Creates a bot that connects directly to the node, so that it stays connected while the site is cut. */
async function startBot(asAdmin, context) {
  const server = `http://127.0.0.1:${all.cluster.ports[0]}`;
  const { user_id: id } = await asAdmin("POST", "/v1/admin/bots", { username: "deployer" });
  const { key } = await asAdmin("POST", "/v1/admin/keys", { user_id: id, scopes: ["chat.read", "chat.write"] });
  const post = async (path, body, type = "application/json") => {
    const headers = { Authorization: `Bearer ${key}`, "Content-Type": type, "Idempotency-Key": randomUUID() };
    const response = await fetch(server + path, { method: "POST", headers, body: Buffer.isBuffer(body) ? body : JSON.stringify(body) });
    assert.ok(response.ok, `${path}: ${response.status} ${await response.clone().text()}`);
    return response.json();
  };
  const bot = { id, post, interactions: [], respond: () => [{ action: "acknowledge" }] };
  await new Promise((resolve) => {
    const onFrame = async (frame) => {
      if (frame.t === "caught_up") resolve();
      if (frame.t !== "interaction") return;
      bot.interactions.push(frame);
      for (const response of bot.respond(frame)) {
        await post("/v1/interactions/responses", { token: frame.token, ...response }).catch((error) => all.problems.push(error.message));
      }
    };
    const live = new Live({ servers: server, tokens: tokensOf(() => key), onFrame });
    context.after(() => live.close());
  });
  return bot;
}

const cardOf = (picture) => ({
  blocks: [
    { type: "header", text: `Release 4.2 ${HOSTILE}` },
    {
      type: "group",
      color: "#2eb67d",
      blocks: [
        {
          type: "section",
          text: "The build **passed**.",
          fields: [
            { title: "Service", text: "`web`" },
            { title: "Tests", text: "1,204" },
          ],
          picture: { alt: "Logo", attachment_id: picture },
        },
        { type: "context", items: [{ text: "Started by the scheduler" }] },
      ],
    },
    { type: "picture", title: "Error rate", picture: { alt: "A flat line", attachment_id: picture } },
    { type: "divider" },
    {
      type: "actions",
      id: "release",
      elements: [
        {
          type: "button",
          id: "deploy",
          label: "Deploy",
          value: "4.2",
          style: "primary",
          confirm: { title: "Deploy now?", text: "All users get it." },
        },
        { type: "button", id: "plan", label: "Plan" },
        { type: "button", id: "logs", label: "Logs", url: new URL("/logs", all.site.url).href },
        { type: "menu", id: "region", placeholder: "Region", options: options("Europe", "Asia") },
      ],
    },
  ],
});

const FORM = {
  title: "Plan a release",
  blocks: [
    { type: "input", id: "name", label: "Name", hint: "It appears in the changelog.", element: { type: "text", max_length: 20 } },
    { type: "input", id: "day", label: "Day", optional: true, element: { type: "date" } },
    { type: "input", id: "servers", label: "Servers", element: { type: "number", initial: "3", max: "10" } },
    { type: "input", id: "region", label: "Region", element: { type: "menu", options: options("Europe", "Asia"), initial: ["asia"] } },
    {
      type: "input",
      id: "steps",
      label: "Steps",
      optional: true,
      element: { type: "menu", style: "checkboxes", options: options("Backup", "Announce") },
    },
  ],
};

const MANIFEST = `display_information:
  name: Standup
features:
  bot_user: { display_name: standup }
  slash_commands: [{ command: /standup, description: Starts a standup }]
oauth_config:
  scopes: { bot: [chat:write, commands, app_mentions:read] }
settings:
  socket_mode_enabled: true
  event_subscriptions: { bot_events: [app_mention] }
`;

test("bots", async (steps) => {
  const [ann, ben] = await Promise.all([signUp(all, "Ann Admin"), signUp(all, "Ben Okafor", PHONE)]);
  // A second session of Ann could make her new browser offer a restore, so another admin sets up the chat.
  const body = JSON.stringify({ username: "setup", password: PASSWORD });
  await fetch(new URL("/v1/auth/register", all.site.url), { method: "POST", headers: { "Content-Type": "application/json" }, body });
  for (const username of ["setup", ann.username]) await all.cluster.tell("user", "role", username, "admin");
  const asAdmin = await programOf(all, { username: "setup" });
  const bot = await startBot(asAdmin, steps);
  const participants = [await idOf(ann.page), await idOf(ben.page), bot.id];
  const { id: thread } = await asAdmin("POST", "/v1/threads", { type: "GROUP", title: "Releases", participants, encryption: "server" });
  const messages = `/v1/threads/${thread}/messages`;
  let sent = 0;
  const send = (body) => bot.post(messages, { client_seq: ++sent, ...body });
  const { page } = ann;
  for (const person of [ann, ben]) await openChat(person.page, "Releases");

  await steps.test("a card is displayed, and a choice gets a private reply with its own button", async () => {
    const bytes = await photo(page, 600, 200);
    const { id } = await bot.post("/v1/assets", bytes, "image/jpeg");
    const picture = { id, type: "image/jpeg", size: bytes.length, width: 600, height: 200 };
    await send({ card: cardOf(picture.id), attachments: [picture] });
    for (const person of [ann, ben]) await person.page.getByRole("img", { name: "A flat line" }).locator("img").waitFor();
    await look(ben.page, "card");
    await absent(page.locator(".message .files"));

    const undo = { blocks: [{ type: "section", text: "Europe is selected.", accessory: { type: "button", label: "Undo" } }] };
    bot.respond = () => [{ action: "private_message", card: undo }];
    await button(page, "Region").click();
    await page.getByRole("menuitemradio", { name: "Europe" }).click();
    const reply = page.getByRole("group", { name: "Only you can see this" });
    await reply.getByText("Europe is selected.").waitFor();
    assert.deepEqual([bot.interactions[0].user_id, bot.interactions[0].action.values], [await idOf(page), ["europe"]]);
    await look(page, "private");
    bot.respond = () => [{ action: "update_message", content: "No region is selected." }];
    await page.locator('[aria-busy="true"]').waitFor({ state: "detached" });
    await button(reply, "Undo").click();
    await reply.getByText("No region is selected.").waitFor();
    await absent(ben.page.locator(".private"));
    await button(reply, "Dismiss").click();
    await reply.waitFor({ state: "detached" });
  });

  await steps.test("a form reports its own errors and the bot's, and is submitted", async () => {
    bot.respond = ({ type, inputs }) => {
      if (type === "click") return [{ action: "open_form", form: FORM }];
      return [inputs.name[0] === "taken" ? { action: "form_errors", errors: { name: "This name is taken." } } : { action: "acknowledge" }];
    };
    await button(ben.page, "Plan").tap();
    const form = dialog(ben.page, "Plan a release");
    await form.getByLabel("Servers").fill("11");
    await button(form, "Submit").tap();
    await form.getByText("This field is required.").waitFor();
    await form.getByText("The maximum is 10.").waitFor();
    await look(ben.page, "form");
    await absent(page.locator("dialog"));
    await form.getByLabel("Servers").fill("4");
    await form.getByLabel("Name").fill("taken");
    await form.getByLabel("Backup").check();
    await button(form, "Submit").tap();
    await form.getByText("This name is taken.").waitFor();
    await form.getByLabel("Name").fill("spring");
    await form.getByLabel("Name").press("Enter");
    await form.waitFor({ state: "detached" });
    assert.deepEqual(bot.interactions.at(-1).inputs, { name: ["spring"], day: [], servers: ["4"], region: ["asia"], steps: ["backup"] });
  });

  await steps.test("a click that the bot ignores fails, and the next one updates the card for everyone", async () => {
    const deploy = async () => {
      await button(page, "Deploy").press("Enter");
      await confirm(page, "Confirm");
    };
    bot.respond = () => [];
    await deploy();
    await page.getByRole("alert").getByText("The app didn’t respond.").waitFor();
    bot.respond = ({ action }) => [
      { action: "update_message", card: { blocks: [{ type: "section", text: `Deployed ${action.values[0]}` }] } },
    ];
    await deploy();
    for (const person of [ann, ben]) await message(person.page, "Deployed 4.2").waitFor();
    assert.ok(await message(page, "Deployed 4.2").evaluate((row) => row === document.activeElement), "the message has the focus");
  });

  await steps.test("a streamed reply grows, survives a lost connection and a reload, and is stopped", async () => {
    const { id } = await send({ content: "", streaming: true, stream_timeout_seconds: 600 });
    const append = (text) => bot.post(`${messages}/${id}/stream`, { text });
    await button(page, "Stop").waitFor();
    await append("Grüße, ");
    await append("one");
    await message(page, "Grüße, one").waitFor();
    await look(page, "stream");
    assert.equal(await page.getByRole("log").textContent(), "deployer is typing…");
    all.site.cut(true);
    await append(" two");
    all.site.cut(false);
    await message(page, "Grüße, one two").waitFor();
    await ben.page.reload();
    await message(ben.page, "Grüße, one two").waitFor();
    await append(" three");
    await message(ben.page, "Grüße, one two three").waitFor();
    await button(ben.page, "Stop").tap();
    for (const person of [ann, ben]) await message(person.page, "Grüße, one two three").getByText("This reply was stopped").waitFor();
    assert.equal((await append(" four")).state, "stopped");
    await absent(message(page, "Grüße").getByText("edited"));
    await page.getByRole("log").getByText("deployer: Grüße, one two three (This reply was stopped)").waitFor({ state: "attached" });
  });

  await steps.test("a Slack app's command is not posted, and stays in the composer if the app is offline", async () => {
    const { app, credentials } = await asAdmin("POST", "/v1/admin/slack-apps", { manifest: MANIFEST, username: "scrum" });
    const members = [...participants, app.bot_user_id];
    const { id } = await asAdmin("POST", "/v1/threads", { type: "GROUP", title: "Scrum", participants: members, encryption: "server" });
    await openChat(page, "Scrum");
    await composer(page).fill("/standup hunter2");
    await composer(page).press("Enter");
    await page.getByText("The app didn’t respond.").waitFor();

    const open = `http://127.0.0.1:${all.cluster.ports[0]}/slack/api/apps.connections.open`;
    const { url } = await (await fetch(open, { method: "POST", headers: { Authorization: `Bearer ${credentials.app_token}` } })).json();
    const socket = new WebSocket(url);
    await new Promise((resolve) => {
      socket.onmessage = ({ data }) => {
        const { envelope_id, payload } = JSON.parse(data);
        if (payload) socket.send(JSON.stringify({ envelope_id, payload: { text: `Received ${payload.text}` } }));
        resolve();
      };
    });
    await composer(page).press("Enter");
    await page.getByText("Received hunter2").first().waitFor();
    await page.waitForFunction((field) => field.value === "", await composer(page).elementHandle());
    assert.deepEqual((await asAdmin("GET", `/v1/threads/${id}/messages`)).messages, []);
    socket.close();
    await asAdmin("DELETE", `/v1/admin/slack-apps/${app.id}`);
  });

  await steps.test("an admin creates a Slack app, edits it, replaces its credentials and deletes it", async () => {
    const isValid = async (token) => {
      const url = `http://127.0.0.1:${all.cluster.ports[0]}/slack/api/auth.test`;
      return (await (await fetch(url, { method: "POST", headers: { Authorization: `Bearer ${token}` } })).json()).ok;
    };
    await page.evaluate(() => (globalThis.location.hash = "#/admin/apps"));
    await page.getByText("There are no Slack apps.").waitFor();
    await page.getByLabel("Manifest (JSON or YAML)").fill("features: {}");
    await button(page, "Create app").click();
    await page.getByRole("alert").getByText("The manifest wasn’t accepted").waitFor();
    const chooser = page.waitForEvent("filechooser");
    await button(page, "Choose a file").click();
    await (await chooser).setFiles({ name: "manifest.yaml", mimeType: "text/yaml", buffer: Buffer.from(MANIFEST) });
    await page.waitForFunction(() => document.querySelector(".admin-manifest").value.includes("Standup"));
    await button(page, "Create app").click();
    const token = page.getByRole("textbox", { name: "Bot token" });
    const first = await token.inputValue();
    assert.equal(await isValid(first), true);
    await page.getByText("/standup").waitFor();
    await button(page, "I’ve copied them").click();
    await token.waitFor({ state: "detached" });

    await button(page, "Edit manifest: Standup").click();
    const manifest = dialog(page, "Manifest of Standup").getByLabel("Manifest");
    await manifest.fill((await manifest.inputValue()).replace('"Standup"', '"Daily"'));
    await button(page, "Save").click();
    await button(page, "Replace credentials: Daily").click();
    await confirm(page, "Replace credentials");
    const second = await token.inputValue();
    assert.notEqual(second, first);
    assert.equal(await isValid(second), true);
    await page.setViewportSize(PHONE.viewport);
    await look(page, "slack-apps");
    await button(page, "Delete: Daily").click();
    await confirm(page, "Delete");
    await page.getByText("There are no Slack apps.").waitFor();
    await absent(token);
  });
});
