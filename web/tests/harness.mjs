// Starts a cluster, the site and a browser for a test file, and stops them. Each user has a separate browser context.
//
// MESSENGER_BIN names the server's binary, CHROMIUM the browser.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { access, readFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { delimiter, join } from "node:path";
import { after, before, test as nodeTest } from "node:test";
import { startCluster } from "./support/cluster.mjs";
import { START_MS, TEST_MS, WAIT_MS } from "./support/limits.mjs";
import { serve } from "./support/serve.mjs";
import { startStore } from "./support/store.mjs";

// An import would also scan the whole package for its exports, in every file's process.
const { chromium } = createRequire(import.meta.url)("playwright-core");

export { WAIT_MS };
export const PASSWORD = "correct horse battery";

export async function found(name) {
  for (const folder of (process.env.PATH ?? "").split(delimiter)) {
    const path = join(folder, name);
    if (await access(path).then(() => true, () => false)) return path;
  }
  return undefined;
}

/** Returns the browser's path. The headless shell is the fastest, but has no notifications. On Ubuntu, Chromium is a confined snap. */
export async function findChromium({ notifications = false } = {}) {
  const programs = ["google-chrome", "google-chrome-stable", "chrome", "chromium", "chromium-browser"];
  if (!notifications) programs.unshift("chromium-headless-shell");
  const path = process.env.CHROMIUM || (await Promise.all(programs.map(found))).find(Boolean);
  assert.ok(path, "Chromium is not installed (run .ci/need chromium, or set CHROMIUM)");
  return path;
}

/** The browser contexts that are closed when the current test ends. */
const opened = new Set();

/**
 * Declares a test that has a timeout, and whose browser contexts are closed after it.
 * @param {string} name
 * @param {(context: import("node:test").TestContext) => Promise<void>} run
 */
export function test(name, run) {
  return nodeTest(name, { timeout: TEST_MS }, async (context) => {
    try {
      await run(context);
    } catch (error) {
      for (const text of await Promise.all([...opened].flatMap((browser) => browser.pages()).map(describe))) context.diagnostic(text);
      throw error;
    } finally {
      // After a timeout, the contexts may be those of the next test.
      if (!context.signal.aborted) await closeOpened();
    }
  });
}

/** Returns the end of a page's text, which includes any dialog, for the report of a failed test. */
async function describe(page) {
  const text = await page.locator("body").innerText({ timeout: 5_000 }).catch(() => "(no response)");
  return `${page.url()}: ${text.replace(/\s+/g, " ").slice(-600)}`;
}

async function closeOpened() {
  const contexts = [...opened];
  opened.clear();
  await Promise.all(contexts.map((context) => context.close()));
}

/**
 * Returns a function that runs `create` on its first call. The contexts that `create` opens stay open for the following tests.
 * @template T
 * @param {() => Promise<T>} create
 * @returns {() => Promise<T>}
 */
export function shared(create) {
  let created;
  const createAndKeep = async () => {
    const earlier = new Set(opened);
    const result = await create();
    for (const context of opened) if (!earlier.has(context)) opened.delete(context);
    return result;
  };
  return () => (created ??= createAndKeep());
}

const FLAGS = ["--disable-background-networking", "--disable-quic", "--disable-component-update", "--disable-sync"];
/**
 * The full browser would load two pages for the address bar of every window. This flag replaces Playwright's list of disabled
 * features, so it repeats those that affect pages or contact a server.
 */
const WITHOUT_ADDRESS_BAR = `--disable-features=${[
  ...["WebUIOmniboxPopup", "WebUIOmniboxAimPopup", "WebUIOmniboxFullPopup", "PreloadTopChromeWebUI", "SpareRendererForSitePerProcess"],
  ...["AimEnabled", "AvoidCorsURLLoaderRestartOnRedirect", "AvoidUnnecessaryBeforeUnloadCheckSync", "DestroyProfileOnBrowserClose"],
  ...["HttpsFirstBalancedModeAutoEnable", "HttpsUpgrades", "LensOverlay", "MediaRouter", "NetworkTimeServiceQuerying"],
  ...["OptimizationHints", "PaintHolding", "PreconnectToSearch", "ThirdPartyStoragePartitioning"],
]}`;
const MICROPHONE = ["--use-fake-device-for-media-stream", "--use-fake-ui-for-media-stream"];

/**
 * Starts a cluster, the site and a browser before the first test of a file, and stops them after the last one.
 * @param {object} [options]
 * @param {number} [options.nodes] One by default, which starts in a second and uses little processor time.
 * @param {boolean} [options.s3] Keeps files in an S3 store, if one is installed.
 * @param {boolean} [options.serviceWorker] Lets every page install the service worker, which downloads the whole build.
 * @param {boolean} [options.animations] Without it, pages are asked for reduced motion.
 * @param {boolean} [options.notifications] Uses the full browser. The headless shell is faster, but has no notifications.
 * @param {boolean} [options.microphone] Provides a fake microphone and camera.
 * @param {string[]} [options.flags] More flags for the browser.
 * @param {() => Promise<{ url: string, close(): Promise<void> }>} [options.startSite] Starts a server that replaces the cluster and the site.
 */
export function stage({ nodes = 1, s3, serviceWorker, animations, notifications, microphone, flags = [], startSite } = {}) {
  const defaults = { reducedMotion: animations ? "no-preference" : "reduce", serviceWorkers: serviceWorker ? "allow" : "block" };
  const all = { cluster: undefined, site: undefined, browser: undefined, defaults, problems: [], neighbours: [] };
  let store;
  const setUp = async () => {
    const executablePath = await findChromium({ notifications });
    if (s3) store = await startStore();
    if (!startSite) all.cluster = await startCluster({ nodes, store });
    all.site = await (startSite ? startSite() : serve(all.cluster.ports));
    const args = [...FLAGS, ...(notifications ? [WITHOUT_ADDRESS_BAR] : []), ...(microphone ? MICROPHONE : []), ...flags];
    // `support/cleanup.mjs` handles the signals.
    all.browser = await chromium.launch({ executablePath, args, handleSIGINT: false, handleSIGTERM: false, handleSIGHUP: false });
  };
  const tearDown = async () => {
    try {
      await all.browser?.close();
    } finally {
      await Promise.all([all.site?.close(), all.cluster?.stop(), store?.stop()]);
    }
    assert.deepEqual(all.problems, [], "what the pages complained of");
  };
  before(setUp, { timeout: 2 * START_MS });
  after(tearDown, { timeout: START_MS });
  return all;
}

/** A browser of somebody's own. What goes wrong in its pages fails the test file. They may ask their server and `neighbours` alone. */
export async function openBrowser({ browser, site, defaults, problems, neighbours }, options = {}) {
  const context = await browser.newContext({ viewport: { width: 1280, height: 800 }, locale: "en-GB", ...defaults, ...options });
  opened.add(context);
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

const usernameOf = (name) => `${name.toLowerCase().replace(/[^a-z]/g, "").slice(0, 20)}${++people}`;

/** Runs in a page before the client does. Stores an account as the sign-up form would, on the first load only. */
function storeAccount({ url, name, session, deviceToken }) {
  if (location.href !== url || localStorage.getItem("messenger.accounts") !== null) return;
  const id = crypto.getRandomValues(new Uint32Array(2)).join("");
  const preferences = { accounts: [{ id, name }], current: id, deviceToken };
  for (const [key, value] of Object.entries(preferences)) localStorage.setItem(`messenger.${key}`, JSON.stringify(value));
  // The client's own request to open the database waits for this one.
  const request = indexedDB.open(`messenger.${id}.session`, 1);
  request.onupgradeneeded = () => request.result.createObjectStore("values").put(JSON.stringify(session), "session");
  request.onsuccess = () => request.result.close();
}

/** Registers a user through the API, and opens a browser in which they are signed in. */
export async function signUp(all, name, options = {}) {
  const { url } = all.site;
  const username = usernameOf(name);
  const body = JSON.stringify({ username, password: PASSWORD, display_name: name, device_type: "Chrome", platform: "Linux" });
  const response = await fetch(new URL("/v1/auth/register", url), { method: "POST", headers: { "Content-Type": "application/json" }, body });
  assert.ok(response.ok, `the registration failed: ${response.status}`);
  const { user, device_id, access_token, refresh_token, expires_in, device_token } = await response.json();
  const tokens = { accessToken: access_token, refreshToken: refresh_token, expiresAt: Date.now() + expires_in * 1000 };
  const session = { userId: user.user_id, username, deviceId: device_id, ...tokens };

  const context = await openBrowser(all, options);
  const page = await context.newPage();
  await page.addInitScript(storeAccount, { url, name, session, deviceToken: device_token ?? "" });
  await page.goto(url);
  await page.getByRole("heading", { name: "No conversations yet" }).waitFor();
  return { name, username, context, page };
}

/** Like `signUp`, but through the sign-up form. */
export async function signUpByForm(all, name, options = {}) {
  const context = await openBrowser(all, options);
  const page = await context.newPage();
  const username = usernameOf(name);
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
export async function signInAnew(all, { username }, page = undefined) {
  page ??= await (await openBrowser(all)).newPage();
  await page.goto(all.site.url);
  // A server with open registration starts with the registration form.
  const [field, toSignIn] = [page.getByLabel("Username or email address"), page.locator("button.link", { hasText: /^Sign in$/ })];
  await field.or(toSignIn).waitFor();
  if (await toSignIn.isVisible()) await toSignIn.click();
  await field.fill(username);
  await page.getByLabel("Password", { exact: true }).fill(PASSWORD);
  await page.getByRole("button", { name: "Sign in", exact: true }).click();
  return page;
}

/** On a new device, confirms that the other device accepted the code. */
export async function confirmLink(page) {
  await page.getByLabel("My other device says that the code was accepted").check();
  await page.getByRole("dialog", { name: "From another device" }).getByRole("button", { name: "Link this device" }).click();
}

/** Approves `fresh`, which shows the restore dialog, on `old`. `typed` returns what the user enters for the displayed code. */
export async function enterLinkCode(fresh, old, typed = (code) => code) {
  await old.getByRole("alert").filter({ hasText: "is requesting your messages" }).getByRole("button", { name: "This is mine" }).click();
  const dialog = old.getByRole("dialog");
  const code = await fresh.getByRole("status", { name: "Code for your other device" }).innerText();
  await dialog.getByLabel("Code", { exact: true }).fill(typed(code));
  await dialog.getByRole("button", { name: "Link device" }).click();
  await dialog.getByRole("heading", { name: "Code accepted" }).waitFor();
  await dialog.getByRole("button", { name: "Done" }).click();
}

/** Links `fresh`, which shows the restore dialog, from `old`. */
export async function link(fresh, old) {
  await enterLinkCode(fresh, old);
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
