// Encryption as people see it: with the terminal chat, safety numbers, and a warning when keys change.

import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { promisify } from "node:util";
import { attach, composer, message, openBrowser, photo, send, signIn, signUp, stage, writeTo } from "./harness.mjs";

const all = stage();

/** `messenger chat` with somebody; what it says, and a way to type. */
async function terminal(as, to) {
  const folder = await mkdtemp(join(tmpdir(), "messenger-chat-"));
  const server = all.cluster.ports.map((port) => `http://127.0.0.1:${port}`).join(",");
  const child = spawn(process.env.MESSENGER_BIN, ["chat", "--data", all.cluster.data, "--server", server, "--as", as, "--with", to], { cwd: folder });
  let said = "";
  const waiting = new Set();
  const hear = (chunk) => {
    said += chunk;
    for (const look of waiting) look();
  };
  child.stdout.on("data", hear);
  child.stderr.on("data", hear);
  after(async () => {
    const ended = new Promise((resolve) => child.once("exit", resolve));
    child.kill("SIGINT");
    await ended;
    await rm(folder, { recursive: true, force: true });
  });
  return {
    folder,
    type: (line) => child.stdin.write(`${line}\n`),
    hears: (wanted) =>
      new Promise((resolve, reject) => {
        const timer = setTimeout(() => reject(new Error(`the terminal did not say ${wanted}:\n${said}`)), 60_000);
        const look = () => {
          const found = wanted.exec(said);
          if (found === null) return;
          clearTimeout(timer);
          waiting.delete(look);
          resolve(found);
        };
        waiting.add(look);
        look();
      }),
  };
}

/** The digits that the page shows. */
async function safetyNumber(page) {
  await page.getByRole("button", { name: "Details", exact: true }).click();
  await page.getByRole("button", { name: "Verify encryption" }).click();
  const digits = page.locator(".digits");
  await digits.waitFor();
  return (await digits.innerText()).replace(/\D/g, "");
}

/** The id of whoever signed up here, which no page shows and the terminal wants. */
const idOf = (page) =>
  page.evaluate(async () => {
    const done = (request) => new Promise((resolve, reject) => Object.assign(request, { onsuccess: () => resolve(request.result), onerror: () => reject(request.error) }));
    const [{ id }] = JSON.parse(localStorage.getItem("messenger.accounts"));
    const database = await done(indexedDB.open(`messenger.${id}.session`));
    return JSON.parse(await done(database.transaction("values").objectStore("values").get("session"))).userId;
  });

test("a browser and the terminal chat share an encrypted conversation and a safety number", async () => {
  const ann = await signUp(all, "Ann Smith");
  const carol = await terminal("carol", await idOf(ann.page));
  carol.type("from the terminal");
  await ann.page.getByRole("link", { name: "carol" }).click();
  await message(ann.page, "from the terminal").waitFor();
  assert.equal(await message(ann.page, "from the terminal").getByText("not encrypted").count(), 0);
  await send(ann.page, "from the browser");
  await carol.hears(/from the browser/);

  // Photos go both ways.
  const picture = await photo(ann.page, 600, 400);
  await writeFile(join(carol.folder, "lake.jpg"), picture);
  carol.type("/send lake.jpg the lake");
  await message(ann.page, "the lake").getByRole("button", { name: "Open photo" }).click();
  const viewer = ann.page.getByRole("dialog", { name: "Photos and videos" });
  await viewer.getByRole("status").waitFor({ state: "detached" });
  assert.deepEqual(await viewer.getByRole("img", { name: /^Photo by/ }).evaluate((image) => image.decode().then(() => [image.naturalWidth, image.naturalHeight])), [600, 400]);
  await ann.page.keyboard.press("Escape");
  await attach(ann.page, "File", [{ name: "hut.jpg", mimeType: "image/jpeg", buffer: picture }]);
  await composer(ann.page).fill("the hut");
  await composer(ann.page).press("Enter");
  await carol.hears(/the hut/);
  carol.type("/save");
  await carol.hears(/Saved[^]*hut\.jpg/i);
  assert.deepEqual(await readFile(join(carol.folder, "hut.jpg")), picture);

  const shown = await safetyNumber(ann.page);
  assert.match(shown, /^\d{60}$/);
  carol.type("/verify");
  const [digits] = await carol.hears(/(\d{5}\s+){11}\d{5}/);
  assert.equal(digits.replace(/\D/g, ""), shown);
});

test("the terminal chat hands its messages to a browser of the same person", async () => {
  const fay = await signUp(all, "Fay Moss");
  const gus = await terminal("gus", await idOf(fay.page));
  gus.type("said in the terminal");
  await fay.page.getByRole("link", { name: "gus" }).click();
  await message(fay.page, "said in the terminal").waitFor();

  const { stdout } = await promisify(execFile)(process.env.MESSENGER_BIN, ["token", "gus", "--device", "browser", "--data", all.cluster.data]);
  const page = await (await openBrowser(all)).newPage();
  await page.goto(all.site.url);
  await page.getByRole("button", { name: "Use a token" }).click();
  await page.getByLabel("Access token").fill(stdout);
  await page.getByRole("button", { name: "Sign in" }).click();
  await page.getByRole("button", { name: "From another device" }).click();
  await page.getByText("Waiting for your other device").waitFor();
  gus.type("/link");
  const code = await page.getByLabel("Code for your other device").filter({ hasText: /\d{4} \d{4}/ }).innerText();
  await gus.hears(/is showing a code/);
  gus.type(`/link ${code}`);
  await page.getByText("1 message restored.").waitFor();
  await page.getByRole("button", { name: "Go to chats" }).click();
  await page.getByRole("link", { name: "Fay Moss" }).click();
  await message(page, "said in the terminal").waitFor();
});

test("people are warned when keys change, and can compare them", async () => {
  const dan = await signUp(all, "Dan Ruiz");
  const eve = await signUp(all, "Eve Long");
  await writeTo(dan.page, eve);
  await send(dan.page, "hello");
  await eve.page.getByRole("link", { name: "Dan Ruiz" }).click();
  await message(eve.page, "hello").waitFor();
  const before = await safetyNumber(dan.page);
  assert.equal(await safetyNumber(eve.page), before);
  await dan.page.getByRole("button", { name: "Mark as verified" }).click();
  await dan.page.keyboard.press("Escape");

  const again = await signIn(all, eve);
  await again.getByRole("link", { name: "Dan Ruiz" }).click();
  await send(dan.page, "to the new device too");
  await message(again, "to the new device too").waitFor();
  const warning = dan.page.getByRole("alert").filter({ hasText: "Eve Long has a new device. The safety number changed." });
  await warning.waitFor();
  await dan.page.reload();
  await warning.getByRole("button", { name: "Verify encryption" }).click();
  await dan.page.locator(".digits").waitFor();
  assert.notEqual((await dan.page.locator(".digits").innerText()).replace(/\D/g, ""), before);
  assert.equal(await dan.page.getByText("Verified", { exact: true }).count(), 0);
});
