// <messenger-chat> in the HTML example: on another origin than the node that serves it, and under a strict Content Security Policy.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { attach, composer, message, photo, saved, send, shared, stage, test } from "../harness.mjs";
import { violationsOf } from "../support/axe.mjs";
import { assign, element, eventOf, shopOn } from "./shop.mjs";

const shop = shopOn(stage());
const markup = (label) => `<img src=x class=injected onerror=alert(1)>${label}`;
const select = (page, preview) => page.locator(".thread", { hasText: preview }).click();
const resources = (page) => page.evaluate(() => performance.getEntriesByType("resource").map(({ name }) => name));

const users = shared(async () => {
  const { open } = await shop();
  const [customer, support] = await Promise.all([open("/"), open("/?user=support")]);
  await send(customer, "Where is my lamp?");
  await eventOf(support, { type: "unread", count: 1 });
  await select(support, "Where is my lamp?");
  return { customer, support };
});

async function transfer(sender, recipient, name, size) {
  const buffer = randomBytes(size);
  await attach(sender, "File", [{ name, mimeType: "application/octet-stream", buffer }]);
  await sender.getByText(name).waitFor();
  await composer(sender).press("Enter");
  const { bytes } = await saved(recipient, () => recipient.getByRole("button", { name: `Save ${name}` }).click());
  assert.ok(bytes.equals(buffer));
}

test("a node serves the script to every origin, compressed and revalidated", async () => {
  const { node, alternate } = await shop();
  for (const Origin of [node, alternate]) {
    const { headers } = await fetch(`${node}/embed/messenger-chat.js`, { method: "HEAD", headers: { Origin, "Accept-Encoding": "br" } });
    const values = ["access-control-allow-origin", "content-encoding", "cache-control", "vary"].map((name) => headers.get(name));
    assert.deepEqual(values, ["*", "br", "no-cache", "Accept-Encoding"]);
  }
});

test("two users exchange messages and files, and markup stays text", async () => {
  const { customer, support } = await users();
  await element(support).evaluate(({ chat }, name) => chat.call("saveProfile", { name, about: "" }), markup("name"));
  await send(support, markup("text"));
  await message(customer, markup("text")).waitFor();
  // This size requires a resumable upload, which has its own CORS headers.
  await transfer(customer, support, markup("file"), 300_000);
  const { open } = await shop();
  const fresh = await open("/");
  for (const label of ["name", "text", "file"]) await fresh.getByText(markup(label)).first().waitFor();
  for (const page of [customer, support, fresh]) assert.equal(await page.locator(".injected").count(), 0);
  assert.deepEqual(await violationsOf(support), []);

  assert.deepEqual(
    (await resources(customer)).filter((name) => name.includes("/embed/assets/")),
    [],
  );
  await customer.locator(".composer").getByRole("button", { name: "Emoji" }).click();
  await customer.getByText("😃", { exact: true }).click();
  assert.equal(await composer(customer).inputValue(), "😃");
  await customer.keyboard.press("Escape");
});

test("a hidden element counts unread messages until it is shown", async () => {
  const { customer, support } = await users();
  await assign(customer, { hidden: true });
  await customer.evaluate(() => (window.events = []));
  for (const count of [1, 2]) {
    await send(support, `Update ${count}`);
    await eventOf(customer, { type: "unread", count });
  }
  assert.equal(await customer.title(), "(2) Order 1042");
  await assign(customer, { hidden: false });
  await eventOf(customer, { type: "unread", count: 0 });
});

test("styles cross the shadow boundary only through variables", async () => {
  const { customer } = await users();
  const { before, after, color, outside } = await element(customer).evaluate(({ shadowRoot }) => {
    const names = ["color", "font", "letterSpacing", "textTransform", "cursor", "wordBreak", "padding"];
    const text = shadowRoot.querySelector(".message .content");
    const styleOf = (node) => names.map((name) => getComputedStyle(node)[name]);
    const styles = () => [text, shadowRoot.querySelector("textarea")].map(styleOf);
    const before = styles();
    const sheet = new window.CSSStyleSheet();
    const rules = [
      "color: red",
      "font: italic 9px serif",
      "letter-spacing: 3px",
      "text-transform: uppercase",
      "cursor: wait",
      "padding: 1px",
    ];
    sheet.replaceSync(`* { ${rules.join(" !important; ")} }`);
    document.adoptedStyleSheets.push(sheet);
    const after = styles();
    sheet.replaceSync("body { --messenger-text: rgb(1, 2, 3) }");
    const { color } = getComputedStyle(text);
    document.adoptedStyleSheets.pop();
    return { before, after, color, outside: [...document.styleSheets, ...document.adoptedStyleSheets].map(({ href }) => href) };
  });
  assert.deepEqual(after, before);
  assert.equal(color, "rgb(1, 2, 3)");
  assert.deepEqual(outside, [new URL("/page.css", customer.url()).href]);
});

test("the element survives a move, a second script, a second element and attribute changes", async () => {
  const { customer, support } = await users();
  const { node } = await shop();
  // The page's shortcuts must not receive what the user types.
  await customer.evaluate(() => document.addEventListener("keydown", (event) => event.preventDefault()));
  await composer(customer).fill("A draf");
  await composer(customer).press("t");
  const isSameChat = await element(customer).evaluate(async (element, script) => {
    const { chat } = element;
    element.parentNode.append(element);
    await import(script);
    return element.chat === chat;
  }, `${node}/embed/messenger-chat.js?again`);
  assert.ok(isSameChat);
  assert.equal(await composer(customer).inputValue(), "A draft");

  await assign(customer, { lang: "de_DE", dir: "rtl", theme: "dark", strings: { message: "Ihre Frage" } });
  await customer.getByRole("button", { name: "Senden" }).waitFor();
  const appearance = (field) => [field.placeholder, getComputedStyle(field).colorScheme, getComputedStyle(field.parentNode).direction];
  assert.deepEqual(await composer(customer).evaluate(appearance), ["Ihre Frage", "dark", "rtl"]);

  await element(customer).evaluate((first) => {
    // An element of an inert document is not upgraded until it is inserted.
    const second = document.implementation.createHTMLDocument().createElement("messenger-chat");
    first.after(Object.assign(second, { token: first.token, name: first.name, thread: first.thread }));
  });
  await send(support, "To both");
  await message(customer, "To both").nth(1).waitFor();
  await element(customer).evaluate((first) => first.remove());
  await send(customer, "From the second");
  await message(support, "From the second").waitFor();
});

test("an encrypted thread works when the script's origin no longer serves the worker", async () => {
  const { support } = await users();
  const { open, alternate } = await shop();
  // The example's policy allows only one server. The support page runs its worker under that policy.
  const customer = await open("/", { bypassCSP: true });
  await composer(customer).waitFor();
  await assign(customer, { thread: await customer.evaluate(async () => (await fetch("/thread?user=customer&encrypted")).text()) });
  assert.match(await eventOf(customer, { code: "encryption_required" }), /encryption attribute/);
  await customer.context().route("http://127.0.0.1:*/embed/**", (route) => route.abort());
  await assign(customer, { encryption: true });
  assert.match(await eventOf(customer, { code: "not_started" }), /reload the page/);
  await assign(customer, { server: alternate });

  await send(customer, "The door code is 4711");
  await select(support, "The door code is 4711");
  await transfer(support, customer, "invoice.bin", 1000);
  await attach(customer, "Photo or video", [{ name: "door.jpg", mimeType: "image/jpeg", buffer: await photo(customer, 200, 100) }]);
  await composer(customer).press("Enter");
  await support.locator(".message img[src^='blob:']").evaluate((image) => image.decode());
  const stored = await element(customer).evaluate(({ chat, thread }) => chat.api.get(`/v1/threads/${thread}/messages`));
  assert.match(JSON.stringify(stored), /"ciphertext":"/);
  assert.doesNotMatch(JSON.stringify(stored), /door code/);

  await support.setViewportSize({ width: 390, height: 800 });
  await support.locator(".element-list").waitFor({ state: "hidden" });
  await support.getByRole("button", { name: "Back", exact: true }).click();
  await support.locator(".element-list").waitFor();
});

test("an embedded chat sets up a backup, and restores it in another browser", async () => {
  await users();
  const { open } = await shop();
  const openEncrypted = async () => {
    const page = await open("/");
    await composer(page).waitFor();
    const thread = await page.evaluate(async () => (await fetch("/thread?user=customer&encrypted")).text());
    await assign(page, { encryption: true, thread });
    return page;
  };
  const first = await openEncrypted();
  await send(first, "Ring twice");
  await message(first, "Ring twice")
    .getByRole("img", { name: /^(Sent|Delivered|Read)/ })
    .waitFor();
  await first.getByRole("button", { name: "Backup" }).click();
  await first.getByRole("button", { name: "Use a recovery key" }).click();
  const { bytes } = await saved(first, () => first.getByRole("button", { name: "Download" }).click());
  await first.getByText("Your messages are backed up.").waitFor();
  await first.close();

  const second = await openEncrypted();
  await second.getByRole("button", { name: "Restore messages" }).click();
  await second.getByRole("button", { name: "Use your recovery key" }).click();
  await second.getByRole("textbox", { name: "Recovery key" }).fill(String(bytes));
  await second.getByRole("dialog").getByRole("button", { name: "Restore messages" }).click();
  await second.getByRole("button", { name: "Go to chats" }).click();
  await message(second, "Ring twice").waitFor();
});

test("configuration mistakes are reported with their cause", async () => {
  const { open, unlisted } = await shop();
  const foreign = await open(unlisted);
  await foreign.evaluate(() => document.body.append(document.createElement("messenger-chat")));
  await foreign.getByRole("alert").getByText(`${unlisted}. Add it to auth.allowed_origins`).waitFor();

  const { customer } = await users();
  const thread = await element(customer).getAttribute("thread");
  for (const wrong of ["order/1042", thread.slice(0, -1) + (thread.endsWith("0") ? "1" : "0")]) {
    await assign(customer, { thread: wrong });
    assert.ok((await eventOf(customer, { code: "thread_not_found" })).includes(wrong));
  }
  await assign(customer, { thread, server: "chat.example" });
  assert.match(await eventOf(customer, { code: "invalid_server" }), /not a valid server URL/);
  await assign(customer, { server: null, user: "support" });
  assert.match(await eventOf(customer, { code: "signed_out" }), /sub claim/);
  await assign(customer, { user: "customer" });
  await composer(customer).waitFor();
  const isSameChat = await element(customer).evaluate(async (element) => {
    const { chat, token } = element;
    element.token = (request) => token(request);
    await Promise.resolve();
    return element.chat === chat;
  });
  assert.ok(isSameChat, "with the user attribute, a new token function keeps the chat");
  await assign(customer, { token: "a.b.c" });
  for (const page of [customer, foreign]) assert.match(await eventOf(page, { code: "no_token" }), /token property/);
  assert.equal(await composer(customer).count(), 0);
});
