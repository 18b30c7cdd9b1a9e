// Badges, the unread view and the timeline agree with what the user has read and with the order of events.

import assert from "node:assert/strict";
import { signIn, stage, test } from "../harness.mjs";
import { lookAtBoth, PHONE } from "../support/look.mjs";
import { create, eventually, member, open, post, row, sent, toList } from "../support/messaging.mjs";
import { absent, button, confirm } from "../support/team.mjs";

const all = stage();
let sequence = 0;

async function group(options, kind = "readable") {
  const [ann, ben] = [await member(all, "Ann Smith", options), await member(all, "Ben Okafor")];
  const thread = await create(ben, kind, "Trip", [ann]);
  const write = async ({ api }, content, more) => {
    const { id, message_id } = await api("POST", `/v1/threads/${thread}/messages`, { client_seq: ++sequence, content, ...more });
    return id ?? message_id;
  };
  return { ann, ben, thread, write, page: ann.page };
}

const entry = (page, name) => page.locator(".side-entry", { hasText: new RegExp(`^${name}`) });
const card = (page, text) => page.locator(".cards > li", { hasText: text });

async function show(page, name) {
  await toList(page);
  await entry(page, name).click();
  return page.getByRole("region", { name, exact: true });
}

const READERS = {
  "in its reply thread": async (page) => {
    await show(page, "Inbox");
    await card(page, "everyone, look").locator(".card-open").click();
    await page.locator(".replies .message", { hasText: "everyone, look" }).waitFor();
  },
  "with its conversation": (page) => open(page, "Trip"),
  "in the unread view": async (page) => {
    await show(page, "Unread");
    await button(card(page, "everyone, look"), "Mark as read").click();
  },
  "with all conversations": async (page) => {
    await button(await show(page, "Unread"), "Mark all as read").click();
    await confirm(page, "Mark all as read");
  },
};

test("@all in a reply thread that the user does not follow", async (steps) => {
  // On a phone, a reply thread covers its conversation, so reading one does not read the other.
  const { ann, ben, thread, write, page } = await group(PHONE);
  await ben.context.close();
  const mentions = async () => (await ann.api("GET", "/v1/unread")).unread_mentions ?? 0;
  for (const isReloaded of [false, true]) {
    for (const [where, read] of Object.entries(READERS)) {
      await steps.test(`is read ${where}${isReloaded ? " after a reload" : ""}`, async () => {
        await toList(page);
        const root = await write(ben, "A topic");
        await ann.api("POST", `/v1/threads/${thread}/read`, { up_to_msg_id: root });
        const reply = await write(ben, "@all everyone, look", { root_id: root, mention_all: true });
        if (isReloaded) await page.reload();
        await row(page, /Trip.*mention/i).waitFor();
        await entry(page, "Inbox").locator(".count").waitFor();
        await read(page);
        await eventually("the server counts no mention", async () => (await mentions()) === 0);
        await toList(page);
        await row(page, /Trip.*mention/i).waitFor({ state: "detached" });
        for (const name of ["Inbox", "Unread"]) await entry(page, name).locator(".count").waitFor({ state: "detached" });
        await ben.api("DELETE", `/v1/messages/${reply}`);
      });
    }
  }
});

test("the unread view lists unread replies, and is caught up only after them", async () => {
  const { ann, ben, write, page } = await group();
  const roots = [await write(ann, "Hotels"), await write(ann, "Trains")];
  for (const text of ["The Ritz", "The Savoy"]) await write(ben, text, { root_id: roots[0] });
  const unread = await show(page, "Unread");
  await card(page, "The Savoy").getByRole("heading", { name: "Thread in Trip" }).waitFor();
  await entry(page, "Unread").getByText("1 unread conversation").waitFor();
  await write(ben, "The night train", { root_id: roots[1] });
  await write(ben, "Who is coming?");
  for (const text of ["The night train", "Who is coming?"]) await card(page, text).waitFor();
  await lookAtBoth(page, "unread-replies");

  for (const text of ["Who is coming?", "The Ritz"]) {
    await button(card(page, text), "Mark as read").click();
    await card(page, text).waitFor({ state: "detached" });
  }
  await absent(unread.getByText("You’re all caught up"));
  await button(unread, "Mark all as read").click();
  await confirm(page, "Mark all as read");
  await unread.getByText("You’re all caught up").waitFor();
  assert.equal((await ann.api("GET", "/v1/unread")).unread_replies, undefined);
});

for (const kind of ["channel", "readable", "encrypted"]) {
  test(`a new device displays membership notes where they happened (${kind})`, async () => {
    const { ann, ben, thread } = await group(undefined, kind);
    const cleo = await member(all, "Cleo Hart");
    await open(ben.page, "Trip");
    const say = async (text) => (await post(ben.page, text), sent(ben.page, text));
    await say("first");
    await ben.api("POST", `/v1/threads/${thread}/participants`, { user_ids: [cleo.id] });
    await ben.page.locator(".note", { hasText: "added Cleo Hart" }).waitFor();
    await say("second");
    await ben.api("DELETE", `/v1/threads/${thread}/participants/${cleo.id}`);
    await ben.page.locator(".note", { hasText: "removed Cleo Hart" }).waitFor();
    await say("third");

    const page = await signIn(all, ann);
    await open(page, "Trip");
    await page.locator(".note", { hasText: "removed Cleo Hart" }).waitFor();
    const pattern = /first|second|third|added Cleo|removed Cleo|Messages from before/g;
    const order = async () => (await page.locator(".timeline").innerText()).match(pattern).map((text) => text.split(" ")[0]);
    const before = kind === "encrypted" ? ["Messages", "Messages", "Messages"] : ["first", "second", "third"];
    await eventually("the history is loaded", async () => (await order()).length >= 4);
    assert.deepEqual(await order(), [before[0], "added", before[1], "removed", before[2]]);
  });
}
