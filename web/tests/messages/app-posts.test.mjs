// The name and icon that a Slack app chooses for a post, and a reply that it also sends to the channel.

import assert from "node:assert/strict";
import { idOf, message, PASSWORD, programOf, signUp, stage, test } from "../harness.mjs";
import { look } from "../support/look.mjs";
import { absent, button, openChat } from "../support/team.mjs";

const all = stage();
const MANIFEST = { display_information: { name: "Relay" }, oauth_config: { scopes: { bot: ["chat:write", "chat:write.customize"] } } };

test("a post has the name and icon that its app chose, and a broadcast reply opens its thread", async () => {
  const { page } = await signUp(all, "Ann Lee");
  const post = async (path, body, headers) => {
    const request = { method: "POST", headers: { "Content-Type": "application/json", ...headers }, body: JSON.stringify(body) };
    return (await fetch(`http://127.0.0.1:${all.cluster.ports[0]}${path}`, request)).json();
  };
  await post("/v1/auth/register", { username: "setup", password: PASSWORD });
  await all.cluster.tell("user", "role", "setup", "admin");
  const asAdmin = await programOf(all, { username: "setup" });
  const { app, credentials } = await asAdmin("POST", "/v1/admin/slack-apps", { manifest: JSON.stringify(MANIFEST) });
  const participants = [await idOf(page), app.bot_user_id];
  await asAdmin("POST", "/v1/threads", { type: "GROUP", title: "Releases", participants, encryption: "server" });
  const call = async (method, args) => {
    const response = await post(
      `/slack/api/${method}`,
      { channel: "#releases", ...args },
      { Authorization: `Bearer ${credentials.bot_token}` },
    );
    assert.ok(response.ok, JSON.stringify(response));
    return response;
  };
  await openChat(page, "Releases");

  const first = await call("chat.postMessage", { text: "Build passed", username: "Night shift", icon_emoji: ":tada:" });
  const second = await call("chat.postMessage", { text: "Disk full", username: "Monitor" });
  await call("chat.postMessage", { text: "Quiet reply", thread_ts: first.ts });
  await call("chat.postMessage", { text: "Loud reply", thread_ts: first.ts, reply_broadcast: true });
  await message(page, "Build passed").getByText("🎉").waitFor();
  for (const [text, name] of [
    ["Build passed", "Night shift"],
    ["Disk full", "Monitor"],
    ["Loud reply", "Relay"],
  ]) {
    await message(page, text).locator(".sender", { hasText: name }).locator(".bot").waitFor();
  }
  await absent(message(page, "Quiet reply"));
  await look(page, "app-posts");

  await call("chat.delete", { channel: second.channel, ts: second.ts });
  await page.getByText("Monitor", { exact: true }).waitFor({ state: "detached" });
  await page.reload();
  await message(page, "Build passed").getByText("Night shift").waitFor();
  await button(page, "Replied in a thread").click();
  await message(page, "Quiet reply").waitFor();
});
