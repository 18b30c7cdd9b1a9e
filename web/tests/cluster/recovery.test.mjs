// Open browsers continue their encrypted chats after each kind of recovery.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdtemp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { promisify } from "node:util";
import { escrowed, message, PASSWORD, send, signUp, stage, test, WAIT_MS, writeTo } from "../harness.mjs";

const all = stage({ nodes: 3 });

const messenger = async (...words) => (await promisify(execFile)(process.env.MESSENGER_BIN, words)).stdout;

async function startChat() {
  const [ann, ben] = [await signUp(all, "Ann Smith"), await signUp(all, "Ben Okafor")];
  const directions = [
    [ann, ben],
    [ben, ann],
  ];
  await writeTo(ann.page, ben);
  const sent = ["hello"];
  await send(ann.page, "hello");
  await ben.page.getByRole("link", { name: ann.name }).click();
  await message(ben.page, "hello").waitFor();
  for (const { page } of [ann, ben]) await escrowed(page);
  return {
    /** Sends a message in each direction, and checks that both browsers show the whole conversation once. */
    async exchange(text) {
      for (const [from, to] of directions) {
        sent.push(`${text}, from ${from.name}`);
        await send(from.page, sent.at(-1));
        await message(to.page, sent.at(-1)).waitFor();
      }
      for (const { page } of [ann, ben]) assert.deepEqual(await page.locator(".message .content .text").allInnerTexts(), sent);
    },
    /** A restore ends all sessions, so that none returns after it was revoked. */
    async signInAgain() {
      for (const [{ page, username }, other] of directions) {
        await page.getByText("This browser has a locked copy of your messages.").waitFor();
        await page.getByLabel("Username or email address").fill(username);
        await page.getByLabel("Password", { exact: true }).fill(PASSWORD);
        await page.getByRole("button", { name: "Sign in", exact: true }).click();
        await page.getByRole("link", { name: other.name }).click();
      }
    },
  };
}

async function waitUntilRestorable(place) {
  const now = Date.now();
  for (;;) {
    const { windows } = JSON.parse(await messenger("backup", "list", place, "--output", "json"));
    if (windows.some(({ to }) => Date.parse(to) >= now)) return;
    assert.ok(Date.now() < now + WAIT_MS, "the log was not shipped");
    await setTimeout(200);
  }
}

test("a chat continues after all nodes change their addresses", async () => {
  const chat = await startChat();
  await all.cluster.move();
  await chat.exchange("after the move");
});

test("a chat continues after a recovery from one of three nodes", async () => {
  const chat = await startChat();
  await chat.exchange("before the loss");
  for (const node of [1, 2, 3]) all.cluster.kill(node);
  await all.cluster.stop();
  const place = await mkdtemp(join(tmpdir(), "recovered-"));
  await messenger("recover", join(all.cluster.data, "node-3", "data"), "--to", place, "--yes");
  await all.cluster.restore(place);
  await chat.signInAgain();
  await chat.exchange("after the recovery");
});

test("a chat continues after a restore to an earlier time, and the browsers keep the later messages", async () => {
  const place = await mkdtemp(join(tmpdir(), "backups-"));
  const section = `\n[backup]\nplace = "${place}"\ncontinuous = true\ncontinuous_seconds = 1\noperator = "../keys/operator"\n`;
  await all.cluster.configure((text) => text + section);
  const chat = await startChat();
  await waitUntilRestorable(place);
  await chat.exchange("before the restore point");
  const time = new Date().toISOString();
  await chat.exchange("after the restore point");
  await waitUntilRestorable(place);
  await all.cluster.restore(place, "--at", time);
  await chat.signInAgain();
  await chat.exchange("in the restored cluster");
});
