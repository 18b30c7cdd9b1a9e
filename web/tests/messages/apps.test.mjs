// A Slack app's Home tab, shortcuts, pickers, assistant threads and feedback buttons.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createRequire } from "node:module";
import { composer, idOf, message, PASSWORD, programOf, send, signUp, stage, test, WAIT_MS } from "../harness.mjs";
import { HOSTILE, look, PHONE } from "../support/look.mjs";
import { eventually } from "../support/messaging.mjs";
import { absent, button, dialog, openChat } from "../support/team.mjs";

const Socket = createRequire(new URL("../../../sdk/typescript/", import.meta.url))("ws");
const all = stage();

const MANIFEST = `display_information: { name: Tickets }
features:
  app_home: { home_tab_enabled: true }
  assistant_view: { assistant_description: Answers questions about tickets }
  shortcuts:
    - { type: global, name: New ticket, callback_id: new }
    - { type: message, name: File this, callback_id: file }
oauth_config:
  scopes: { bot: [chat:write, users:read, channels:read] }
settings:
  socket_mode_enabled: true
  event_subscriptions:
    bot_events: [app_home_opened, assistant_thread_started, assistant_thread_context_changed, message.im]
`;

const AGENT = `display_information: { name: Trips }
features:
  agent_view: { agent_description: Plans trips, suggested_prompts: [{ title: Surprise me, message: Choose a city }] }
oauth_config:
  scopes: { bot: [assistant:write, chat:write, im:history] }
settings:
  socket_mode_enabled: true
  event_subscriptions: { bot_events: [app_home_opened, message.im] }
`;

const plain = (text) => ({ type: "plain_text", text });
const input = (name, type, more) => ({ type: "input", block_id: name, label: plain(name), element: { type, action_id: "a", ...more } });

/** Connects an app that acknowledges everything. `next` returns the first unread event or interaction that has these members. */
async function startApp(asAdmin, context, manifest = MANIFEST) {
  const { credentials } = await asAdmin("POST", "/v1/admin/slack-apps", { manifest });
  const call = async (method, args = {}, token = credentials.bot_token) => {
    const headers = { Authorization: `Bearer ${token}`, "Content-Type": "application/json" };
    const url = `http://127.0.0.1:${all.cluster.ports[0]}/slack/api/${method}`;
    const result = await (await fetch(url, { method: "POST", headers, body: JSON.stringify(args) })).json();
    assert.ok(result.ok, `${method}: ${JSON.stringify(result)}`);
    return result;
  };
  await call("auth.test");
  const socket = new Socket((await call("apps.connections.open", {}, credentials.app_token)).url);
  context.after(() => socket.terminate());
  const unread = [];
  socket.on("message", (data) => {
    const { envelope_id, payload, type } = JSON.parse(data);
    if (envelope_id) socket.send(JSON.stringify({ envelope_id }));
    unread.push(payload?.event ?? payload ?? { type });
  });
  const next = async (members) => {
    for (;;) {
      const at = unread.findIndex((item) => Object.entries(members).every(([name, value]) => item[name] === value));
      if (at >= 0) return unread.splice(at, 1)[0];
      await once(socket, "message", { signal: globalThis.AbortSignal.timeout(WAIT_MS) });
    }
  };
  await next({ type: "hello" });
  return { call, next, stop: () => socket.terminate() };
}

test("Slack apps", async (steps) => {
  const { page } = await signUp(all, "Ann Archer", { timezoneId: "Europe/Berlin" });
  const body = JSON.stringify({ username: "setup", password: PASSWORD, display_name: "Sam Setup" });
  await fetch(new URL("/v1/auth/register", all.site.url), { method: "POST", headers: { "Content-Type": "application/json" }, body });
  await all.cluster.tell("user", "role", "setup", "admin");
  const asAdmin = await programOf(all, { username: "setup" });
  const { call, next, stop } = await startApp(asAdmin, steps);
  const participants = [await idOf(page)];
  const support = await asAdmin("POST", "/v1/threads", { type: "CHANNEL", title: "support", visibility: "public", participants });
  await asAdmin("POST", "/v1/threads", { type: "CHANNEL", title: "incidents", visibility: "public" });
  const channelName = async (channel) => (await call("conversations.info", { channel })).channel.name;
  const panel = page.locator("aside.replies");

  await steps.test("shortcuts work in a channel without the bot, and a form returns picked values", async () => {
    await openChat(page, "support");
    await asAdmin("POST", `/v1/threads/${support.id}/messages`, { client_seq: 1, content: "The disk is full" });
    await message(page, "The disk is full").locator(".content").click({ button: "right" });
    await page.getByRole("menuitem", { name: "File this · Tickets" }).click();
    assert.equal((await next({ type: "message_action" })).message.text, "The disk is full");

    await composer(page).fill("/new t");
    await page.getByRole("option", { name: "New ticket · Tickets" }).click();
    const blocks = [
      input("Owners", "multi_users_select"),
      input("Source", "conversations_select", { default_to_current_conversation: true }),
      input("Notify", "channels_select"),
      input("Due", "datetimepicker", { initial_date_time: 1_800_000_000 }),
    ];
    await call("views.open", {
      trigger_id: (await next({ type: "shortcut" })).trigger_id,
      view: { type: "modal", title: plain("Ticket"), blocks },
    });
    const form = dialog(page, "Ticket");
    assert.equal(await form.getByLabel("Due").inputValue(), "2027-01-15T09:00");
    await form.getByLabel("Due").fill("2027-07-01T12:30");
    await form.getByLabel("Notify").fill("inci");
    await form.getByRole("option", { name: "incidents" }).click();
    await button(form, "Remove incidents").waitFor();
    await form.getByLabel("Owners").fill("sam");
    await form.getByRole("option", { name: "Sam Setup" }).waitFor();
    await page.keyboard.press("Enter");
    await page.keyboard.press("ArrowDown");
    await form.getByRole("option", { name: "Ann Archer" }).waitFor();
    await look(page, "app-pickers");
    await page.keyboard.press("Escape");
    await button(form, "Submit").click();
    const { Owners, Source, Notify, Due } = (await next({ type: "view_submission" })).view.state.values;
    assert.equal((await call("users.info", { user: Owners.a.selected_users.join() })).user.name, "setup");
    assert.deepEqual(await Promise.all([Source.a.selected_conversation, Notify.a.selected_channel].map(channelName)), [
      "support",
      "incidents",
    ]);
    assert.equal(Due.a.selected_date_time * 1000, Date.parse("2027-07-01T10:30Z"));
    await form.waitFor({ state: "detached" });
    assert.equal(await composer(page).inputValue(), "");
  });

  await steps.test("the Home tab displays a published view and reports its controls", async () => {
    await page.getByRole("button", { name: "New chat" }).first().click();
    await page.getByRole("searchbox", { name: "Search by name" }).fill("tickets");
    await page.getByRole("dialog").getByRole("button", { name: "Tickets" }).click();
    const { user } = await next({ tab: "home" });
    const elements = [
      { type: "datepicker", placeholder: plain("Since") },
      { type: "users_select", placeholder: plain("Owner"), initial_user: user },
    ];
    const blocks = [
      { type: "header", text: plain(`Your tickets ${HOSTILE}`) },
      input("Filter", "plain_text_input"),
      { type: "actions", elements },
    ];
    await call("views.publish", { user_id: user, view: { type: "home", blocks } });
    await button(page, "Owner: Ann Archer").waitFor();
    await page.getByRole("textbox", { name: "Filter" }).fill("disk");
    await button(page, "Since").click();
    await dialog(page, "Since").getByLabel("Since").fill("2027-03-04");
    await button(page, "Apply").click();
    const { actions, view } = await next({ type: "block_actions" });
    assert.deepEqual([view.type, actions[0].selected_date, view.state.values.Filter.a.value], ["home", "2027-03-04", "disk"]);
    await page.getByRole("button", { name: "Since: 4 Mar 2027", disabled: false }).waitFor();
    await look(page, "app-home");
  });

  await steps.test("an assistant thread has prompts, a status, a title, a context and feedback", async () => {
    await page.setViewportSize(PHONE.viewport);
    await button(page, "Messages").click();
    await button(page, "New thread").click();
    const { channel_id, thread_ts } = (await next({ type: "assistant_thread_started" })).assistant_thread;
    const set = (method, args) => call(`assistant.threads.${method}`, { channel_id, thread_ts, ...args });
    await set("setSuggestedPrompts", { prompts: [{ title: "My tickets", message: "List my open tickets" }] });
    await set("setTitle", { title: "Open tickets" });
    await set("setStatus", { status: "is searching…" });
    await panel.getByRole("heading", { name: "Open tickets" }).waitFor();
    await panel.getByText("Tickets is searching…").last().waitFor();
    await look(page, "app-assistant");
    await button(panel, "My tickets").click();
    assert.equal((await next({ text: "List my open tickets" })).thread_ts, thread_ts);
    await button(panel, "My tickets").waitFor({ state: "detached" });

    const [positive_button, negative_button] = ["Helpful", "Wrong"].map((value) => ({ text: plain(value), value }));
    const feedback = { type: "context_actions", elements: [{ type: "feedback_buttons", positive_button, negative_button }] };
    await call("chat.postMessage", {
      channel: channel_id,
      thread_ts,
      blocks: [{ type: "section", text: plain("You have none.") }, feedback],
    });
    await button(panel, "Wrong").click();
    await absent(panel.getByText("is searching…"));
    const [{ type, value }] = (await next({ type: "block_actions" })).actions;
    assert.deepEqual([type, value], ["feedback_buttons", "Wrong"]);
    await button(panel, "Ask about a channel").click();
    await page.getByRole("option", { name: "support" }).click();
    assert.equal(
      await channelName((await next({ type: "assistant_thread_context_changed" })).assistant_thread.context.channel_id),
      "support",
    );
    await button(panel, "About support").waitFor();
  });

  await steps.test("a direct message opens its thread, and the Home tab outlasts the app", async () => {
    await button(panel, "Close thread").click();
    await panel.waitFor({ state: "detached" });
    await send(page, "Hello");
    const { channel, thread_ts } = await next({ text: "Hello" });
    await call("chat.postMessage", { channel, thread_ts, text: "Good morning" });
    await message(page, "Good morning").waitFor();
    await button(panel, "Close thread").click();
    stop();
    await button(page, "Home").click();
    await page.getByText("The app isn’t responding.").waitFor();
    await page.getByText("Your tickets").waitFor();
  });

  await steps.test("an agent offers prompts in the chat itself, and its status opens the reply thread", async (step) => {
    const agent = await startApp(asAdmin, step, AGENT);
    await page.setViewportSize({ width: 1280, height: 800 });
    await eventually("the agent is listed", async () => (await asAdmin("GET", "/v1/slack-apps")).apps.some((app) => app.is_agent));
    await page.reload();
    await page.getByRole("button", { name: "New chat" }).first().click();
    await page.getByRole("searchbox", { name: "Search by name" }).fill("trips");
    await page.getByRole("dialog").getByRole("button", { name: "Trips" }).click();
    const { channel: channel_id } = await agent.next({ tab: "messages" });
    await button(page, "Surprise me").waitFor();
    const prompts = [{ title: "Lisbon", message: "Plan a weekend" }];
    await agent.call("assistant.threads.setSuggestedPrompts", { channel_id, title: "Ideas", prompts });
    await page.getByRole("group", { name: "Ideas" }).waitFor();
    await look(page, "app-agent");
    await button(page, "Lisbon").click();
    const { ts } = await agent.next({ text: "Plan a weekend" });
    await absent(page.getByRole("group", { name: "Ideas" }));
    await absent(panel);
    await agent.call("agents.sessions.setStatus", { channel_id, thread_ts: ts, status: "processing" });
    await panel.getByText("Trips is working…").last().waitFor();
  });
});
