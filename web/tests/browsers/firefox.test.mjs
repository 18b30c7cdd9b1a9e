// The first steps of the README in stock Firefox: sign up in a normal and in a private window, chat, and reload. A second tab then
// takes over from a suspended one.
//
// Playwright needs its own build of Firefox, so this file uses Puppeteer, which speaks WebDriver BiDi. FIREFOX names the browser.

import assert from "node:assert/strict";
import puppeteer from "puppeteer-core";
import { found, PASSWORD, test, WAIT_MS } from "../harness.mjs";
import { startCluster } from "../support/cluster.mjs";
import { missing } from "../support/missing.mjs";
import { serve } from "../support/serve.mjs";

const shows = (page, selector, text) =>
  page.waitForFunction((selector, text) => [...document.querySelectorAll(selector)].some((element) => element.textContent.includes(text)), { polling: 100 }, selector, text);
const click = (page, selector, text) => page.locator(`${selector}::-p-text(${text})`).click();
const texts = (page) => page.$$eval(".message .content .text", (elements) => elements.map((element) => element.textContent));
const hasFileSystem = (page) => page.evaluate(() => navigator.storage.getDirectory().then(() => true, () => false));

async function type(page, selector, text) {
  await page.waitForSelector(selector);
  await page.type(selector, text);
}

async function signUp(page, url, name, username) {
  await page.goto(url);
  await type(page, "input[name=name]", name);
  await type(page, "input[name=username]", username);
  await type(page, "input[name=password]", PASSWORD);
  await page.keyboard.press("Enter");
  await shows(page, "h2", "No conversations yet");
}

/** Firefox runs no timer of a page and delivers no message to it while it shows an alert. Returns a function that resumes the page. */
async function suspend(page) {
  const opened = new Promise((resolve) => page.once("dialog", resolve));
  await page.evaluate(() => void setTimeout(() => window.alert("suspended")));
  const dialog = await opened;
  return () => dialog.dismiss();
}

async function send(page, text, recipient) {
  await type(page, ".composer textarea", text);
  await page.click(".composer .send");
  await shows(recipient, ".thread", text);
}

test("two users chat in a normal and a private Firefox window, and keep their messages across a reload", async (context) => {
  const executablePath = process.env.FIREFOX ?? (await found("firefox-esr")) ?? (await found("firefox"));
  if (executablePath === undefined) return context.skip(missing(context.name, "Firefox is not installed (run .ci/need firefox)"));
  const cluster = await startCluster();
  const site = await serve(cluster.ports);
  const browsers = [];
  context.after(async () => {
    await Promise.all([...browsers.map((browser) => browser.close()), site.close(), cluster.stop()]);
  });
  const problems = [];
  const open = async (...args) => {
    // Without DNS, the browser cannot contact its vendor.
    const extraPrefsFirefox = { "network.dns.disabled": true, "intl.accept_languages": "en-GB" };
    const browser = await puppeteer.launch({ browser: "firefox", executablePath, args, extraPrefsFirefox, timeout: 2 * WAIT_MS, defaultViewport: { width: 1280, height: 800 } });
    browsers.push(browser);
    const [page] = await browser.pages();
    page.setDefaultTimeout(WAIT_MS);
    page.on("pageerror", (error) => problems.push(error.message));
    return page;
  };

  const [ann, ben] = [await open(), await open("--private-window", "about:blank")];
  await signUp(ann, site.url, "Ann Smith", "ann");
  await signUp(ben, site.url, "Ben Okafor", "ben");
  assert.deepEqual([await hasFileSystem(ann), await hasFileSystem(ben)], [true, false], "only the private window lacks a file system");
  await shows(ben, "[role=note]", "This looks like a private window");

  await type(ann, ".side input[type=search]", "ben");
  await click(ann, ".found button ", "Ben Okafor");
  await send(ann, "Hello Ben", ben);
  await click(ben, "a.thread ", "Ann Smith");
  await send(ben, "Hello Ann", ann);

  for (const page of [ann, ben]) {
    await page.reload();
    await shows(page, ".message", "Hello Ann");
  }
  await send(ann, "Still there?", ben);
  await send(ben, "Still here", ann);
  for (const page of [ann, ben]) {
    await shows(page, ".message", "Still here");
    assert.deepEqual(await texts(page), ["Hello Ben", "Hello Ann", "Still there?", "Still here"]);
    // New keys after the reload would show a warning, and a message in plaintext would be labeled.
    assert.equal(await page.$(".warning"), null);
    assert.doesNotMatch(await page.$eval(".timeline", (element) => element.textContent), /not encrypted/);
  }

  const second = await ann.browser().newPage();
  second.setDefaultTimeout(WAIT_MS);
  second.on("pageerror", (error) => problems.push(error.message));
  const holder = () => second.evaluate(async () => (await navigator.locks.query()).held.find(({ name }) => name.startsWith("messenger.")).clientId);
  await second.goto(new URL("icon.svg", site.url).href);
  const first = await holder();
  const address = ann.url();
  const resume = await suspend(ann);
  await second.bringToFront();
  await second.goto(address);
  await shows(second, ".message", "Still here");
  await send(second, "From the second tab", ben);
  assert.notEqual(await holder(), first);
  await resume();
  await ann.bringToFront();
  await shows(ann, ".message", "From the second tab");
  await send(ann, "From the first tab", ben);
  await shows(second, ".message", "From the first tab");
  assert.equal((await texts(ben)).length, 6);
  assert.deepEqual(problems, []);
});
