// Much is on this device: what is known is shown at once, and a look back draws nothing twice.

import assert from "node:assert/strict";
import { fillThread } from "../support/fill.mjs";
import { composer, message, send, signUp, stage, test, writeTo } from "../harness.mjs";

const all = stage();

test("the list is there before the encryption is", async () => {
  const ann = await signUp(all, "Ann Smith");
  const ben = await signUp(all, "Ben Okafor");
  await writeTo(ann.page, ben);
  await send(ann.page, "See you at eight");
  await message(ann.page, "See you").getByRole("img", { name: "Delivered" }).waitFor();
  await ann.page.getByRole("link", { name: "Ben Okafor" }).getByText("See you at eight").waitFor();

  let goOn;
  const isAwaited = new Promise((resolve) => (goOn = resolve));
  await ann.page.route("**/*.wasm", (route) => isAwaited.then(() => route.continue()));
  await ann.page.goto(all.site.url);
  const chat = ann.page.getByRole("link", { name: "Ben Okafor" });
  await chat.click();
  await ann.page.getByRole("region", { name: "Ben Okafor" }).waitFor();
  assert.equal(await ann.page.getByText("See you at eight").count(), 0);
  goOn();
  await message(ann.page, "See you at eight").waitFor();
  await chat.getByText("See you at eight").waitFor();
});

test("older messages leave what is seen as it is", async () => {
  const ann = await signUp(all, "Ann Smith");
  const ben = await signUp(all, "Ben Okafor");
  await writeTo(ann.page, ben);
  await send(ann.page, "Hello");
  await message(ann.page, "Hello").getByRole("img", { name: "Delivered" }).waitFor();
  const thread = ann.page.url().split("/").at(-1);
  await ann.page.goto("about:blank");
  await fillThread(ann.context, all.site.url, { thread, sender: "ben", count: 400 });

  await ann.page.goto(`${all.site.url}#/t/${thread}`);
  await composer(ann.page).waitFor();
  await message(ann.page, "Hello").waitFor();
  const { moved, scrolled, isSame } = await ann.page.evaluate(async () => {
    const scroller = document.querySelector(".timeline .scroller");
    const frame = () => new Promise(requestAnimationFrame);
    const settled = async () => {
      for (let same = 0, last = ""; same < 5; ) {
        await frame();
        const now = `${scroller.scrollHeight} ${scroller.scrollTop} ${scroller.querySelector("li").getBoundingClientRect().top}`;
        same = now === last ? same + 1 : 0;
        last = now;
      }
    };
    // Almost so far that older ones are loaded, then so far.
    scroller.scrollTop = 1600;
    // Something else changes before the page hears of it.
    scroller.querySelector(".message").dispatchEvent(new globalThis.KeyboardEvent("keydown", { key: "r", bubbles: true }));
    await settled();
    const { left, top, width } = scroller.getBoundingClientRect();
    const seen = document.elementFromPoint(left + width / 2, top + 50).closest("li");
    const [before, from, total] = [seen.getBoundingClientRect().top, scroller.scrollTop, scroller.scrollHeight];
    scroller.scrollTop = 1150;
    while (scroller.scrollHeight < total + 1000) await frame();
    await settled();
    return { moved: seen.getBoundingClientRect().top - before, scrolled: from - 1150, isSame: seen.isConnected };
  });
  assert.ok(isSame, "it was drawn anew");
  assert.ok(Math.abs(moved - scrolled) < 2, `it moved by ${moved}, and was scrolled by ${scrolled}`);
});
