// Pages that nodes serve themselves, without a load balancer: one whose node is gone goes on through another.

import assert from "node:assert/strict";
import { message, PASSWORD, send, signUpByForm, stage, test, writeTo } from "../harness.mjs";

const all = stage({ nodes: 3, serviceWorker: true });

test("a page whose node is killed goes on through another one, also when it is opened again", async () => {
  const at = all.cluster.ports.map((port) => `http://127.0.0.1:${port}/`);
  all.neighbours.push(...at);
  const on = (node) => ({ ...all, site: { url: at[node - 1] } });
  const one = await signUpByForm(on(1), "Ann Smith");
  const other = await signUpByForm(on(2), "Ben Okafor");
  await writeTo(one.page, other);
  await send(one.page, "through its own node");
  await other.page.getByRole("link", { name: one.name }).click();
  await message(other.page, "through its own node").waitFor();
  const talks = async (page, text) => {
    await send(page, text);
    await message(other.page, text).waitFor();
    await send(other.page, `heard: ${text}`);
    await message(page, `heard: ${text}`).waitFor();
  };
  // From now on the browser can open the page without a server.
  await one.page.evaluate(() => navigator.serviceWorker.ready.then(() => true));

  all.cluster.kill(1);
  await assert.rejects(fetch(at[0]));
  await talks(one.page, "through another node");
  await one.page.reload();
  await talks(one.page, "opened again");
  const tab = await one.context.newPage();
  await tab.goto(one.page.url());
  await talks(tab, "from another tab");

  // A new device of the same browser.
  await tab.close();
  await one.page.getByRole("button", { name: "Settings" }).click();
  await one.page.getByRole("button", { name: "Sign out" }).click();
  await one.page.getByRole("dialog", { name: "Sign out of this device?" }).getByRole("button", { name: "Sign out" }).click();
  await one.page.getByLabel("Username or email address").fill(one.username);
  await one.page.getByLabel("Password", { exact: true }).fill(PASSWORD);
  await one.page.getByRole("button", { name: "Sign in" }).click();
  await one.page.getByRole("link", { name: other.name }).click();
  await talks(one.page, "signed in again");
});
