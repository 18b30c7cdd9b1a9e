// A team's first day on a new cluster whose registration is closed, done only through the printed command and the browser.

import assert from "node:assert/strict";
import { composer, message, openBrowser, PASSWORD, send, stage, test } from "../harness.mjs";
import { look, PHONE } from "../support/look.mjs";
import { addAuthenticator, addPasskey, atLocalhost, signInWithPasskey } from "../support/passkeys.mjs";
import { button, confirm, openChat, register, row, toList } from "../support/team.mjs";

const all = stage();

async function visit(url, options) {
  const page = await (await openBrowser(all, options)).newPage();
  await page.goto(url);
  return page;
}

/** Sends a message that starts with a mention, which is chosen from the suggestions. */
async function mention(page, name, text) {
  await composer(page).pressSequentially(`@${name.slice(0, 3)}`);
  await page.getByRole("listbox", { name: "People to mention" }).getByRole("option", { name }).click();
  await page.keyboard.type(text);
  await button(page, "Send").click();
}

test("a team's first day", async (day) => {
  // Passkeys require a host name.
  const site = atLocalhost(all.site.url);
  all.neighbours.push(site);
  await all.cluster.configure((config) => config.replace(/^registration = .*$/m, 'registration = "closed"'));
  let ann, ben, carla, dmitri, link;

  await day.test("the first admin is led through the name, a default channel and an invitation link", async () => {
    ann = await visit(await all.cluster.tell("user", "create", "ann", "--role", "admin", "--url", site));
    await ann.getByLabel("New password", { exact: true }).fill(PASSWORD);
    await ann.getByRole("button", { name: "Save and sign in" }).click();
    await button(ann, "Continue").click();
    await ann.getByLabel("Workspace name").fill("Acme");
    await ann.getByLabel("Description").fill("News for everyone");
    await button(ann, "Save and continue").click();
    await button(ann, "Create link").click();
    link = await ann.getByRole("textbox", { name: "Invitation link" }).inputValue();
    await button(ann, "Finish setup").click();
    await send(ann, "Welcome! The **kickoff** is at ten.");
    await message(ann, "kickoff").getByRole("img", { name: "Sent", exact: true }).waitFor();
  });

  await day.test("three people follow the link, land in the channel and read its history", async () => {
    const arrive = async (name, username, options) => {
      const page = await visit(link, options);
      await register(page, name, username);
      await page.locator(".conversation header").getByText("News for everyone").waitFor();
      assert.match(await page.title(), /Acme$/);
      assert.equal(await message(page, "Welcome!").locator(".content strong").innerText(), "kickoff");
      return page;
    };
    ben = await arrive("Ben Okafor", "ben");
    carla = await arrive("Carla Jiménez", "carla", PHONE);
    dmitri = await arrive("Dmitri Volkov", "dmitri");
    await ann.locator(".conversation").getByText("4 members").waitFor();
  });

  await day.test("they mention each other", async () => {
    await toList(carla);
    await mention(ben, "Carla Jiménez", "can you share the agenda?");
    await row(carla, "general").getByRole("img", { name: "You were mentioned" }).waitFor();
    await look(carla, "first-day-list");
    await openChat(carla, "general");
    assert.equal(await message(carla, "the agenda").locator(".mention.me").innerText(), "@Carla Jiménez");
    await mention(carla, "Ben Okafor", "it is on its way");
    assert.equal(await message(ben, "on its way").locator(".mention.me").innerText(), "@Ben Okafor");
    await message(dmitri, "on its way").locator(".mention:not(.me)").waitFor();
  });

  await day.test("they reply in a thread", async () => {
    const panel = (page) => page.getByRole("complementary", { name: "Thread" });
    const reply = async (page, text) => {
      await panel(page).getByRole("textbox", { name: "Reply in thread" }).fill(text);
      await button(panel(page), "Send").click();
    };
    await message(dmitri, "Welcome!").locator(".bubble").click({ button: "right" });
    await dmitri.getByRole("menuitem", { name: "Reply in thread" }).click();
    await reply(dmitri, "Which room?");
    await message(ann, "Welcome!").getByRole("button", { name: "1 reply" }).click();
    await panel(ann).locator(".timeline").getByText("Which room?").waitFor();
    await reply(ann, "The big one upstairs");
    await panel(dmitri).locator(".timeline").getByText("The big one upstairs").waitFor();
    await look(dmitri, "first-day-thread");
    await message(carla, "Welcome!").getByRole("button", { name: "2 replies" }).waitFor();
    assert.equal(await message(carla, "Which room?").count(), 0, "replies stay out of the channel");
    await look(carla, "first-day-channel");
  });

  await day.test("one of them signs in with a passkey", async () => {
    await addAuthenticator(ben);
    await addPasskey(ben, PASSWORD);
    await button(ben, "Settings").click();
    await button(ben, "Sign out").click();
    await confirm(ben, "Sign out");
    await signInWithPasskey(ben);
    await openChat(ben, "general");
    await message(ben, "Welcome!").getByRole("button", { name: "2 replies" }).waitFor();
    await send(ben, "Signed in without a password");
    await message(ann, "without a password").getByText("Ben Okafor").waitFor();
  });
});
