// The page says when it can't start, keeps what is typed, and starts when it is told to try again.

import assert from "node:assert/strict";
import { composer, message, send, signUp, stage, test, writeTo } from "../harness.mjs";

const all = stage();

test("what is typed while the page can't start is sent once it could", async () => {
  const ann = await signUp(all, "Ann Smith");
  const ben = await signUp(all, "Ben Okafor");
  const cleo = await signUp(all, "Cleo Hart");
  for (const other of [cleo, ben]) {
    await writeTo(ann.page, other);
    await ann.page.getByLabel(`Message to ${other.name}`).waitFor();
    await send(ann.page, `hello ${other.name}`);
    await message(ann.page, `hello ${other.name}`).getByRole("img", { name: /Sent|Delivered/ }).waitFor();
  }

  const { page } = ann;
  await ann.context.route("**/*.wasm", (route) => route.abort());
  await page.reload();
  const notice = page.getByRole("alert").filter({ hasText: "Messenger could not start" });
  await notice.waitFor();
  await send(page, "not lost");
  assert.equal(await composer(page).inputValue(), "not lost");
  await page.getByRole("link", { name: /Cleo Hart/ }).click();
  await page.getByLabel("Message to Cleo Hart").waitFor();
  assert.equal(await composer(page).inputValue(), "");
  await page.getByRole("link", { name: /Ben Okafor/ }).click();
  await page.getByLabel("Message to Ben Okafor").waitFor();
  assert.equal(await composer(page).inputValue(), "not lost");

  await ann.context.unroute("**/*.wasm");
  await notice.getByRole("button", { name: "Try again" }).click();
  await notice.waitFor({ state: "detached" });
  await message(page, "hello Ben Okafor").waitFor();
  await composer(page).press("Enter");
  await ben.page.getByRole("link", { name: "Ann Smith" }).click();
  await message(ben.page, "not lost").waitFor();
});
