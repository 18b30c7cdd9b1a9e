// What people write survives: no network, a closed tab, a dead node.

import assert from "node:assert/strict";
import { after } from "node:test";
import { composer, message, send, signUp, stage, test, writeTo } from "../harness.mjs";
import { serve } from "../support/serve.mjs";

const all = stage({ nodes: 3, serviceWorker: true });

const texts = (page) => page.locator(".message .content .text").allInnerTexts();

test("without a network the page opens, and what is written arrives once it is back", async () => {
  const site = await serve(all.cluster.ports);
  after(() => site.close());
  const ann = await signUp({ ...all, site }, "Ann Smith");
  const ben = await signUp(all, "Ben Okafor");
  await writeTo(ann.page, ben);
  await send(ann.page, "before");
  await ben.page.getByRole("link", { name: "Ann Smith" }).click();
  await message(ben.page, "before").waitFor();
  await ann.page.evaluate(() => navigator.serviceWorker.ready.then(() => undefined));

  site.cut(true);
  await send(ann.page, "while away");
  const isListed = () => ann.page.getByRole("link", { name: "Ben Okafor" }).getByText("while away").waitFor();
  await message(ann.page, "while away").getByRole("img", { name: "Waiting to be sent" }).waitFor();
  await isListed();
  await ann.page.reload();
  await message(ann.page, "before").waitFor();
  await message(ann.page, "while away").getByRole("img", { name: "Waiting to be sent" }).waitFor();
  await isListed();
  await send(ann.page, "and again");
  await ann.page.getByText("You are offline").waitFor();
  await send(ben.page, "are you there?");
  await message(ben.page, "are you there?").getByRole("img", { name: "Sent", exact: true }).waitFor();

  site.cut(false);
  await message(ann.page, "are you there?").waitFor();
  await message(ben.page, "and again").waitFor();
  await message(ann.page, "and again").getByRole("img", { name: "Read" }).waitFor();
  assert.deepEqual(await texts(ben.page), ["before", "are you there?", "while away", "and again"]);
  assert.deepEqual(await texts(ann.page), ["before", "are you there?", "while away", "and again"]);
});

test("two tabs are one device, and the second goes on when the first is closed", async () => {
  const cleo = await signUp(all, "Cleo Hart");
  const dan = await signUp(all, "Dan Ruiz");
  await writeTo(cleo.page, dan);
  await send(cleo.page, "one");
  const second = await cleo.context.newPage();
  await second.goto(cleo.page.url());
  await message(second, "one").waitFor();
  await send(second, "two");
  await message(cleo.page, "two").getByRole("img", { name: /Delivered|Sent/ }).waitFor();
  await composer(cleo.page).fill("a draft");
  await second.getByRole("link", { name: /Dan Ruiz/ }).getByText("a draft").waitFor();
  await cleo.page.close();
  await send(second, "three");
  await dan.page.getByRole("link", { name: "Cleo Hart" }).click();
  await message(dan.page, "three").waitFor();
  await send(dan.page, "four");
  await message(second, "four").waitFor();
  assert.deepEqual(await texts(dan.page), ["one", "two", "three", "four"]);
});

test("a node dies while two people write, and nothing is lost or doubled", async () => {
  const eve = await signUp(all, "Eve Long");
  const finn = await signUp(all, "Finn Moe");
  await writeTo(eve.page, finn);
  await send(eve.page, "0");
  await finn.page.getByRole("link", { name: "Eve Long" }).click();
  await message(finn.page, "0").waitFor();
  for (let count = 1; count <= 12; count++) {
    if (count === 4) all.cluster.kill(1);
    await send(count % 2 === 0 ? eve.page : finn.page, String(count));
  }
  for (const { page } of [eve, finn]) {
    await page.waitForFunction(() => document.querySelectorAll(".message .content .text").length === 13);
    await page.waitForFunction(() => document.querySelector(".message [aria-label='Waiting to be sent'], .again") === null);
  }
  const said = await texts(eve.page);
  assert.deepEqual(said, await texts(finn.page));
  const of = (parity) => said.map(Number).filter((number) => number % 2 === parity);
  assert.deepEqual(of(0), [0, 2, 4, 6, 8, 10, 12]);
  assert.deepEqual(of(1), [1, 3, 5, 7, 9, 11]);
});
