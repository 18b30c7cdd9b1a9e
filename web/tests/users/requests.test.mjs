// Strangers ask before they are let in, and a window in the background tells of messages.

import assert from "node:assert/strict";
import { attach, composer, message, photo, send, signUp, stage, test, writeTo } from "../harness.mjs";

const all = stage({ notifications: true });

test("a stranger is let in or blocked, and heard in the background from then on", async () => {
  await all.cluster.configure((text) => text.replace("requests = false", "requests = true"));
  const ann = await signUp(all, "Ann Smith", { serviceWorkers: "allow" });
  const ben = await signUp(all, "Ben Okafor");
  const eve = await signUp(all, "Eve Adams");
  for (const stranger of [ben, eve]) {
    await writeTo(stranger.page, ann);
    await send(stranger.page, `Hello, this is ${stranger.name}`);
  }
  await attach(eve.page, "Photo or video", [{ name: "a.jpg", mimeType: "image/jpeg", buffer: await photo(eve.page, 800, 600) }]);
  await composer(eve.page).press("Enter");
  await eve.page.locator(".message").last().getByRole("img", { name: "Sent", exact: true }).waitFor();
  const { page } = ann;
  await page.getByRole("button", { name: "2 message requests" }).click();

  // Both are seen to until the cluster has answered, and then the list is there again.
  await page.getByRole("link", { name: "Eve Adams" }).click();
  await message(page, "this is Eve").waitFor();
  // Nobody has to see what a stranger sends.
  const hidden = page.getByRole("button", { name: "Show media" });
  await hidden.waitFor();
  assert.equal(await page.locator('.picture img[src^="blob:"]').count(), 0);
  await hidden.click();
  await page.locator('.picture img[src^="blob:"]').waitFor();
  await page.getByRole("button", { name: "Block" }).click();
  await page.getByRole("link", { name: "Eve Adams" }).waitFor({ state: "detached" });
  await page.getByRole("link", { name: "Ben Okafor" }).click();
  await page.getByRole("button", { name: "Accept" }).click();
  await composer(page).waitFor();
  await page.getByRole("heading", { name: "Chats" }).waitFor();

  await ann.context.grantPermissions(["notifications"]);
  await page.getByRole("button", { name: "Settings" }).click();
  await page.getByRole("button", { name: "Notifications" }).click();
  await page.getByRole("switch", { name: "Notify me" }).check();
  await page.evaluate(() => {
    globalThis.told = [];
    globalThis.Notification = class extends globalThis.Notification {
      constructor(title, options) {
        super(title, options);
        globalThis.told.push(`${title}: ${options.body}`);
      }
    };
    Object.defineProperty(document, "hidden", { get: () => true });
  });
  await send(ben.page, "Are you there?");
  await page.waitForFunction(() => globalThis.told.length > 0);
  assert.deepEqual(await page.evaluate(() => globalThis.told), ["Ben Okafor: Are you there?"]);
});
