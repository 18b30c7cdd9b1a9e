// A working day in a team's channel, on three nodes of which one is killed.

import assert from "node:assert/strict";
import { composer, message, programOf, idOf, shared, signUp, stage, test } from "../harness.mjs";
import { HOSTILE, lookAtBoth } from "../support/look.mjs";
import { choose, create, eventually, look, open, row, toList } from "../support/messaging.mjs";
import { button, closeDialogs, confirm, dialog } from "../support/team.mjs";

const all = stage({ nodes: 3 });

/** Long enough to kill a node before the reminder is due. */
const REMINDER_MS = 6000;

const team = shared(async () => {
  const people = [];
  for (const name of ["Ann Smith", "Ben Okafor"]) {
    const person = await signUp(all, name);
    people.push({ ...person, id: await idOf(person.page), api: await programOf(all, person) });
  }
  const [ann, ben] = people;
  await ben.context.close();
  let sequence = 0;
  const write = (person, thread, content, more) =>
    person.api("POST", `/v1/threads/${thread}/messages`, { client_seq: ++sequence, content, ...more });
  return { ann, ben, write };
});

const entry = (page, name) => page.locator(".side-entry", { hasText: new RegExp(`^${name}`) });
const card = (page, text) => page.locator(".cards > li", { hasText: text });

async function show(page, name) {
  await entry(page, name).click();
  return page.getByRole("region", { name, exact: true });
}

test("unread messages, replies and reactions are listed, and a message is scheduled", async () => {
  const { ann, ben, write } = await team();
  const { page } = ann;
  const [design, support] = [await create(ben, "channel", "design", [ann]), await create(ben, "readable", "Support", [ann])];
  const own = await write(ann, design, "The new icons are ready");
  await ben.api("POST", `/v1/messages/${own.id}/reactions`, { emoji: "🎉" });
  await write(ben, design, `Review at three ${HOSTILE}`);
  await write(ben, support, "A customer cannot sign in");

  await entry(page, "Unread").getByText("2 unread conversations").waitFor();
  const unread = await show(page, "Unread");
  await card(page, "Review at three").waitFor();
  await lookAtBoth(page, "unread");
  await button(card(page, "A customer"), "Mark as read").click();
  await card(page, "A customer").waitFor({ state: "detached" });
  await button(unread, "Mark all as read").click();
  await confirm(page, "Mark all as read");
  await unread.getByText("You’re all caught up").waitFor();

  await write(ben, design, "They look **sharp**", { root_id: own.id });
  await entry(page, "Inbox").getByText("2 unread items").waitFor();
  const inbox = await show(page, "Inbox");
  await card(page, "Reacted to your message").waitFor();
  await entry(page, "Inbox").getByText("1 unread item").waitFor();
  await lookAtBoth(page, "inbox");
  await button(inbox, "Threads").click();
  await card(page, "Reacted to your message").waitFor({ state: "detached" });
  await inbox.getByRole("button", { name: "Replied in a thread in #design" }).click();
  await page.locator(".replies").getByText("sharp").waitFor();
  await entry(page, "Inbox").locator(".count").waitFor({ state: "detached" });

  await open(page, "Support");
  for (const text of ["Is it fixed?", "Never mind"]) {
    await composer(page).fill(text);
    await button(page, "Schedule message").click();
    await button(dialog(page, "Schedule message"), "Set").click();
    await eventually("the composer is emptied", async () => (await composer(page).inputValue()) === "");
  }
  await button(await show(page, "Later"), "Scheduled").click();
  await button(card(page, "Is it fixed?"), "Edit").click();
  await dialog(page, "Edit scheduled message").getByRole("textbox", { name: "Message" }).fill(`Is it fixed, @${ben.username}?`);
  await button(page, "Save").click();
  await card(page, "Is it fixed, @Ben Okafor").waitFor();
  await lookAtBoth(page, "scheduled");
  await button(card(page, "Never mind"), "Cancel message").click();
  await confirm(page, "Delete");
  await button(card(page, "Is it fixed"), "Send now").click();
  await page.getByText("No scheduled messages").waitFor();
  const { items } = await ben.api("GET", "/v1/inbox?kind=mention");
  assert.deepEqual(
    items.map(({ thread_id }) => thread_id),
    [support],
  );
});

test("a user quiets a channel, is mentioned, follows a link, votes, saves, and is reminded after a node is killed", async () => {
  const { ann, ben, write } = await team();
  const { page } = ann;
  const channel = await create(ben, "channel", "releases", []);
  const old = await write(ben, channel, "The checklist: tag, build, announce");
  // The client loads 150 messages at a time.
  for (const first of [1000, 1080]) {
    const numbers = Array.from({ length: 80 }, (_, index) => first + index);
    const items = numbers.map((number) => ({ idempotency_key: `build-${number}`, client_seq: number, content: `Build ${number} passed` }));
    await ben.api("POST", `/v1/threads/${channel}/messages/batch`, { items });
  }
  await ann.api("POST", `/v1/channels/${channel}/join`);

  await toList(page);
  await row(page, "releases").click({ button: "right" });
  await page.getByRole("menuitem", { name: "Notifications" }).click();
  await page.getByRole("radio", { name: /^Mentions/ }).check();
  await row(page, "releases").getByRole("img", { name: "Muted" }).waitFor();
  await lookAtBoth(page, "level");
  await closeDialogs(page);
  await write(ben, channel, "Release on Friday?", { poll: { options: ["Friday", "Monday"] } });
  await row(page, "releases").getByText("1 unread").waitFor();
  assert.equal(await page.title(), "Messenger");

  await write(ben, channel, `@[Ann](${ann.id}) please check ${all.site.url}#/t/${channel}@${old.id}`, { mentions: [ann.id] });
  await entry(page, "Inbox").getByText("1 unread item").waitFor();
  assert.equal(await page.title(), "(1) Messenger");
  const inbox = await show(page, "Inbox");
  await inbox.getByRole("button", { name: "Mentioned you in #releases" }).click();
  await page.locator(".message.lit", { hasText: "please check" }).waitFor();

  await page.locator(".poll").getByRole("radio", { name: "Friday" }).check();
  await page.locator(".poll .total", { hasText: "1 vote" }).waitFor();

  assert.equal(await message(page, "The checklist").count(), 0);
  await message(page, "please check").locator("a.reference").click();
  await page.locator(".message.lit", { hasText: "The checklist" }).waitFor();
  await choose(page, "The checklist", "Save for later");
  await page.getByText("Saved for later").waitFor();

  // The shortest preset is 20 minutes, so the request's time is moved forward.
  let dueAt;
  await page.route("**/v1/users/me/reminders", (route) => {
    const body = route.request().postDataJSON();
    assert.ok(Math.abs(Date.parse(body.at) - Date.now() - 20 * 60_000) < 60_000);
    dueAt = Date.now() + REMINDER_MS;
    return route.continue({ postData: { ...body, at: new Date(dueAt).toISOString() } });
  });
  await choose(page, "The checklist", "Remind me");
  await lookAtBoth(page, "remind");
  const created = page.waitForResponse((response) => response.url().endsWith("/reminders"));
  await page.getByRole("button", { name: "In 20 minutes" }).click();
  assert.equal((await created).status(), 201);
  // The site sends every request to the first node for as long as that responds.
  all.cluster.kill(1);
  assert.ok(Date.now() < dueAt, "the node is killed before the reminder is due");

  const reminder = page.getByRole("region", { name: "Reminder", exact: true });
  await reminder.getByText("The checklist").waitFor();
  await entry(page, "Later").getByText("1 item needs attention").waitFor();
  await look(page, "due");
  const later = await show(page, "Later");
  await card(page, "Due since").waitFor();
  await lookAtBoth(page, "reminder");
  await button(later, "Snooze").click();
  await page.getByRole("button", { name: "Tomorrow" }).click();
  await entry(page, "Later").locator(".count").waitFor({ state: "detached" });
  await button(card(page, "The checklist"), "Done").click();
  await later.getByText("No reminders").waitFor();
  await button(later, "Saved").click();
  await button(card(page, "The checklist"), "Remove from saved").click();
  await later.getByText("No saved messages").waitFor();
});
