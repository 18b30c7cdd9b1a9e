// Messages that disappear.

import assert from "node:assert/strict";
import { message, send, signUp, stage, test, writeTo } from "../harness.mjs";
import { sendOverRest } from "../support/sends.mjs";

const all = stage();

test("a message carries its lifetime, and is gone for both when it is over", async () => {
  const ann = await signUp(all, "Ann Smith");
  const ben = await signUp(all, "Ben Okafor");
  await writeTo(ann.page, ben);
  await send(ann.page, "this stays");
  await message(ann.page, "this stays").getByRole("img", { name: /^(Sent|Delivered)$/ }).waitFor();
  await ann.page.getByRole("button", { name: "Details", exact: true }).click();
  await ann.page.getByRole("button", { name: "Disappearing messages" }).click();
  await ann.page.getByRole("radio", { name: "1 hour" }).click();
  // A choice closes its dialogue once it is stored. While one is open, nothing can be written.
  await ann.page.getByRole("dialog", { name: "Disappearing messages" }).waitFor({ state: "hidden" });
  await ann.page.keyboard.press("Escape");
  await ann.page.getByRole("dialog").waitFor({ state: "hidden" });
  await sendOverRest(ann.page);
  const sent = ann.page.waitForRequest((request) => request.method() === "POST" && /threads\/[^/]+\/messages/.test(request.url()));
  await send(ann.page, "this goes");
  assert.equal(JSON.parse((await sent).postData()).ttl_seconds, 3600);
  await ben.page.getByRole("link", { name: "Ann Smith" }).click();
  await message(ben.page, "this goes").getByRole("img", { name: /^disappears / }).waitFor();
  assert.equal(await message(ben.page, "this stays").getByRole("img", { name: /^disappears / }).count(), 0);

  // Two hours later, with no word from the cluster.
  await ben.context.clock.setFixedTime(Date.now() + 7_200_000);
  await ben.page.reload();
  await message(ben.page, "This message has disappeared").waitFor();
  await message(ben.page, "this stays").waitFor();
  assert.equal(await message(ben.page, "this goes").count(), 0);
});
