// Every page, in both themes and on a phone: axe finds nothing serious, and nothing is wider than the screen.

import assert from "node:assert/strict";
import { attach, message, photo, send, signUp, stage, test, writeTo } from "../harness.mjs";
import { violationsOf } from "../support/axe.mjs";

const all = stage({ microphone: true });

async function look(page, what) {
  const problems = [];
  for (const colorScheme of ["light", "dark"]) {
    await page.emulateMedia({ colorScheme, reducedMotion: "reduce" });
    const named = await violationsOf(page);
    problems.push(...named.map((problem) => `${what}, ${colorScheme}: ${problem}`));
  }
  const { width, wanted } = await page.evaluate(() => ({ width: innerWidth, wanted: document.documentElement.scrollWidth }));
  if (wanted > width) problems.push(`${what} is ${wanted} wide on a screen of ${width}`);
  return problems;
}

for (const [device, viewport] of [["desktop", { width: 1280, height: 800 }], ["phone", { width: 360, height: 740 }]]) {
  test(`pages are accessible on a ${device}`, async () => {
    const ann = await signUp(all, "Ann Smith", { viewport });
    const ben = await signUp(all, "Wolfeschlegelsteinhausenbergerdorff Maximilian-Alexander");
    const { page } = ann;
    const problems = [];
    const pictures = [await photo(page, 800, 600), await photo(page, 600, 900)];
    const check = async (...args) => problems.push(...(await look(...args)));
    await check(page, "an empty list");
    await writeTo(page, ben);
    await send(page, "Look at `this`:\n```\nconst a = 1;\n```\nhttps://example.org/a-very-long-address-that-has-to-break-somewhere/because/it-is-wider-than-a-phone");
    await send(page, "👍");
    await ben.page.getByRole("link", { name: "Ann Smith" }).click();
    await send(ben.page, "שלום! מה שלומך היום?");
    await message(page, "שלום").waitFor();
    await check(page, "a conversation");
    await attach(page, "Photo or video", [1, 2].map((number) => ({ name: `${number}.jpg`, mimeType: "image/jpeg", buffer: pictures[number - 1] })));
    await attach(page, "File", [{ name: "A name that is longer than what a phone has room for.pdf", mimeType: "application/pdf", buffer: Buffer.from("%PDF") }]);
    await page.getByRole("list", { name: "Files to send" }).getByRole("img").nth(1).waitFor();
    await check(page, "chosen files");
    await page.getByRole("button", { name: "Send" }).click();
    await page.getByRole("button", { name: "Record voice message" }).press("Enter");
    await page.getByRole("timer").getByText("0:01").waitFor();
    await check(page, "a recording");
    await page.getByRole("group", { name: "Recording" }).getByRole("button", { name: "Send" }).click();
    await page.locator(".message").last().getByRole("img", { name: /^(Sent|Delivered|Read)$/ }).waitFor();
    await check(page, "photos, a file and a voice message");
    await page.getByRole("button", { name: "Open photo 2 of 2" }).click();
    await page.getByRole("dialog", { name: "Photos and videos" }).getByRole("status").waitFor({ state: "detached" });
    await check(page, "a photo");
    await page.keyboard.press("Escape");
    await message(page, "שלום").click({ button: "right" });
    await check(page, "a menu");
    await page.keyboard.press("Escape");
    await page.getByRole("button", { name: "Emoji" }).click();
    await page.getByRole("button", { name: "grinning face", exact: true }).waitFor();
    await check(page, "the emoji");
    await page.keyboard.press("Escape");
    await page.getByRole("button", { name: "Details", exact: true }).click();
    await check(page, "details");
    await page.keyboard.press("Escape");
    if (device === "phone") await page.getByRole("button", { name: "Back" }).click();
    await check(page, "the list");
    await page.getByRole("searchbox", { name: "Search people and messages" }).fill("address");
    await page.getByRole("button", { name: "Search messages" }).click();
    await page.locator(".hits mark").first().waitFor();
    await check(page, "a search");
    if (device === "phone") await page.getByRole("button", { name: "Back" }).click();
    await page.getByRole("button", { name: "Settings" }).click();
    await check(page, "settings");
    await page.getByRole("dialog").getByRole("button", { name: "Ann Smith" }).click();
    await page.getByRole("button", { name: "Choose picture" }).waitFor();
    await check(page, "the profile");
    await page.keyboard.press("Escape");
    for (const name of ["Account", "Appearance", "Notifications", "Privacy", "Devices", "Backup"]) {
      await page.getByRole("button", { name, exact: true }).click();
      await page.getByRole("dialog", { name }).waitFor();
      await check(page, name);
      await page.keyboard.press("Escape");
    }
    await page.getByRole("button", { name: "Sign out" }).click();
    await page.getByRole("dialog", { name: "Sign out of this device?" }).getByRole("button", { name: "Sign out" }).click();
    await page.getByRole("heading", { name: "Welcome back" }).waitFor();
    await check(page, "the door");
    for (const name of ["Forgot password?", "I have a code", "Back to sign-in", "Create account"]) {
      await page.getByRole("button", { name }).click();
      await check(page, `the door, ${name}`);
    }
    assert.deepEqual(problems, []);
  });
}
