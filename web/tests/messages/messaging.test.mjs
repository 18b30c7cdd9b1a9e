// Formatting, forwarding, selection, deleting for oneself, the unread marker, the gallery, custom emoji and shortcuts. Ben has a phone.

import assert from "node:assert/strict";
import { attach, composer, message, photo, shared, signIn, stage, test } from "../harness.mjs";
import { chatAction, choose, create, eventually, look, member, open, PHONE, post, row, sent, toList } from "../support/messaging.mjs";

const all = stage();

const people = shared(async () => {
  const [ann, ben] = [await member(all, "Ann Smith"), await member(all, "Ben Okafor", PHONE)];
  for (const [kind, title] of [["encrypted", "Secret plans"], ["readable", "Open notes"], ["readable", "Shelf"]]) await create(ann, kind, title, [ben]);
  return { ann, ben };
});

async function forwardTo(page, title) {
  const dialog = page.getByRole("dialog", { name: /^Forward/ });
  await dialog.getByRole("checkbox", { name: title }).check();
  await dialog.getByRole("button", { name: "Forward" }).click();
  await dialog.waitFor({ state: "detached" });
}

test("Markdown is formatted, and never becomes markup", async () => {
  const { ann, ben } = await people();
  await open(ann.page, "Secret plans");
  await post(ann.page, "**Agenda** for _today_, not ~~Monday~~\n> Keep it short\n- soup\n- <img src=x onerror=alert(1)>\n1. [link](javascript:alert(1))");
  await open(ben.page, "Secret plans");
  const content = message(ben.page, "Agenda").locator(".content");
  await content.waitFor();
  const texts = (selector) => content.locator(selector).allInnerTexts();
  assert.deepEqual(await texts("strong, em, s, blockquote, li > div"), [
    "Agenda", "today", "Monday", "Keep it short", "soup", "<img src=x onerror=alert(1)>", "[link](javascript:alert(1))",
  ]);
  assert.deepEqual(await texts("img, a"), []);
  await row(ann.page, "Secret plans").getByText("Agenda for today, not Monday").waitFor();
  await look(ben.page, "markdown");
  await look(ann.page, "markdown");
});

test("code, tables, lists and labelled links display everything that was typed", async () => {
  const { ann, ben } = await people();
  await open(ann.page, "Secret plans");
  await open(ben.page, "Secret plans");
  const path = "/builds/4711/logs/of/the/step/that/failed?attempt=2";
  const lines = [
    "### Release", "```make backup\nmake upgrade```", "```sh\nls\n```", "2024. C:\\_old ¯\\_(ツ)_/¯\n  - nested\n7) next",
    "| Step | Seconds |\n|---|--:|\n| **build** | 12 |", `[Logs](https://ci.example${path}) and [bank.example](https://other.example)`,
  ];
  await post(ann.page, lines.join("\n"));
  const content = message(ben.page, "Release").locator(".content");
  await content.waitFor();
  const texts = (selector) => content.locator(selector).allTextContents();
  assert.deepEqual(await texts("pre, .language"), ["make backup\nmake upgrade", "sh", "ls"]);
  assert.deepEqual(await texts("ol > li"), ["2024. C:\\_old ¯\\_(ツ)_/¯• nested", "7) next"]);
  assert.deepEqual(await texts("th, td"), ["Step", "Seconds", "build", "12"]);
  assert.deepEqual(await texts("a"), [`Logs (https://ci.example${path})`, "(https://other.example)"]);
  await row(ann.page, "Secret plans").getByText("Release make backup make upgrade sh ls").waitFor();
  await look(ben.page, "markdown-blocks");
  await look(ann.page, "markdown-blocks");
});

test("navigation counts while a dialog closes", async () => {
  const { ann: { page } } = await people();
  /** Closes a dialog and navigates in the same task, then waits until the browser has gone back from the dialog's history entry. */
  const closeAnd = async (steps) => {
    await open(page, "Secret plans");
    await page.getByRole("button", { name: "Details", exact: true }).click();
    await page.getByRole("dialog").waitFor();
    await page.evaluate((steps) => {
      window.hasReturned = false;
      window.addEventListener("popstate", ({ state }) => (window.hasReturned ||= state?.stepped && !state.over));
      document.querySelector("dialog [aria-label=Close]").click();
      if (steps.includes("address")) location.hash = "#/";
      if (steps.includes("back")) document.querySelector(".conversation [aria-label=Back]").click();
      if (steps.includes("row")) document.querySelector("nav a[href^='#/t/']:not([aria-current])").click();
    }, steps);
    await page.waitForFunction(() => window.hasReturned);
  };
  for (const step of ["address", "back"]) {
    await closeAnd([step]);
    await page.locator(".conversation").waitFor({ state: "detached" });
    await page.waitForFunction(() => location.hash === "#/");
  }
  const other = await page.getByRole("navigation").getByRole("link").filter({ hasNotText: "Secret plans" }).first().getAttribute("href");
  await closeAnd(["back", "row"]);
  await page.waitForFunction((hash) => location.hash === hash && document.querySelector("nav a[aria-current]")?.hash === hash, other);
  await page.goBack();
  await page.locator(".conversation").waitFor({ state: "detached" });
});

test("shortcuts switch chats, format text and show their help", async () => {
  const { ann: { page } } = await people();
  await open(page, "Secret plans");
  await page.keyboard.press("Control+k");
  await page.getByRole("combobox", { name: "Search chats" }).waitFor();
  await look(page, "switcher");
  await page.keyboard.type("notes");
  await page.keyboard.press("Enter");
  await page.getByRole("heading", { name: "Open notes" }).waitFor();
  await page.waitForFunction(() => document.activeElement.matches(".composer textarea"));
  await page.keyboard.press("Control+b");
  await page.keyboard.type("loud");
  assert.equal(await composer(page).inputValue(), "**loud**");
  await composer(page).fill("");
  const titles = await page.locator(".thread .name").allInnerTexts();
  await page.keyboard.press("Alt+ArrowDown");
  await page.getByRole("heading", { name: titles[(titles.indexOf("Open notes") + 1) % titles.length] }).waitFor();
  await page.keyboard.press("Control+/");
  await page.getByRole("dialog", { name: "Keyboard shortcuts" }).waitFor();
  await look(page, "shortcuts");
  await page.keyboard.press("Escape");
});

test("the gallery lists a chat's photos and files", async () => {
  const { ann, ben } = await people();
  await open(ann.page, "Secret plans");
  await attach(ann.page, "Photo or video", [{ name: "lake.jpg", mimeType: "image/jpeg", buffer: await photo(ann.page, 400, 300) }]);
  await attach(ann.page, "File", [{ name: "route.pdf", mimeType: "application/pdf", buffer: Buffer.from("%PDF") }]);
  await post(ann.page, "The lake");
  await open(ben.page, "Secret plans");
  await message(ben.page, "The lake").waitFor();
  await chatAction(ben.page, "Media and files");
  const gallery = ben.page.getByRole("dialog", { name: "Media and files" });
  await gallery.locator(".picture img[src^=blob]").waitFor();
  await look(ben.page, "gallery");
  await gallery.getByRole("button", { name: /^Photo from Ann Smith/ }).click();
  await ben.page.getByRole("dialog", { name: "Photos and videos" }).getByRole("button", { name: "Close" }).click();
  await gallery.getByRole("button", { name: "Files", exact: true }).click();
  await gallery.getByText("route.pdf").waitFor();
  await look(ben.page, "gallery-files");
  await gallery.getByRole("button", { name: "Close" }).click();
});

test("selected messages are forwarded with their files between all kinds of chat", async () => {
  const { ann, ben } = await people();
  await choose(ben.page, "Agenda", "Select");
  await message(ben.page, "The lake").getByRole("checkbox").check();
  await ben.page.getByText("2 selected").waitFor();
  await look(ben.page, "selection");
  await ben.page.getByRole("group", { name: "Selected messages" }).getByRole("button", { name: "Forward" }).click();
  await ben.page.getByRole("checkbox", { name: "Open notes" }).check();
  await ben.page.getByText("The server will be able to read the copy.").waitFor();
  await look(ben.page, "forward");
  await forwardTo(ben.page, "Open notes");
  await composer(ben.page).waitFor();
  // The clicks can leave the list at any position. The chat would open there again, with later messages out of view.
  await message(ben.page, "The lake").evaluate((last) => last.scrollIntoView({ block: "start" }));

  const arrived = async (page, title) => {
    await open(page, title);
    const copy = message(page, "The lake").filter({ hasText: "Forwarded" });
    await copy.locator(".picture.loaded").waitFor();
    await copy.getByText("route.pdf").waitFor();
  };
  await arrived(ann.page, "Open notes");
  await message(ann.page, "Agenda").getByText("Forwarded").waitFor();
  for (const title of ["Shelf", "Secret plans"]) {
    await choose(ann.page, "The lake", "Forward");
    await forwardTo(ann.page, title);
    await arrived(ben.page, title);
  }
  await look(ben.page, "forwarded");
  await open(ben.page, "Shelf");
  await chatAction(ben.page, "Media and files");
  await ben.page.getByRole("dialog").locator(".picture img[src^=blob]").waitFor();
  await ben.page.getByRole("dialog").getByRole("button", { name: "Close" }).click();
});

test("custom emoji appear in the picker, in text and in reactions", async () => {
  const { ann, ben } = await people();
  await all.cluster.tell("user", "role", ann.username, "admin");
  await ann.api("PUT", "/v1/admin/emoji/stripes", { image: (await photo(ann.page, 120, 120)).toString("base64") });
  await open(ann.page, "Secret plans");
  await composer(ann.page).fill("Not :unknown: but");
  await ann.page.getByRole("button", { name: "Emoji" }).click();
  await ann.page.getByRole("button", { name: ":stripes:" }).getByRole("img").waitFor();
  await look(ann.page, "emoji-picker");
  await ann.page.getByRole("button", { name: ":stripes:" }).click();
  await post(ann.page);
  await open(ben.page, "Secret plans");
  await message(ben.page, "Not :unknown: but").getByRole("img", { name: ":stripes:" }).waitFor();
  await choose(ben.page, ":unknown:", "Other reaction");
  await ben.page.getByRole("dialog", { name: "React" }).getByRole("button", { name: ":stripes:" }).click();
  await message(ann.page, ":unknown:").getByRole("button", { name: ":stripes:, 1 person" }).locator("img").waitFor();
  await look(ann.page, "emoji");
});

test("deleting for oneself and the unread marker reach the user's other devices, and nobody else", async () => {
  const { ann, ben } = await people();
  const other = await signIn(all, ben);
  await eventually("both devices have keys", async () => (await ben.api("GET", `/v1/users/${ben.id}/devices`)).devices.filter(({ has_keys }) => has_keys).length === 2);
  for (const title of ["Open notes", "Secret plans"]) {
    await open(ann.page, title);
    for (const text of ["Keep this", "Hide this"]) await post(ann.page, text);
    await sent(ann.page, "Hide this");
    for (const page of [other, ben.page]) {
      await open(page, title);
      await message(page, "Hide this").waitFor();
    }
    await choose(ben.page, "Hide this", "Delete for me");
    await ben.page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
    for (const page of [ben.page, other]) await message(page, "Hide this").waitFor({ state: "detached" });
    await other.reload();
    await row(other, title).getByText("Keep this").waitFor();
    await message(other, "Keep this").waitFor();
    assert.deepEqual([await message(other, /Hide this|was deleted/).count(), await message(ann.page, "Hide this").count()], [0, 1]);
  }

  await toList(other);
  await chatAction(ben.page, "Mark as unread");
  const marked = (page) => row(page, "Secret plans").and(page.locator(".unread"));
  for (const page of [ben.page, other]) await marked(page).waitFor();
  await open(other, "Secret plans");
  await marked(ben.page).waitFor({ state: "detached" });
});
