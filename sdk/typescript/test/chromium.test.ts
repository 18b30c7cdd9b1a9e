/** The scenarios, in Chromium. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { appendFileSync } from "node:fs";
import { after, before } from "node:test";
import { chromium, type Browser } from "playwright-core";
import type { Addresses } from "./support/place.js";
import { scenarios, type Note } from "./support/scenarios.js";
import { test } from "./support/test.js";

const addresses = JSON.parse(process.env["SDK_TEST"] ?? "") as Addresses;

declare function runStep(name: string, step: number, addresses: Addresses, note: Note): Promise<Note>;

/** `CHROMIUM`, or what the PATH has. */
function findChromium(): string | undefined {
  if (process.env["CHROMIUM"]) return process.env["CHROMIUM"];
  for (const name of ["google-chrome", "google-chrome-stable", "chrome", "chromium", "chromium-browser", "chromium-headless-shell"]) {
    try {
      return execFileSync("sh", ["-c", `command -v ${name}`], { encoding: "utf8" }).trim();
    } catch {
      // It has another name, or is not here.
    }
  }
  return undefined;
}

const executablePath = findChromium();
const skip = executablePath === undefined && "Chromium is not installed";
if (skip) {
  assert.notEqual(process.env["CI"], "true", `CI=true forbids skipping the tests in Chromium: ${skip}`);
  const list = process.env["SKIPPED_LIST"];
  if (list) appendFileSync(list, `SDK tests in Chromium: ${skip}\n`);
}
let browser: Browser;

before(async () => {
  if (executablePath !== undefined) browser = await chromium.launch({ executablePath, args: ["--disable-background-networking"] });
}, { timeout: 180_000 });
after(async () => {
  if (executablePath !== undefined) await browser.close();
}, { timeout: 60_000 });

for (const [name, steps] of Object.entries(scenarios)) {
  void test(`in Chromium, ${name}`, { skip, timeout: 180_000 }, async () => {
    const page = await browser.newPage();
    const problems: string[] = [];
    page.on("pageerror", (error) => problems.push(error.message));
    let note: Note = {};
    for (const step of steps.keys()) {
      await page.goto(addresses.page);
      await page.waitForFunction(() => "runStep" in globalThis);
      note = await page.evaluate(([name, step, addresses, note]) => runStep(name, step, addresses, note), [name, step, addresses, note] as const);
    }
    if (problems.length > 0) throw new Error(problems.join("\n"));
    await page.close();
  });
}
