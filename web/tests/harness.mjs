// Starts a cluster, the page and a browser for a test file, and ends them. People sign up in browsers of their own.
//
// MESSENGER_BIN names the server's binary, CHROMIUM the browser.

import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { access, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import net from "node:net";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { after, before } from "node:test";
import { promisify } from "node:util";
import { chromium } from "playwright-core";
import { serve } from "./support/serve.mjs";
import { FOLDER, startStore } from "./support/store.mjs";

const run = promisify(execFile);
const START_MS = 120_000;
/** What is right comes soon; what is wrong may take so long on a busy machine. */
export const WAIT_MS = 60_000;
export const PASSWORD = "correct horse battery";

export async function found(name) {
  for (const folder of (process.env.PATH ?? "").split(delimiter)) {
    const path = join(folder, name);
    if (await access(path).then(() => true, () => false)) return path;
  }
  return undefined;
}

const isFree = (port) =>
  new Promise((resolve) => {
    const server = net.createServer().once("error", () => resolve(false));
    server.listen(port, "127.0.0.1", () => server.close(() => resolve(true)));
  });

/** Three nodes take three ports each: for clients, operators and each other. */
async function freePorts() {
  for (;;) {
    const base = 20_000 + Math.floor(Math.random() * 10_000);
    const ports = [0, 100, 200].flatMap((offset) => [0, 1, 2].map((node) => base + offset + node));
    if ((await Promise.all(ports.map(isFree))).every(Boolean)) return base;
  }
}

/** Runs a cluster until all of its nodes are ready. */
async function runCluster(base, data, store) {
  const binary = process.env.MESSENGER_BIN;
  assert.ok(binary, "MESSENGER_BIN has to name the server's binary");
  // Idle shards use processor time that the browsers need. Six still give every node leaders.
  const args = ["dev", "--shards", "6", "--base-port", String(base), "--data", data, ...store.args];
  const child = spawn(binary, args, { env: { ...process.env, ...store.env }, stdio: ["ignore", "pipe", "pipe"] });
  let said = "";
  await new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error(`the cluster did not start:\n${said}`)), START_MS);
    const hear = (chunk) => {
      said += chunk;
      if (!/nodes are ready/.test(said) || !/node 3/.test(said)) return;
      clearTimeout(timer);
      resolve();
    };
    child.stdout.on("data", hear);
    child.stderr.on("data", hear);
    child.once("exit", (code) => reject(new Error(`the cluster ended with ${code}:\n${said}`)));
  });
  return {
    /** What a pattern finds in what the program prints, mails among it, once that is there. */
    async heard(pattern) {
      for (const until = Date.now() + WAIT_MS; Date.now() < until; await new Promise((resolve) => setTimeout(resolve, 50))) {
        const found = pattern.exec(said);
        if (found !== null) return found;
      }
      throw new Error(`${pattern} is not in:\n${said}`);
    },
    processOf: (node) => Number(new RegExp(`node ${node}\\b.*process (\\d+)`).exec(said)?.[1]),
    async end() {
      child.removeAllListeners("exit");
      const ended = new Promise((resolve) => child.once("exit", resolve));
      child.kill("SIGINT");
      await ended;
    },
  };
}

export async function startCluster(withStore) {
  const data = await mkdtemp(join(tmpdir(), "messenger-web-"));
  const base = await freePorts();
  const store = withStore ? await startStore() : FOLDER;
  let running = await runCluster(base, data, store);
  return {
    data,
    ports: [base, base + 1, base + 2],
    objects: () => store.objects(),
    /** What a command of the program prints. */
    async tell(...words) {
      const { stdout } = await run(process.env.MESSENGER_BIN, [...words, "--data", data, "--admin", `http://127.0.0.1:${base + 200}`]);
      return stdout.trim();
    },
    /** Signs a token for a device of any user id. */
    token: async (user, device) => (await run(process.env.MESSENGER_BIN, ["token", user, "--device", device, "--data", data])).stdout.trim(),
    heard: (pattern) => running.heard(pattern),
    /** Ends a node as a crash would. */
    kill(node) {
      const process_id = running.processOf(node);
      assert.ok(process_id > 1);
      process.kill(process_id, "SIGKILL");
    },
    /** Starts all nodes anew. `change` is given each configuration and says the next. */
    async configure(change) {
      await running.end();
      for (const node of [1, 2, 3]) {
        const path = join(data, `node-${node}`, "node.toml");
        await writeFile(path, change(await readFile(path, "utf8")));
      }
      running = await runCluster(base, data, store);
    },
    async stop() {
      await running.end();
      store.stop();
      await rm(data, { recursive: true, force: true });
    },
  };
}

/** For a test file: what it needs, from its first test to its last. `flags` are the browser's. */
export const stage = (...flags) => stageWith(false, flags);

/** The same in the full browser, because the headless shell has no notifications. */
export const stageWithNotifications = () => stageWith(false, [], ["chromium", "google-chrome"]);

/** The same with a cluster that keeps files in an S3 store, where one is installed. */
export const stageWithStore = (...flags) => stageWith(true, flags);

/** The headless shell is preferred because it draws no browser window, which saves about a quarter of the processor time. */
function stageWith(withStore, flags, programs = ["chromium-headless-shell", "chromium", "google-chrome"]) {
  const all = { cluster: undefined, site: undefined, browser: undefined, problems: [], neighbours: [] };
  before(async () => {
    all.cluster = await startCluster(withStore);
    all.site = await serve(all.cluster.ports);
    const executablePath = process.env.CHROMIUM ?? (await Promise.all(programs.map(found))).find(Boolean);
    assert.ok(executablePath, "Chromium is not installed; CHROMIUM can name it");
    const args = ["--disable-background-networking", "--disable-quic", "--disable-component-update", "--disable-sync", ...flags];
    all.browser = await chromium.launch({ executablePath, args });
  });
  after(async () => {
    await all.browser?.close();
    await all.site?.close();
    await all.cluster?.stop();
    assert.deepEqual(all.problems, [], "what the pages complained of");
  });
  return all;
}

/** A browser of somebody's own. What goes wrong in its pages fails the test file. They may ask their server and `neighbours` alone. */
export async function openBrowser({ browser, site, problems, neighbours }, options = {}) {
  const context = await browser.newContext({ viewport: { width: 1280, height: 800 }, locale: "en-GB", ...options });
  context.setDefaultTimeout(WAIT_MS);
  // No test asks the push service of the browser's maker.
  await context.addInitScript(() => {
    if ("PushManager" in window) PushManager.prototype.subscribe = () => Promise.reject(new DOMException("there is no push service", "AbortError"));
  });
  const watch = (page) => {
    page.on("pageerror", (error) => problems.push(error.stack));
    page.on("console", (message) => /Content Security Policy|Refused to/.test(message.text()) && problems.push(message.text()));
    page.on("request", (request) => {
      const url = request.url();
      if (![site.url, ...neighbours].some((known) => url.startsWith(known)) && !/^(data|blob):/.test(url)) problems.push(`asked ${url}`);
    });
  };
  context.on("page", watch);
  return context;
}

let people = 0;

/** Signs somebody up. */
export async function signUp(all, name, options = {}) {
  const context = await openBrowser(all, options);
  const page = await context.newPage();
  const username = `${name.toLowerCase().replace(/[^a-z]/g, "").slice(0, 20)}${++people}`;
  await page.goto(all.site.url);
  await page.getByLabel("Your name").fill(name);
  await page.getByLabel("Username").fill(username);
  await page.getByLabel("Password", { exact: true }).fill(PASSWORD);
  await page.getByRole("button", { name: "Create account" }).click();
  await page.getByRole("heading", { name: "No conversations yet" }).waitFor();
  return { name, username, context, page };
}

/** Signs somebody in with another browser, and leaves earlier messages where they are; its page. */
export async function signIn(all, person) {
  const page = await signInAnew(all, person);
  await leaveEarlier(page);
  return page;
}

/** A program that somebody signs in, and which asks the server in their name. */
export async function programOf({ site }, { username }) {
  let token = "";
  const ask = async (method, path, body) => {
    const isFile = Buffer.isBuffer(body);
    const headers = { "Content-Type": isFile ? "application/octet-stream" : "application/json", "Idempotency-Key": randomUUID(), Authorization: `Bearer ${token}` };
    const answer = await fetch(new URL(path, site.url), { method, headers, body: isFile ? body : JSON.stringify(body) });
    assert.ok(answer.ok, `${path}: ${answer.status}`);
    return answer.status === 204 ? null : answer.json();
  };
  token = (await ask("POST", "/v1/auth/login", { username, password: PASSWORD })).access_token;
  return ask;
}

/** Resets a user's password to the same value, which signs all their devices out. */
export async function resetPassword({ cluster, site }, username) {
  const body = JSON.stringify({ username, code: await cluster.tell("user", "reset", username), new_password: PASSWORD });
  const response = await fetch(new URL("/v1/auth/password/reset", site.url), { method: "POST", headers: { "Content-Type": "application/json" }, body });
  assert.ok(response.ok, `the password reset failed: ${response.status}`);
}

/** Waits until the page's device has stored its unlock secret on the server. */
export async function escrowed(page) {
  const isStored = async () => {
    const done = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
    const database = await done(indexedDB.open(`messenger.${window.sessionStorage.getItem("messenger.account")}`));
    const escrow = await done(database.transaction("values").objectStore("values").get("escrow"));
    database.close();
    return escrow?.isStored === true;
  };
  for (const until = Date.now() + WAIT_MS; !(await page.evaluate(isStored)); await new Promise((resolve) => setTimeout(resolve, 50))) {
    assert.ok(Date.now() < until, "the device did not store its unlock secret");
  }
}

/** Answers what a new device is asked after a sign-in. */
export async function leaveEarlier(page) {
  await page.getByRole("dialog", { name: "Restore your messages" }).getByRole("button", { name: "Not now" }).click();
}

/** Signs somebody in with another browser, which asks about earlier messages then; its page. */
export async function signInAnew(all, { username }) {
  const page = await (await openBrowser(all)).newPage();
  await page.goto(all.site.url);
  await page.getByRole("button", { name: "Sign in" }).click();
  await page.getByLabel("Username or email address").fill(username);
  await page.getByLabel("Password", { exact: true }).fill(PASSWORD);
  await page.getByRole("button", { name: "Sign in" }).click();
  return page;
}

/** On a new device, confirms that the other device accepted the code. */
export async function confirmLink(page) {
  await page.getByLabel("My other device says that the code was accepted").check();
  await page.getByRole("dialog", { name: "From another device" }).getByRole("button", { name: "Link this device" }).click();
}

/** Starts linking from the restore dialog of `fresh`, and enters its code on `old`. */
export async function enterLinkCode(fresh, old) {
  await fresh.getByRole("dialog", { name: "Restore your messages" }).getByRole("button", { name: "From another device" }).click();
  await old.getByRole("alert").filter({ hasText: "is requesting your messages" }).getByRole("button", { name: "Transfer" }).click();
  const dialog = old.getByRole("dialog");
  await dialog.getByLabel("Code", { exact: true }).fill(await fresh.getByLabel("Code for your other device").filter({ hasText: /\d{4} \d{4}/ }).innerText());
  await dialog.getByRole("button", { name: "Transfer" }).click();
  await dialog.getByRole("heading", { name: "Code accepted" }).waitFor();
  await dialog.getByRole("button", { name: "Done" }).click();
}

/** Links `fresh`, which shows the restore dialog, from `old`. */
export async function link(fresh, old) {
  await enterLinkCode(fresh, old);
  await confirmLink(fresh);
  await fresh.getByRole("button", { name: "Go to chats" }).click();
}

/** The id of the signed-in user, which no page shows. */
export const idOf = (page) =>
  page.evaluate(async () => {
    const done = (request) => new Promise((resolve, reject) => Object.assign(request, { onsuccess: () => resolve(request.result), onerror: () => reject(request.error) }));
    const [{ id }] = JSON.parse(localStorage.getItem("messenger.accounts"));
    const database = await done(indexedDB.open(`messenger.${id}.session`));
    return JSON.parse(await done(database.transaction("values").objectStore("values").get("session"))).userId;
  });

/** Opens a conversation by the name of a person. */
export async function writeTo(page, person) {
  await page.getByRole("button", { name: "New chat" }).first().click();
  await page.getByRole("searchbox", { name: "Search by name" }).fill(person.username);
  await page.getByRole("dialog").getByRole("button", { name: person.name }).click();
  await composer(page).waitFor();
}

export const composer = (page) => page.locator(".composer textarea");

export async function send(page, text) {
  await composer(page).fill(text);
  await composer(page).press("Enter");
}

/** A message by what it says. */
export const message = (page, text) => page.locator(".message", { has: page.locator(".content", { hasText: text }) });

/** What a camera writes beside the picture. */
export const PLACE = "52.5200 N 13.4050 E";

/** A photo as a camera has it, with the place in its EXIF part. */
export async function photo(page, width, height) {
  const drawn = await page.evaluate(([width, height]) => {
    const canvas = document.createElement("canvas");
    Object.assign(canvas, { width, height });
    const context = canvas.getContext("2d");
    for (let x = 0; x < width; x += 40) {
      context.fillStyle = `hsl(${x} 70% 50%)`;
      context.fillRect(x, 0, 40, height);
    }
    return canvas.toDataURL("image/jpeg").split(",")[1];
  }, [width, height]);
  const bytes = Buffer.from(drawn, "base64");
  const note = Buffer.from(`Exif\0\0${PLACE}`);
  const head = Buffer.from([0xff, 0xe1, 0, note.length + 2]);
  return Buffer.concat([bytes.subarray(0, 2), head, note, bytes.subarray(2)]);
}

/** The name and bytes of the file that a click downloads. */
export const saved = async (page, click) => {
  const download = page.waitForEvent("download");
  await click();
  return { name: (await download).suggestedFilename(), bytes: await readFile(await (await download).path()) };
};

/** Chooses files by an entry of the menu. */
export async function attach(page, entry, files) {
  await page.getByRole("button", { name: "Attach" }).click();
  const chooser = page.waitForEvent("filechooser");
  await page.getByRole("menuitem", { name: entry }).click();
  await (await chooser).setFiles(files);
}
