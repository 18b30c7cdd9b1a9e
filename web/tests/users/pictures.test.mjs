// Pictures of people and groups.

import assert from "node:assert/strict";
import { photo, PLACE, programOf, send, signUp, stage, test, writeTo } from "../harness.mjs";

const all = stage({ s3: true });

/** Chooses a file in an open dialog. */
async function choose(page, file) {
  const chooser = page.waitForEvent("filechooser");
  await page.getByRole("button", { name: "Choose picture" }).click();
  await (await chooser).setFiles([file]);
}

async function openProfile(page) {
  await page.getByRole("button", { name: "Settings" }).click();
  await page.getByRole("dialog", { name: "Settings" }).getByRole("button", { name: "Ann Smith" }).click();
  return page.getByRole("dialog", { name: "Profile" });
}

/** Pictures that a page downloads from now on. */
function downloads(page) {
  const found = [];
  page.on("response", (response) => {
    if (response.request().method() === "GET" && response.url().includes("/v1/assets/")) found.push(response);
  });
  return found;
}

const size = (picture) => picture.evaluate((image) => image.decode().then(() => [image.naturalWidth, image.naturalHeight]));

test("a picture of one's own is cut to a square, and shown to others wherever they see a face", async () => {
  const [ann, ben] = [await signUp(all, "Ann Smith"), await signUp(all, "Ben Okafor", { serviceWorkers: "allow" })];
  await writeTo(ann.page, ben);
  await send(ann.page, "Hello");
  const row = ben.page.getByRole("link", { name: "Ann Smith" });
  await row.click();
  await ben.page.evaluate(() => navigator.serviceWorker.ready.then(() => undefined));
  const loaded = downloads(ben.page);

  const profile = await openProfile(ann.page);
  await choose(ann.page, { name: "notes.jpg", mimeType: "image/jpeg", buffer: Buffer.from("no picture") });
  await profile.getByRole("alert").getByText("notes.jpg isn’t an image").waitFor();
  await choose(ann.page, { name: "me.jpg", mimeType: "image/jpeg", buffer: await photo(ann.page, 1600, 1200) });
  assert.deepEqual(await size(profile.locator(".avatar img")), [640, 640]);
  assert.equal(await profile.getByRole("alert").count(), 0);
  assert.equal(await row.locator("img").count(), 0);
  await profile.getByRole("button", { name: "Save" }).click();
  await profile.waitFor({ state: "detached" });
  await ann.page.keyboard.press("Escape");
  await ann.page.getByRole("button", { name: "Settings" }).locator("img").waitFor();

  await row.locator("img").waitFor();
  await ben.page.locator(".conversation .bar img").waitFor();
  await ben.page.getByRole("button", { name: "Details", exact: true }).click();
  await ben.page.getByRole("dialog").locator(".avatar.l img").waitFor();
  await ben.page.keyboard.press("Escape");
  await ben.page.getByRole("button", { name: "New chat" }).first().click();
  await ben.page.getByRole("dialog").getByRole("button", { name: "Ann Smith" }).locator("img").waitFor();
  await ben.page.keyboard.press("Escape");
  assert.equal(loaded.length, 1);
  const bytes = await loaded[0].body();
  assert.ok(!bytes.includes(PLACE));

  // Drawn anew, it is there at once, and no initials before it.
  const blinks = await ben.page.evaluateHandle(() => {
    const found = [];
    new MutationObserver((changes) => {
      for (const face of changes.flatMap(({ addedNodes }) => [...addedNodes]).flatMap((node) => [...(node.querySelectorAll?.(".thread .avatar") ?? [])])) {
        const image = face.querySelector("img");
        found.push(image !== null && image.complete && image.naturalWidth > 0);
      }
    }).observe(document.body, { childList: true, subtree: true });
    return found;
  });
  await ben.page.getByRole("searchbox", { name: "Search people and messages" }).fill("Ann");
  await ben.page.getByRole("searchbox", { name: "Search people and messages" }).fill("");
  await row.locator("img").waitFor();
  const drawn = await blinks.jsonValue();
  assert.ok(drawn.length >= 2 && drawn.every(Boolean), JSON.stringify(drawn));

  // Once seen, it needs no server.
  all.site.cut(true);
  try {
    await ben.page.reload();
    await row.locator("img").waitFor();
  } finally {
    all.site.cut(false);
  }
  assert.equal(loaded.length, 1);

  await openProfile(ann.page);
  await profile.getByRole("button", { name: "Remove picture" }).click();
  await profile.getByRole("button", { name: "Save" }).click();
  await row.locator("img").waitFor({ state: "detached" });
});

test("a picture can be saved once it is cut, and the last one chosen counts", async () => {
  const { page } = await signUp(all, "Ann Smith");
  const [first, second] = [await photo(page, 300, 300), await photo(page, 200, 200)];
  const profile = await openProfile(page);
  // Each is cut when the test says so.
  const cuts = await page.evaluateHandle(() => {
    const cuts = [];
    const { toBlob } = HTMLCanvasElement.prototype;
    HTMLCanvasElement.prototype.toBlob = function (take, ...how) {
      cuts.push(() => new Promise((resolve) => toBlob.call(this, (blob) => resolve(take(blob)), ...how)));
    };
    return cuts;
  });
  const begun = (count) => cuts.evaluate(async (cuts, count) => {
    while (cuts.length < count) await new Promise(requestAnimationFrame);
  }, count);
  const save = profile.getByRole("button", { name: "Save" });
  await choose(page, { name: "first.jpg", mimeType: "image/jpeg", buffer: first });
  await begun(1);
  assert.ok(await save.isDisabled());
  await choose(page, { name: "second.jpg", mimeType: "image/jpeg", buffer: second });
  await begun(2);
  await cuts.evaluate((cuts) => cuts[1]());
  assert.deepEqual(await size(profile.locator(".avatar img")), [200, 200]);
  assert.ok(await save.isEnabled());
  // Two frames later the page would have drawn it.
  await cuts.evaluate(async (cuts) => {
    await cuts[0]();
    for (let frame = 0; frame < 2; frame++) await new Promise(requestAnimationFrame);
  });
  assert.deepEqual(await size(profile.locator(".avatar img")), [200, 200]);
});

test("a profile that points at another server makes no browser ask there", async () => {
  const [ann, ben] = [await signUp(all, "Ann Smith"), await signUp(all, "Ben Okafor")];
  await writeTo(ann.page, ben);
  await send(ann.page, "Hello");
  const row = ben.page.getByRole("link", { name: "Ann Smith" });
  await row.waitFor();
  const ask = await programOf(all, ann);
  await ask("PATCH", "/v1/users/me", { display_name: "Ann Elsewhere", picture: "https://elsewhere.invalid/ann.png" });
  await ben.page.getByRole("link", { name: "Ann Elsewhere" }).waitFor();
  // What is asked for all the same fails this file.
  assert.equal(await ben.page.locator(".avatar img").count(), 0);
});

test("an admin gives a group a picture, and its members see it and who did it", async () => {
  const [ann, ben] = [await signUp(all, "Ann Smith"), await signUp(all, "Ben Okafor")];
  await ann.page.getByRole("button", { name: "New chat" }).first().click();
  await ann.page.getByRole("button", { name: "New group" }).click();
  const make = ann.page.getByRole("dialog", { name: "New group" });
  await make.getByLabel("Group name").fill("Hiking club");
  await make.getByRole("searchbox").fill(ben.username);
  await make.getByRole("checkbox", { name: "Ben Okafor" }).click();
  await make.getByRole("button", { name: "Create" }).click();
  const row = ben.page.getByRole("link", { name: "Hiking club" });
  await row.click();

  const open = async () => {
    await ann.page.getByRole("button", { name: "Details", exact: true }).click();
    await ann.page.getByRole("dialog", { name: "Details" }).getByRole("button", { name: "Edit" }).click();
  };
  const edit = ann.page.getByRole("dialog", { name: "Edit" });
  await open();
  await choose(ann.page, { name: "lake.jpg", mimeType: "image/jpeg", buffer: await photo(ann.page, 300, 400) });
  assert.deepEqual(await size(edit.locator(".avatar img")), [300, 300]);
  await edit.getByRole("button", { name: "Save" }).click();
  await ben.page.getByText("Ann Smith changed the group picture").waitFor();
  await row.locator("img").waitFor();
  await ben.page.locator(".conversation .bar img").waitFor();
  await ann.page.getByRole("dialog", { name: "Details" }).locator(".avatar.l img").waitFor();
  await ann.page.keyboard.press("Escape");

  await open();
  await edit.getByRole("button", { name: "Remove picture" }).click();
  await edit.getByRole("button", { name: "Save" }).click();
  await ben.page.getByText("Ann Smith removed the group picture").waitFor();
  await row.locator("img").waitFor({ state: "detached" });
});
