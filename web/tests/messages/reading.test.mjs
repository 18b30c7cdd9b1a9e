// A chat opens where the user was reading, and messages further down stay unread.

import assert from "node:assert/strict";
import { message, shared, stage, test } from "../harness.mjs";
import { create, eventually, member, open, PHONE, row, toList } from "../support/messaging.mjs";

const all = stage();
const people = shared(async () => {
  const [ann, ben] = [await member(all, "Ann Smith", PHONE), await member(all, "Ben Okafor")];
  await ben.page.close();
  return { ann, ben, page: ann.page };
});

let number = 0;
const say = (user, thread, content, more) => user.api("POST", `/v1/threads/${thread}/messages`, { client_seq: ++number, content, ...more });

async function sayMany(user, thread, label, count, more) {
  const items = Array.from({ length: count }, (_, index) => ({
    client_seq: ++number,
    idempotency_key: `many-${number}`,
    content: `${label} ${index}.`,
    ...more,
  }));
  while (items.length > 0) await user.api("POST", `/v1/threads/${thread}/messages/batch`, { items: items.splice(0, 100) });
}

/** Waits in the list until the page has received all messages of a channel. */
async function received(sender, thread, page, title) {
  await toList(page);
  await say(sender, thread, "Done");
  await row(page, title).getByText("1", { exact: true }).waitFor();
}

const unread = async (user, thread) => (await user.api("GET", "/v1/threads")).threads.find(({ id }) => id === thread).unread_count;

/** The distance of a message from the top of its list, or `null` if it is out of view. */
const offsetOf = (page, text) =>
  message(page, text).evaluateAll(([element]) => {
    if (!element?.isConnected) return null;
    const [own, list] = [element, element.closest(".scroller")].map((it) => it.getBoundingClientRect());
    return own.bottom > list.top && own.top < list.bottom ? own.top - list.top : null;
  });
const inView = (page, text) => eventually(`${text} is in view`, async () => (await offsetOf(page, text)) !== null);
const isAt = (page, text, offset) =>
  eventually(`${text} is at ${offset}`, async () => Math.abs(((await offsetOf(page, text)) ?? Infinity) - offset) < 3);

/** Jumps to a message, and scrolls until its first 200 pixels are out of view. */
async function readInto(page, { thread_id, id }) {
  await page.evaluate((hash) => (location.hash = hash), `#/t/${thread_id}@${id}`);
  await inView(page, "Tall");
  await message(page, "Tall").evaluate(async (element) => {
    const list = element.closest(".scroller");
    list.scrollTop += element.getBoundingClientRect().top - list.getBoundingClientRect().top + 200;
    await new Promise((resolve) => list.addEventListener("scroll", resolve));
  });
  await isAt(page, "Tall", -200);
}
const TALL = "Tall\n".repeat(15);

test("a position deep in the history survives new messages, a reload and the deletion of its message", async () => {
  const { ann, ben, page } = await people();
  const thread = await create(ann, "channel", "history", [ben]);
  await sayMany(ann, thread, "Early", 10);
  const tall = await say(ann, thread, TALL);
  await sayMany(ann, thread, "Late", 200);
  await received(ben, thread, page, "history");
  await open(page, "history");
  await eventually("all is read", async () => (await unread(ann, thread)) === 0);
  await readInto(page, tall);
  await toList(page);
  await sayMany(ben, thread, "New", 3);
  await open(page, "history");
  await isAt(page, "Tall", -200);
  await page.reload();
  await isAt(page, "Tall", -200);

  await toList(page);
  await ann.api("DELETE", `/v1/messages/${tall.id}`);
  await say(ben, thread, "Newest");
  await row(page, "history").getByText("4", { exact: true }).waitFor();
  await open(page, "history");
  await inView(page, "Late 0.");
  assert.equal(await unread(ann, thread), 4);

  await page.getByRole("button", { name: "Jump to latest" }).click();
  await eventually("all is read", async () => (await unread(ann, thread)) === 0);
  await open(page, "history");
  await inView(page, "Newest");
});

test("a reply thread has its own position", async () => {
  const { ann, ben, page } = await people();
  const thread = await create(ann, "channel", "replies", [ben]);
  const { id: root_id } = await say(ann, thread, "Root");
  const tall = await say(ann, thread, TALL, { root_id });
  await sayMany(ann, thread, "Reply", 170, { root_id });
  await received(ben, thread, page, "replies");
  await readInto(page, tall);
  await open(page, "replies");
  await page.getByRole("button", { name: "171 replies" }).click();
  await isAt(page, "Tall", -200);
  await page.reload();
  await isAt(page, "Tall", -200);
});

test("a chat that was left at its end continues with the first message that was missed", async () => {
  const { ann, ben, page } = await people();
  const thread = await create(ann, "channel", "backlog", [ben]);
  await say(ben, thread, "Hello");
  await open(page, "backlog");
  const allRead = () => eventually("all is read", async () => (await unread(ann, thread)) === 0);
  await allRead();
  const address = page.url();
  await page.goto("about:blank");
  await sayMany(ben, thread, "Missed", 60);
  await page.goto(address);
  await page.getByText("2 members").waitFor();
  await page.getByRole("button", { name: "Jump to latest" }).waitFor();
  await inView(page, "Missed 0.");
  assert.ok((await unread(ann, thread)) > 30);

  // More than a page arrives while the list of chats is open.
  await page.getByRole("button", { name: "Jump to latest" }).click();
  await allRead();
  await toList(page);
  await sayMany(ben, thread, "Unread", 200);
  await page.reload();
  await row(page, "backlog").getByText("99+").waitFor();
  await open(page, "backlog");
  await inView(page, "Unread 0.");
  assert.ok((await unread(ann, thread)) > 150);
});
