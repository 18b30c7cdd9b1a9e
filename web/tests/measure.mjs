// Measures how a browser does that holds much: 1,000 conversations, one of them with as many messages as MESSAGES says.

import { test } from "node:test";
import { fillThread } from "./support/fill.mjs";
import { composer, message, send, signUp, stage, writeTo } from "./harness.mjs";

const all = stage({ nodes: 3, serviceWorker: true, animations: true });
const MESSAGES = Number(process.env.MESSAGES ?? 10_000);
const SCROLLED_MS = 8000;

test("a browser that holds much", { timeout: 900_000 }, async () => {
  const { page, context } = await signUp(all, "Ann Smith");
  await writeTo(page, await signUp(all, "Ben Okafor"));
  await send(page, "Hello");
  await message(page, "Hello").getByRole("img", { name: "Delivered" }).waitFor();
  const thread = page.url().split("/").at(-1);
  await page.goto("about:blank");
  await fillThread(context, all.site.url, { thread, sender: "ben", count: MESSAGES, copies: 999 });

  const times = [];
  for (let visit = 0; visit < 5; visit++) {
    await page.goto(all.site.url, { waitUntil: "commit" });
    times.push(await page.waitForFunction(() => document.querySelector(".thread") !== null && performance.now()).then((time) => time.jsonValue()));
    await page.getByText("Hello").first().waitFor();
  }
  console.log(`the list is there after ${times.map(Math.round).join(", ")} ms`);

  await page.locator(".thread").first().click();
  await composer(page).waitFor();
  await message(page, "Hello").waitFor();
  await page.evaluate(() => {
    globalThis.frames = [];
    let last = performance.now();
    const next = (now) => {
      globalThis.frames.push(now - last);
      last = now;
      requestAnimationFrame(next);
    };
    requestAnimationFrame(next);
  });
  await page.mouse.move(800, 400);
  for (const until = Date.now() + SCROLLED_MS; Date.now() < until; ) await page.mouse.wheel(0, -120);
  const frames = (await page.evaluate(() => globalThis.frames)).sort((a, b) => a - b);
  const at = (part) => frames[Math.floor(part * (frames.length - 1))].toFixed(1);
  console.log(`${frames.length} frames of a scrolled conversation: half within ${at(0.5)} ms, 95% within ${at(0.95)}, 99% within ${at(0.99)}, all within ${at(1)}`);
});
