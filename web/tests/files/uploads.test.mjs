// A large file on its way: the page is reloaded, a node dies, and others write meanwhile.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { attach, composer, message, send, signUp, stage, test, writeTo } from "../harness.mjs";

const all = stage({ nodes: 3, serviceWorker: true });

const digest = (bytes) => createHash("sha256").update(bytes).digest("hex");
const stores = (page) => page.evaluate(async () => (await indexedDB.databases()).map(({ name }) => name).filter((name) => name.startsWith("messenger.")));
/** How many rows a device has of files, by table. */
const kept = (page) =>
  page.evaluate(async () => {
    const [{ name }] = (await indexedDB.databases()).filter(({ name }) => name.endsWith(".files"));
    const result = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
    const idb = await result(indexedDB.open(name));
    const counts = await Promise.all(["sending", "copies", "blobs"].map((table) => result(idb.transaction(table).objectStore(table).count())));
    idb.close();
    return counts.join();
  });

test("a large file comes through a reload and the end of a node, lets a text overtake it on request, and goes with its message and the account", async () => {
  const ann = await signUp(all, "Ann Smith");
  const ben = await signUp(all, "Ben Okafor");
  await writeTo(ann.page, ben);
  const buffer = Buffer.alloc(24_000_000, "what is in this film ");
  const uploads = new Set();
  let pieces = 0;
  // After some pieces nothing more gets through, until the page is another one.
  const media = /\/v1\/media\/asset-/;
  await ann.context.route(media, async (route) => {
    if (route.request().method() !== "PATCH") return route.continue();
    uploads.add(route.request().url());
    if (++pieces <= 3) await route.continue();
  });
  await attach(ann.page, "File", [{ name: "film.bin", mimeType: "application/octet-stream", buffer }]);
  await composer(ann.page).fill("the film");
  await composer(ann.page).press("Enter");
  await send(ann.page, "it takes a while");
  await ann.page.getByRole("button", { name: "Send without waiting" }).click();
  await ben.page.getByRole("link", { name: "Ann Smith" }).click();
  await message(ben.page, "it takes a while").waitFor();
  await message(ann.page, "the film").locator("[aria-valuenow]:not([aria-valuenow='0'])").waitFor();
  assert.equal(await kept(ann.page), "1,0,1");

  all.cluster.kill(1);
  await ann.page.reload();
  await ann.context.unroute(media);
  await message(ann.page, "the film").waitFor();
  await message(ben.page, "the film").waitFor();
  assert.equal(uploads.size, 1);
  const download = ben.page.waitForEvent("download");
  await ben.page.getByRole("button", { name: "Save film.bin" }).click();
  assert.equal(digest(await readFile(await (await download).path())), digest(buffer));
  await message(ann.page, "the film").getByRole("img", { name: /^(Sent|Delivered|Read)$/ }).waitFor();
  assert.deepEqual([await kept(ann.page), await kept(ben.page)], ["0,1,1", "0,1,1"]);

  // A tab that does not run the engine hands its files over.
  const second = await ann.context.newPage();
  await second.goto(ann.page.url());
  await message(second, "the film").waitFor();
  await attach(second, "File", [{ name: "notes.txt", mimeType: "text/plain", buffer: Buffer.from("notes") }]);
  await composer(second).press("Enter");
  await ben.page.getByRole("button", { name: "Save notes.txt" }).waitFor();
  await second.close();

  const own = message(ann.page, "the film");
  await own.hover({ position: { x: 2, y: 2 } });
  await own.getByRole("button", { name: "Message actions" }).click();
  await ann.page.getByRole("menuitem", { name: "Delete", exact: true }).click();
  await ann.page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
  await message(ben.page, "the film").waitFor({ state: "detached" });
  for (const [page, left] of [[ann.page, "0,1,1"], [ben.page, "0,0,0"]]) {
    while ((await kept(page)) !== left) await new Promise((resolve) => setTimeout(resolve, 50));
  }

  await ann.page.getByRole("button", { name: "Settings" }).click();
  await ann.page.getByRole("button", { name: "Sign out" }).click();
  await ann.page.getByRole("dialog", { name: "Sign out of this device?" }).getByRole("button", { name: "Sign out" }).click();
  await ann.page.getByRole("button", { name: "Sign in" }).waitFor();
  while ((await stores(ann.page)).length > 0) await new Promise((resolve) => setTimeout(resolve, 50));
});

/** A film of a second in WebM, with so many bytes behind it that no player needs. */
async function film(page, padding) {
  const recorded = await page.evaluate(async () => {
    const canvas = document.createElement("canvas");
    const context = canvas.getContext("2d");
    const recorder = new window.MediaRecorder(canvas.captureStream(30), { mimeType: "video/webm;codecs=vp8" });
    const parts = [];
    recorder.ondataavailable = ({ data }) => parts.push(data);
    recorder.start();
    const begun = performance.now();
    while (performance.now() - begun < 1000) {
      context.fillStyle = `hsl(${performance.now() % 360} 80% 50%)`;
      context.fillRect(0, 0, canvas.width, canvas.height);
      await new Promise(requestAnimationFrame);
    }
    const stopped = new Promise((resolve) => (recorder.onstop = resolve));
    recorder.stop();
    await stopped;
    return [...new Uint8Array(await new window.Blob(parts).arrayBuffer())];
  });
  const size = Buffer.alloc(8);
  size.writeBigUInt64BE(BigInt(padding));
  size[0] = 1;
  return Buffer.concat([Buffer.from(recorded), Buffer.of(0xec), size, Buffer.alloc(padding)]);
}

test("a large film plays before all of it is there", async () => {
  const ann = await signUp(all, "Cleo Hart");
  const ben = await signUp(all, "Dan Ruiz");
  await writeTo(ann.page, ben);
  await attach(ann.page, "Photo or video", [{ name: "film.webm", mimeType: "video/webm", buffer: await film(ann.page, 12_000_000) }]);
  await composer(ann.page).fill("the film");
  await composer(ann.page).press("Enter");
  await ben.page.getByRole("link", { name: "Cleo Hart" }).click();
  await message(ben.page, "the film").waitFor();
  await ben.page.waitForFunction(() => navigator.serviceWorker.controller !== null);
  const asked = [];
  await ben.context.route(/\/v1\/assets\//, (route) => {
    const range = route.request().headers().range;
    asked.push(range);
    // Without a range it is the thumbnail. Nothing behind the beginning is to be had.
    return range === undefined || range.startsWith("bytes=0-") ? route.continue() : undefined;
  });
  await ben.page.getByRole("button", { name: "Open video" }).click();
  await ben.page.waitForFunction(() => document.querySelector(".viewer video")?.currentTime > 0.1);
  assert.ok(asked.some((range) => range === "bytes=0-2097663"), asked.join());
});
