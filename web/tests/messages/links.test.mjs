// Permanent links, channel references, emoji names, code, search filters, polls and link previews.

import assert from "node:assert/strict";
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { join } from "node:path";
import { after } from "node:test";
import {
  attach,
  composer,
  escrowed,
  leaveEarlier,
  message,
  openBrowser,
  PASSWORD,
  photo,
  resetPassword,
  shared,
  signIn,
  stage,
  test,
} from "../harness.mjs";
import { HOSTILE, lookAtBoth } from "../support/look.mjs";
import { choose, create, look, member, open, PHONE, post, sent } from "../support/messaging.mjs";
import { missing } from "../support/missing.mjs";
import { confirmPassword, openTwoFactor, saveRecoveryCodes, totpCode } from "../support/passkeys.mjs";
import { SECRET, startProvider } from "../support/provider.mjs";
import { absent, button, closeDialogs, confirm, dialog } from "../support/team.mjs";

const all = stage();
let provider;
after(() => provider?.stop());

/** Ann uses a desktop, and Ben a phone. */
const team = shared(async () => {
  provider = await startProvider();
  const tables = ['[link_previews]\nenabled = true\nallowed_hosts = ["127.0.0.1"]'];
  if (provider !== null) {
    const secret = join(all.cluster.data, "secret");
    await writeFile(secret, SECRET);
    all.neighbours.push(provider.issuer);
    tables.push(
      `[accounts.providers.work]\nname = "Work"\nissuer = "${provider.issuer}"\nclient_id = "messenger"\nclient_secret_file = "${secret}"`,
    );
  }
  await all.cluster.configure((config) => [config.replace(/^\[link_previews\]\n(?:.+\n)*/m, ""), ...tables, ""].join("\n"));
  return {
    ann: await member(all, "Ann Berg", { permissions: ["clipboard-read", "clipboard-write"] }),
    ben: await member(all, "Ben Okafor", PHONE),
  };
});

let number = 0;
const say = (user, thread, content, more) => user.api("POST", `/v1/threads/${thread}/messages`, { client_seq: ++number, content, ...more });
const linkTo = ({ thread_id, id }) => `${all.site.url}#/t/${thread_id}@${id}`;
const lit = (scope, text) => scope.locator(".message.lit", { hasText: text }).waitFor();

async function sayMany(user, thread, count, more) {
  for (let from = 0; from < count; from += 100) {
    const items = Array.from({ length: 100 }, (_, index) => ({
      client_seq: ++number,
      idempotency_key: `many-${number}`,
      content: `Line ${from + index}`,
      ...more,
    }));
    await user.api("POST", `/v1/threads/${thread}/messages/batch`, { items });
  }
}

async function signedOutAt(link) {
  const page = await (await openBrowser(all)).newPage();
  await page.goto(link);
  return page;
}

async function enterPassword(page, { username }) {
  const login = page.getByLabel("Username or email address");
  await button(page, "Sign in").waitFor();
  if (!(await login.isVisible())) await button(page, "Sign in").click();
  await login.fill(username);
  await page.getByLabel("Password", { exact: true }).fill(PASSWORD);
  await button(page, "Sign in").click();
}

test("a copied link opens its message or reply inside the client, or explains why it cannot", async () => {
  const { ann, ben } = await team();
  const [plans, secret] = [
    await create(ann, "channel", "plans", [ben]),
    (await ann.api("POST", "/v1/threads", { type: "CHANNEL", title: "secret" })).id,
  ];
  await create(ann, "encrypted", "Friends", [ben]);
  const root = await say(ann, plans, "Where do we go?");
  const reply = await say(ann, plans, "To the lake", { root_id: root.id });
  await open(ann.page, "plans");
  await choose(ann.page, "Where do we go?", "Copy link");
  assert.equal(await ann.page.evaluate(() => navigator.clipboard.readText()), linkTo(root));

  await open(ann.page, "Friends");
  await post(ann.page, `Question ${linkTo(root)} and [the answer](${linkTo(reply)})`);
  await open(ben.page, "Friends");
  await ben.page.locator(".timeline").getByRole("link", { name: "Message in #plans" }).click();
  await lit(ben.page, "Where do we go?");
  await ben.page.goBack();
  await ben.page.locator(".timeline").getByRole("link", { name: "the answer" }).click();
  await lit(ben.page.getByRole("complementary", { name: "Thread" }), "To the lake");
  assert.equal(ben.context.pages().length, 1);

  const hidden = await say(ann, secret, "Only for Ann");
  await ben.page.goto(linkTo(hidden));
  await ben.page.getByRole("alert").filter({ hasText: "you don’t have access" }).waitFor();
  await look(ben.page, "link-inaccessible");
  await ben.page.goto(linkTo({ thread_id: plans, id: hidden.id }));
  await ben.page.getByText("This message was deleted, or you don’t have access to it.").waitFor();
  await ann.api("DELETE", `/v1/messages/${reply.id}`);
  await ann.page.goto(linkTo(reply));
  await lit(ann.page, "This message was deleted");
});

test("a link survives signing in, offers to join its channel, and reaches far back", async () => {
  const { ann, ben } = await team();
  const archive = await create(ann, "channel", "history", []);
  const first = await say(ann, archive, "The first decision");
  const reply = await say(ann, archive, "An early reply", { root_id: first.id });
  await sayMany(ann, archive, 200, { root_id: first.id });
  const second = await say(ann, archive, "The second decision");
  await say(ann, archive, "An objection", { root_id: second.id });
  await sayMany(ann, archive, 2100);

  const page = await signedOutAt(linkTo(first));
  await enterPassword(page, ben);
  await leaveEarlier(page);
  await page.locator('.channel-preview [aria-current="true"]', { hasText: "The first decision" }).waitFor();
  await look(page, "link-join");
  await button(page, "Join channel").click();
  const excerpt = dialog(page, "Message in history");
  await lit(excerpt, "The first decision");
  await button(excerpt.locator(".message", { hasText: "The first decision" }), "201 replies").waitFor();
  await button(excerpt.locator(".message", { hasText: "The second decision" }), "1 reply").waitFor();
  await say(ann, archive, "Another objection", { root_id: second.id });
  await button(excerpt.locator(".message", { hasText: "The second decision" }), "2 replies").waitFor();
  await lookAtBoth(page, "link-excerpt-replies");
  await button(excerpt, "Later messages").click();
  await excerpt.getByText("Line 30", { exact: true }).waitFor();
  await look(page, "link-excerpt");
  await button(excerpt, "2 replies").click();
  await page.getByRole("complementary", { name: "Thread" }).getByText("An objection", { exact: true }).waitFor();
  await page.goto(linkTo(reply));
  await lit(page.getByRole("complementary", { name: "Thread" }), "An early reply");
  await page.goto(linkTo(first));
  await button(excerpt, "Show in conversation").click();
  await lit(page.locator(".conversation"), "The first decision");
});

test("a link survives an ended session, a second factor and a provider's redirect", async (context) => {
  const { ann } = await team();
  const cleo = await member(all, "Cleo Hart");
  const welcome = await say(ann, await create(ann, "channel", "welcome", [cleo]), "Read this first");
  await escrowed(cleo.page);
  await cleo.page.close();
  await resetPassword(all, cleo.username);
  cleo.page = await cleo.context.newPage();
  await cleo.page.goto(linkTo(welcome));
  await enterPassword(cleo.page, cleo);
  await lit(cleo.page, "Read this first");

  await openTwoFactor(cleo.page);
  await button(cleo.page, "Set up an authenticator app").click();
  await confirmPassword(cleo.page);
  const secret = await cleo.page.locator(".totp-setup code").innerText();
  const verify = async (page, ahead) => {
    await page.getByLabel("Code from your authenticator app", { exact: true }).fill(totpCode(secret, ahead));
    await button(page, "Verify").click();
  };
  await verify(cleo.page, 0);
  await saveRecoveryCodes(cleo.page);
  const second = await signedOutAt(linkTo(welcome));
  await enterPassword(second, cleo);
  await verify(second, 1);
  await lit(second, "Read this first");

  if (provider === null) return context.skip(missing(context.name, "the OpenID provider is not installed (run .ci/servers)"));
  await provider.know({ sub: "kim", preferred_username: "kim", name: "Kim Lee" });
  const page = await signedOutAt(linkTo(welcome));
  await button(page, "Continue with Work").click();
  await page.getByLabel("Name", { exact: true }).fill("kim");
  await button(page, "Sign in").click();
  await button(page, "Join channel").click();
  await lit(page, "Read this first");
});

test("channels and emoji are completed, and code is highlighted beside its copy button", async () => {
  const { ann, ben } = await team();
  const [talk, design] = [await create(ann, "readable", "Talk", [ben]), await create(ann, "channel", "design team", [])];
  await open(ann.page, "Talk");
  await composer(ann.page).pressSequentially("Ask in #des");
  await ann.page.getByRole("option", { name: "design team" }).waitFor();
  await composer(ann.page).press("Enter");
  await composer(ann.page).pressSequentially(":tad");
  await ann.page.getByRole("option", { name: ":tada:" }).waitFor();
  await look(ann.page, "emoji-completion");
  await composer(ann.page).press("Tab");
  await composer(ann.page).pressSequentially(":+1: `:+1:`");
  assert.equal(await composer(ann.page).inputValue(), "Ask in #design team 🎉 :+1: `:+1:`");
  await post(ann.page);
  await sent(ann.page, "Ask in");
  const { messages } = await ann.api("GET", `/v1/threads/${talk}/messages`);
  assert.equal(messages[0].content, `Ask in [#design team](${all.site.url}#/t/${design}) 🎉 👍 \`:+1:\``);

  const code = `const page = '${HOSTILE}'; // ${"long ".repeat(30)}`;
  await say(
    ann,
    talk,
    `From a bot :rocket: std::key::Id [Bank](https://b\u0430nk.example/in)\n\`\`\`js\n${code}\n\`\`\`\n\`\`\`\n${code}\n\`\`\``,
  );
  await open(ben.page, "Talk");
  const blocks = message(ben.page, "From a bot 🚀 std::key::Id Bank (https://xn--bnk-6cd.example/in)").locator(".code");
  await blocks.first().locator(".syntax-keyword", { hasText: "const" }).waitFor();
  for (const block of await blocks.all()) {
    assert.equal(await block.locator("code").textContent(), code);
    const [text, copy] = [await block.locator("pre").boundingBox(), await block.getByRole("button").boundingBox()];
    assert.ok(copy.y + copy.height <= text.y + 1 || text.x + text.width <= copy.x + 1, "the button is outside the code");
  }
  await look(ben.page, "code");
  await ben.page.locator(".timeline").getByRole("link", { name: "#design team" }).click();
  await button(ben.page, "Join channel").waitFor();
});

test("search filters apply to the server and the device, and each result shows its author", async () => {
  const { ann, ben } = await team();
  const garden = await create(ann, "channel", "garden", [ben]);
  await create(ann, "encrypted", "Family", [ben]);
  await say(ben, garden, "tulip from Ben");
  await say(ann, garden, "tulip from Ann");
  const { page } = ann;
  await open(page, "Family");
  await attach(page, "File", [{ name: "list.txt", mimeType: "text/plain", buffer: Buffer.from("bulbs") }]);
  await page.getByText("list.txt").waitFor();
  await post(page, "tulip list");
  await sent(page, "tulip list");

  await page.getByRole("navigation").getByRole("searchbox").fill("tulip");
  await page.keyboard.press("Enter");
  const search = page.getByRole("main").getByRole("searchbox");
  const finds = async (...texts) => {
    await page.locator(".hits").getByText("Loading").waitFor({ state: "detached" });
    assert.deepEqual((await page.locator(".hits .preview").allInnerTexts()).sort(), texts);
  };
  await page.locator(".hits li").nth(2).waitFor();
  assert.equal(await page.locator(".hits li", { hasText: "from Ben" }).locator(".author").innerText(), ben.name);
  await button(page, "Filters").click();
  const filters = page.getByRole("group", { name: "Filters" });
  await filters.getByLabel("Author").fill("okaf");
  await filters.getByRole("button", { name: ben.name }).click();
  await finds("tulip from Ben");
  await look(page, "search-filters");
  await button(page, "Clear filters").click();
  await filters.getByLabel("Channel or chat").selectOption({ label: "garden" });
  await finds("tulip from Ann", "tulip from Ben");
  await button(page, "Clear filters").click();
  await filters.getByLabel("Only messages with files").check();
  await finds("tulip list");
  await button(page, "Clear filters").click();
  await filters.getByLabel("Start date").fill("2020-01-01");
  await finds("tulip from Ann", "tulip from Ben", "tulip list");
  await filters.getByLabel("End date").fill("2020-12-31");
  await page.getByText("No messages match these filters.").waitFor();
  await button(page, "Clear filters").click();
  await button(page, "Filters").click();

  const long = "We compared all the offers that arrived last week, and the best price for a rose is at https://shop.invalid today";
  await say(ben, garden, long);
  await ben.api("POST", `/v1/threads/${garden}/messages`, {
    content: "Which flower?",
    poll: { options: ["Rose", "Lily"] },
    client_seq: Date.now(),
  });
  await open(page, "garden");
  await message(page, "Which flower?").waitFor();
  await page.getByRole("navigation").getByRole("searchbox").press("Enter");
  for (const [query, ...texts] of [
    ["tulip from:okafor", "tulip from Ben"],
    ["from:me in:#garden tulip after:2020-01-01", "tulip from Ann"],
    ["tulip before:2020-01-01"],
    ["in:family has:file", "tulip list"],
    ["rose has:link", long],
    ["rose", long, "Which flower?"],
  ]) {
    await search.fill(query);
    await finds(...texts);
  }
  assert.deepEqual(await page.locator(".hits mark").allInnerTexts(), ["Rose", "rose"]);
  await look(page, "search-page");
  await page.locator(".hits").getByText("Which flower?").click();
  await message(page, "Which flower?").waitFor();
  await page.goBack();
  assert.equal(await search.inputValue(), "rose");
  await search.fill("rose from:zoe");
  await page.getByText("No one has this name.").waitFor();
});

test("filters alone find a message in a channel that the user has not joined, and the result leads to it", async () => {
  const { ann, ben } = await team();
  const orchard = await create(ben, "channel", "orchard", []);
  await say(ben, orchard, "Where do we order?");
  await say(ben, orchard, "Quinces are at https://trees.invalid");
  await sayMany(ben, orchard, 100);
  const { page } = ann;
  const field = page.getByRole("navigation").getByRole("searchbox");
  await field.fill("from:okafor has:link");
  await field.press("Enter");
  const hit = page.locator(".hits li", { hasText: "Quinces" });
  await hit.getByText("#orchard").waitFor();
  await page.getByRole("main").getByRole("searchbox").fill("in:#orchard quinces");
  await hit.locator("mark").waitFor();
  await hit.getByText("not joined").click();
  await page.locator('.channel-preview [aria-current="true"]', { hasText: "Quinces" }).waitFor();
  await page.getByText("Where do we order?").waitFor();
  await look(page, "search-unjoined");
  await button(page, "Join channel").click();
  await lit(page, "Quinces");
});

test("a poll is created, voted on, changed and closed, live and across devices", async () => {
  const { ann, ben } = await team();
  const lunch = await create(ann, "channel", "lunch", [ben]);
  await Promise.all([open(ann.page, "lunch"), open(ben.page, "lunch")]);
  await composer(ben.page).fill("A draft");
  await button(ben.page, "Attach").click();
  await ben.page.getByRole("menuitem", { name: "Poll" }).click();
  const form = dialog(ben.page, "Create a poll");
  await form.getByLabel("Question").fill("Where do we eat?");
  await form.getByLabel("Option 1", { exact: true }).fill("Soup bar");
  await button(form, "Send poll").click();
  await form.getByRole("alert").filter({ hasText: "at least two options" }).waitFor();
  await button(form, "Add an option").click();
  await form.getByLabel("Option 3", { exact: true }).fill(HOSTILE);
  await look(ben.page, "new-poll");
  await button(form, "Send poll").click();

  const pollOf = (page, question = "Where do we eat?") => message(page, question).locator(".poll");
  const option = (page, text) => pollOf(page).locator(".option", { hasText: text });
  const focus = (page) => page.evaluate(() => window.dispatchEvent(new window.Event("focus")));
  await pollOf(ann.page).getByRole("radio", { name: "Soup bar" }).check();
  for (const { page } of [ann, ben]) await option(page, "Soup bar").getByText("1 vote · 100%").waitFor();
  // Ann's browser checks her vote now. The counts are the same after she removes it on her laptop.
  await focus(ann.page);
  assert.equal(await composer(ben.page).inputValue(), "A draft");
  await pollOf(ben.page).getByRole("radio", { name: "Soup bar" }).check();
  await pollOf(ann.page).getByRole("radio", { name: HOSTILE }).check();
  for (const text of ["Soup bar", HOSTILE]) await option(ben.page, text).getByText("1 vote · 50%").waitFor();
  await look(ben.page, "poll");
  await button(pollOf(ann.page), "Show voters").click();
  await dialog(ann.page, "Voters").locator("section", { hasText: "Soup bar" }).getByText(ben.name).waitFor();
  await look(ann.page, "poll-voters");
  await closeDialogs(ann.page);

  const laptop = await signIn(all, ann);
  await open(laptop, "lunch");
  await pollOf(laptop).getByRole("radio", { name: HOSTILE, checked: true }).waitFor();
  await button(pollOf(laptop), "Remove my vote").click();
  await option(ann.page, "Soup bar").getByText("1 vote · 100%").waitFor();
  await focus(ann.page);
  await pollOf(ann.page).getByRole("radio", { name: HOSTILE, checked: false }).waitFor();

  await button(pollOf(ben.page), "Close poll").click();
  await confirm(ben.page, "Close poll");
  await pollOf(ann.page).getByText("Final result").waitFor();
  assert.ok(await pollOf(ann.page).getByRole("radio", { name: "Soup bar" }).isDisabled());

  await say(ben, lunch, "Which days?", { poll: { options: ["Monday", "Friday"], multiple: true, anonymous: true } });
  const days = pollOf(ann.page, "Which days?");
  for (const name of ["Monday", "Friday"]) await days.getByRole("checkbox", { name }).check();
  await days.getByText("1 vote · 100%").nth(1).waitFor();
  await absent(button(days, "Show voters"));
  await look(ann.page, "polls");

  // The device's copy has the result and the vote without a server.
  await ann.page.route("**/v1/**", (route) => route.abort());
  await ann.page.routeWebSocket(/realtime/, (socket) => socket.close());
  await ann.page.reload();
  await days.getByRole("checkbox", { name: "Friday", checked: true }).waitFor();
  await days.getByText("1 voter").waitFor();
  await ann.page.close();
  ann.page = await ann.context.newPage();
  await ann.page.goto(all.site.url);
});

test("a link gets a preview whose picture comes from the cluster, and its sender can remove it", async (context) => {
  const { ann, ben } = await team();
  const picture = await photo(ann.page, 400, 210);
  const site = createServer(({ url }, response) => {
    const head = `<title>Lake news ${HOSTILE.replaceAll("<", "&lt;")}</title><meta name="description" content="The ice has melted."><meta property="og:image" content="/lake.jpg">`;
    response.writeHead(200, { "Content-Type": url === "/lake.jpg" ? "image/jpeg" : "text/html" }).end(url === "/lake.jpg" ? picture : head);
  }).listen(0, "127.0.0.1");
  context.after(() => site.close());
  await once(site, "listening");
  const host = `127.0.0.1:${site.address().port}`;
  await create(ann, "channel", "news", [ben]);
  await Promise.all([open(ann.page, "news"), open(ben.page, "news")]);
  await post(ann.page, `Have a look: http://${host}/lake`);

  // The harness fails the file if a page requests anything from that site.
  const card = ben.page.locator(".link-preview", { hasText: host });
  assert.equal(await card.getByRole("link", { name: "Lake news" }).getAttribute("href"), `http://${host}/lake`);
  await card.locator("img").waitFor();
  await absent(card.getByRole("button"));
  await look(ben.page, "link-preview");
  await look(ann.page, "link-preview");
  await button(ann.page, `Remove the preview of ${host}`).click();
  await card.waitFor({ state: "detached" });
});
