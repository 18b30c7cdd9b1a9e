// Reports, a moderator's deletion, the audit log, outgoing webhooks, holds on people, and archiving the default channel.

import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import { message, photo, programOf, shared, signUp, stage, test } from "../harness.mjs";
import { HOSTILE, look, PHONE } from "../support/look.mjs";
import { absent, button, closeDialogs, confirm, dialog, openChat } from "../support/team.mjs";

const all = stage();
const DESKTOP = { width: 1280, height: 800 };

const items = (page, list) => page.getByRole("list", { name: list, exact: true }).getByRole("listitem");

async function open(page, section) {
  await page.goto(`${all.site.url}#/admin/${section}`);
  await page.locator(`.admin-tabs a[aria-current][href$="/${section}"]`).waitFor();
}

async function lookAtBothSizes(page, name) {
  for (const viewport of [PHONE.viewport, DESKTOP]) {
    await page.setViewportSize(viewport);
    await look(page, `oversight-${name}`);
    assert.ok(
      await page.locator(".admin-body").evaluateAll((all) => all.every((body) => body.scrollWidth <= body.clientWidth)),
      `${name} fits the screen`,
    );
  }
}

async function choose(page, action, name) {
  await action.click();
  await page.getByRole("dialog").getByRole("checkbox", { name }).click();
  await button(page.getByRole("dialog"), "Add").click();
}

async function member(name, role) {
  const person = await signUp(all, name);
  if (role) await all.cluster.tell("user", "role", person.username, role);
  const ask = await programOf(all, person);
  let sent = 0;
  const say = (thread, content, rest = {}) => ask("POST", `/v1/threads/${thread.id}/messages`, { client_seq: ++sent, content, ...rest });
  return { ...person, ask, say, id: (await ask("GET", "/v1/users/me")).user_id };
}

const team = shared(async () => ({
  ann: await member("Ann Admin", "admin"),
  mo: await member("Mo Moderator", "moderator"),
  eve: await member("Eve Evans"),
}));

const direct = (from, to) => from.ask("POST", "/v1/threads", { type: "1_TO_1", encryption: "server", participants: [to.id] });

test("a report shows its message, its chat and its time to a moderator who is not a member", async () => {
  const { ann, mo, eve } = await team();
  const channel = await eve.ask("POST", "/v1/threads", { type: "CHANNEL", title: "offers", participants: [ann.id] });
  const file = await eve.ask("POST", "/v1/assets", await photo(eve.page, 320, 120));
  const watches = await eve.say(channel, `Cheap watches ${HOSTILE}`, { attachments: [{ id: file.id, name: "watch.jpg" }] });
  const insult = await eve.say(await direct(eve, ann), "You are a fool");
  const secret = await eve.ask("POST", "/v1/threads", { type: "GROUP", title: "Secret", participants: [ann.id] });
  const sealed = await eve.ask("POST", `/v1/threads/${secret.id}/messages`, { client_seq: 1, ciphertext: "aGk=" });
  for (const { id } of [watches, insult, sealed])
    await ann.ask("POST", "/v1/reports", { message_id: id, reason: "abuse", note: "Please look" });
  await eve.ask("PATCH", `/v1/messages/${insult.id}`, { content: "You are a friend" });

  await open(mo.page, "reports");
  const [first, second, third] = [0, 1, 2].map((index) => items(mo.page, "Reports").nth(index));
  await first.getByText(`Cheap watches ${HOSTILE}`).waitFor();
  assert.match(await first.innerText(), /Chat\s+#offers\s+Sent\s+.*\d:\d\d/);
  await button(first, "Open watch.jpg").click();
  await first.getByRole("img", { name: "watch.jpg" }).evaluate((image) => image.decode());
  await lookAtBothSizes(mo.page, "report");
  await second.scrollIntoViewIfNeeded();
  await second.getByText(/Direct chat: .*Eve Evans/).waitFor();
  assert.match(await second.innerText(), /When it was reported\s+You are a fool\s+Now, after an edit\s+You are a friend/);
  await third.scrollIntoViewIfNeeded();
  await third.getByText("End-to-end encrypted.").waitFor();
  await lookAtBothSizes(mo.page, "reports");

  await button(first, "Delete message").click();
  await confirm(mo.page, "Delete message");
  await mo.page.getByText("Cheap watches").waitFor({ state: "detached" });
  await button(mo.page, "Resolved").click();
  await first.getByText("This message was deleted or has expired.").waitFor();
  await absent(button(first, "Delete message"));

  // The server does not report whether an encrypted message still exists.
  await button(mo.page, "Open").click();
  const encrypted = items(mo.page, "Reports").filter({ hasText: "Secret" });
  await second.scrollIntoViewIfNeeded();
  await button(encrypted, "Delete message").click();
  await confirm(mo.page, "Delete message");
  await encrypted.waitFor({ state: "detached" });
  await mo.page.reload();
  await button(mo.page, "Resolved").click();
  await button(second, "Reopen").scrollIntoViewIfNeeded();
  await encrypted.getByText("End-to-end encrypted.").waitFor();
  await absent(button(encrypted, "Delete message"));
  await encrypted.getByText("reopen the report").waitFor();
  await lookAtBothSizes(mo.page, "report-resolved");
});

test("a moderator deletes from a message's menu, and the audit log names the author and the channel", async () => {
  const { ann, mo, eve } = await team();
  const channel = await ann.ask("POST", "/v1/threads", { type: "CHANNEL", title: "lounge", visibility: "public" });
  for (const { ask } of [mo, eve]) await ask("POST", `/v1/channels/${channel.id}/join`);
  await eve.say(channel, "Buy followers");
  await mo.say(channel, "Please stop");
  const openMenu = async ({ page }, text) => {
    await page.goto(`${all.site.url}#/`);
    await openChat(page, "lounge");
    await message(page, text).click({ button: "right" });
    await page.getByRole("menuitem", { name: "Report" }).waitFor();
    return page.getByRole("menuitem", { name: "Delete as moderator" });
  };
  await absent(await openMenu(eve, "Please stop"));
  await eve.page.getByRole("menuitem", { name: "Report" }).click();
  await dialog(eve.page, "Report").getByText("They can read this message and its files.").waitFor();
  await closeDialogs(eve.page);

  await mo.page.goto(`${all.site.url}#/`);
  await Promise.all([mo.page.waitForResponse((response) => response.url().endsWith("/v1/admin")), openChat(mo.page, "lounge")]);
  await message(mo.page, "Buy followers").click({ button: "right" });
  const moderate = mo.page.getByRole("menuitem", { name: "Delete as moderator" });
  await moderate.waitFor();
  await look(mo.page, "oversight-menu");
  await moderate.click();
  await dialog(mo.page, "Delete this message from Eve Evans?").waitFor();
  await lookAtBothSizes(mo.page, "moderate");
  await confirm(mo.page, "Delete");
  for (const { page } of [mo, eve]) await page.locator(".conversation").getByText("Buy followers").waitFor({ state: "detached" });

  await assert.rejects(eve.ask("PUT", `/v1/moderation/suspensions/${mo.id}`), /403/);
  const { page } = ann;
  await open(page, "audit");
  const records = items(page, "Audit log");
  const settled = () => page.locator('ul[aria-label="Audit log"][aria-busy="false"]').waitFor();
  await records.first().getByText("Failed").waitFor();
  const deletion = records.filter({ hasText: "#lounge" }).filter({ hasText: "Delete message as moderator" });
  await button(deletion, "Eve Evans").waitFor();
  assert.match(await deletion.innerText(), /By\s+Mo Moderator\s+Author\s+Eve Evans\s+Chat\s+#lounge/);
  await lookAtBothSizes(page, "audit");

  await page.getByLabel("Action").selectOption({ label: "All" });
  await records.getByText("Join channel").first().waitFor();
  assert.doesNotMatch((await records.locator("strong").allInnerTexts()).join(), /\//);
  await lookAtBothSizes(page, "audit-all");
  await page.getByLabel("Action").selectOption({ label: "Admin changes" });

  await page.getByLabel("Outcome").selectOption({ label: "Rejected" });
  await deletion.waitFor({ state: "detached" });
  assert.match(await records.first().innerText(), /Suspend[^]*By\s+Eve Evans/);
  await page.getByLabel("Outcome").selectOption({ label: "All" });
  await page.getByLabel("Action").selectOption({ label: "Deleted messages" });
  await button(deletion, "#lounge").click();
  await choose(page, button(page.getByRole("group", { name: "Person" }), "Choose"), "Eve Evans");
  await page.getByRole("group", { name: "Person" }).getByText("Eve Evans").waitFor();
  await settled();
  assert.equal(await records.count(), 1);
  await deletion.getByText("Technical details").click();
  await deletion.getByText("DELETE /v1/moderation/messages/{message_id}").waitFor();
  await deletion.scrollIntoViewIfNeeded();
  await lookAtBothSizes(page, "audit-filtered");
  await page.getByLabel("Last day").fill("2020-01-01");
  await page.getByText("No records match these filters.").waitFor();
});

test("an admin creates a webhook, follows its deliveries, and recovers the events that it missed", async (context) => {
  const { ann, eve } = await team();
  const { page } = ann;
  let status = 204;
  const endpoint = createServer(async (request, response) => {
    const body = Buffer.concat(await request.toArray()).toString();
    response.writeHead(status).end();
    endpoint.emit(JSON.parse(body).type, { body, signature: request.headers["x-signature"] });
  }).listen(0, "127.0.0.1");
  context.after(() => endpoint.close().closeAllConnections());
  await once(endpoint, "listening");
  const receive = async (type, cause) => (await Promise.all([once(endpoint, type), cause()]))[0][0];
  const isSigned = ({ body, signature }, secret) =>
    signature.includes(
      createHmac("sha256", secret)
        .update(`${/t=(\d+)/.exec(signature)[1]}.${body}`)
        .digest("hex"),
    );
  const manage = async (entry) => {
    await button(page, "Manage: CRM").click();
    await page.getByRole("menuitem", { name: entry }).click();
  };

  await open(page, "webhooks");
  await button(page, "Create webhook").click();
  const form = dialog(page, "Create webhook");
  await form.getByLabel("URL").fill("ftp://127.0.0.1/hook");
  await form.getByLabel("Description").fill("CRM");
  await form.getByLabel("Include content").check();
  await button(form, "Create webhook").click();
  await form.getByText("Enter an HTTPS URL with a public address.").waitFor();
  await form.getByLabel("URL").fill(`http://127.0.0.1:${endpoint.address().port}/hook`);
  await lookAtBothSizes(page, "webhook-form");
  await button(form, "Create webhook").click();
  const secretField = page.getByRole("textbox", { name: "Signing secret" });
  const secret = await secretField.inputValue();
  await lookAtBothSizes(page, "webhooks");

  await button(page, "Deliveries").click();
  const log = dialog(page, "Deliveries");
  status = 400;
  assert.ok(isSigned(await receive("webhook.test", () => button(log, "Send test event").click()), secret));
  await log.getByRole("listitem").filter({ hasText: "HTTP 400" }).getByText("Failed").waitFor();
  status = 204;
  await receive("webhook.test", () => button(log, "Send again").click());
  await log.getByRole("listitem").getByText("Delivered").waitFor();
  await log.getByText("Technical details").first().click();
  await lookAtBothSizes(page, "deliveries");
  await closeDialogs(page);

  await manage("Disable");
  await items(page, "Webhooks").getByText("Disabled", { exact: true }).waitFor();
  await eve.say(await direct(eve, ann), "While it was off");
  await manage("Enable");
  await items(page, "Webhooks").getByText("Active").waitFor();
  const missed = await receive("message.created", () => button(page, "Send failed and missed events").click());
  assert.equal(JSON.parse(missed.body).data.message.content, "While it was off");

  await manage("Edit webhook");
  await page.getByLabel("report.created").check();
  await button(page, "Save").click();
  await items(page, "Webhooks").getByText("message.created, report.created").waitFor();
  await manage("Replace secret");
  await confirm(page, "Replace secret");
  await page.waitForFunction(([field, old]) => field.value !== old, [await secretField.elementHandle(), secret]);
  await manage("Delete webhook");
  await confirm(page, "Delete");
  await page.getByText("There are no webhooks.").waitFor();
});

test("a hold on a person preserves present and future direct chats until it is released", async () => {
  const { ann, mo, eve } = await team();
  const { page } = ann;
  const present = await direct(eve, ann);
  await open(page, "holds");
  await choose(page, button(page, "Add people"), "Eve Evans");
  await page.getByLabel("Reason").fill(`Case 17 ${HOSTILE}`);
  await button(page, "Place hold").click();
  await items(page, "Holds on people").filter({ hasText: "Eve Evans" }).getByText("Case 17").waitFor();
  await lookAtBothSizes(page, "holds");
  await choose(page, button(page, "Add people"), "Eve Evans");
  const chosen = page.locator("form").getByText("Eve Evans");
  await chosen.waitFor();
  await button(page, "Place hold").click();
  await chosen.waitFor({ state: "detached" });
  await page.reload();
  await items(page, "Holds on people").filter({ hasText: "Eve Evans" }).getByText("Case 17").waitFor();

  const future = await direct(mo, eve);
  for (const [{ ask, say }, thread, text] of [
    [eve, present, "Shred the files"],
    [mo, future, "Did you shred them?"],
  ]) {
    await ask("DELETE", `/v1/messages/${(await say(thread, text)).id}`);
  }
  await button(page, "Covered chats").click();
  const chats = dialog(page, "Covered chats").getByRole("listitem");
  await chats.filter({ hasText: "Mo Moderator" }).waitFor();
  await lookAtBothSizes(page, "held-chats");
  for (const [partner, text] of [
    ["Ann Admin", "Shred the files"],
    ["Mo Moderator", "Did you shred them?"],
  ]) {
    await button(chats.filter({ hasText: partner }), "Preserved messages").click();
    await dialog(page, "Preserved messages").getByText(text).waitFor();
    await button(dialog(page, "Preserved messages"), "Back").click();
  }
  await closeDialogs(page);

  await button(page, "Release hold: Eve Evans").click();
  await confirm(page, "Release hold");
  await page.getByText("No one is on legal hold.").waitFor();
  await assert.rejects(ann.ask("GET", `/v1/admin/legal-holds/${future.id}/messages`), /404/);
});

test("archiving the default channel asks first, and the workspace keeps its name", async () => {
  const { ann, eve } = await team();
  const { page } = ann;
  // As in a workspace that release 0.5.0 named, only the channel has the name.
  const metadata = { "messenger.workspace": "Acme" };
  const general = await ann.ask("POST", "/v1/threads", {
    type: "CHANNEL",
    title: "general",
    visibility: "public",
    default: true,
    metadata,
  });
  await eve.ask("POST", `/v1/channels/${general.id}/join`);
  const name = ({ page }) => page.locator(".side").getByRole("heading", { name: "Acme" });
  for (const person of [ann, eve]) await name(person).waitFor();

  await open(page, "channels");
  await button(page, "Manage: general").click();
  await page.getByRole("menuitem", { name: "Archive" }).click();
  await page.getByText("New accounts will no longer join it.").waitFor();
  assert.equal((await ann.ask("GET", `/v1/channels/${general.id}`)).archived, false);
  await lookAtBothSizes(page, "archive");
  await confirm(page, "Archive for everyone");
  await items(page, "All channels").filter({ hasText: "general" }).getByText("Archived").waitFor();

  await eve.page.reload();
  for (const person of [ann, eve, await signUp(all, "Nia Newcomer")]) await name(person).waitFor();
});

test("all reports of a deleted message are resolved together", async () => {
  const { ann, mo, eve } = await team();
  const channel = await eve.ask("POST", "/v1/threads", { type: "CHANNEL", title: "deals", participants: [ann.id, mo.id] });
  const sent = [];
  for (const text of ["Free phones", "Free cars", "Free boats"]) sent.push(await eve.say(channel, text));
  for (const [index, { id }] of sent.entries())
    for (const { ask } of [ann, mo]) await ask("POST", "/v1/reports", { message_id: id, reason: "spam", note: `Deal ${index}` });
  await ann.ask("DELETE", `/v1/moderation/messages/${sent[1].id}`);
  const openReports = async () => {
    const { reports } = await mo.ask("GET", "/v1/moderation/reports?status=open");
    return sent.map(({ id }) => reports.filter((report) => report.message_id === id).length);
  };

  await open(mo.page, "reports");
  // A report loads its message and its note when it becomes visible.
  const firstOf = async (note) => {
    const reports = items(mo.page, "Reports");
    await reports.first().waitFor();
    const found = reports.filter({ hasText: note }).first();
    for (const report of await reports.all()) {
      await report.scrollIntoViewIfNeeded();
      await report.getByText("Chat", { exact: true }).waitFor();
    }
    return found;
  };
  const phones = await firstOf("Deal 0");
  await button(phones, "Delete message").click();
  await confirm(mo.page, "Delete message");
  await phones.waitFor({ state: "detached" });
  assert.deepEqual(await openReports(), [0, 2, 2]);

  const cars = await firstOf("Deal 1");
  await button(cars, "Mark as resolved").click();
  await cars.waitFor({ state: "detached" });
  assert.deepEqual(await openReports(), [0, 0, 2]);
});
