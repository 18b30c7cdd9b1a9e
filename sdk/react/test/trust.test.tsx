// @vitest-environment happy-dom
// Banners, held messages and continued groups.

import { ChatProvider, Conversation, type Components } from "messenger-react";
import type { Chat, KeyNews, Message } from "messenger-sdk/chat";
import { createRoot } from "react-dom/client";
import { expect, onTestFinished, test, vi } from "vitest";
import { fakeChat, message, thread } from "./fake-chat.js";

const page = document.body;
const until = (check: () => void) => vi.waitFor(check, { timeout: 15_000, interval: 5 });
const texts = (selector: string) => [...page.querySelectorAll(selector)].map(({ textContent }) => textContent);
const shows = (text: string) => until(() => expect(page.textContent).toContain(text));
const showsOnly = (text: string) => until(() => expect(texts(".warning, .backup-notice")).toEqual([expect.stringContaining(text)]));
const click = (name: string) =>
  [...page.querySelectorAll("button")].findLast((button) => (button.getAttribute("aria-label") ?? button.textContent) === name)!.click();

function render(chat: Chat, components: Components = {}): void {
  const root = createRoot(page.appendChild(document.createElement("div")));
  onTestFinished(() => root.unmount());
  root.render(
    <ChatProvider chat={chat}>
      <Conversation thread="t" components={components} />
    </ChatProvider>,
  );
}

const SIGNED = { signed: true, unverified: [] as string[], unverifiedAdmins: [], outdated: [], signers: [], isLinked: true };
const DEVICE = { device: "tablet", type: null, platform: null, name: null, signedIn: null };
const CHANGED: KeyNews = { id: "1", kind: "new_keys", user: "ben", device: "phone", at: 0 };
const members = (...ids: string[]) => ids.map((id) => ({ id, admin: id === "ann", joined: 0 }));

test("a chat shows only its most urgent banner, and the next one when that is resolved", async () => {
  let membership = { ...SIGNED, unverified: ["cy"], isStuck: true };
  const group = (...ids: string[]) => thread({ members: members("ann", "ben", ...ids) });
  const state = { threads: [group("cy")], unverified: [DEVICE], keyNews: [CHANGED], offer: "new", durability: "memory" } as const;
  const { chat, push } = fakeChat([], state as never, { membership: () => membership });
  render(chat);
  await showsOnly("Unverified device on your account");
  push({ t: "unverified", devices: [] });
  await showsOnly("ben’s encryption keys changed");
  push({ t: "keys", news: [] });
  await showsOnly("Added without verification");
  membership = { ...membership, unverified: [] };
  push({ t: "thread", thread: group() });
  await showsOnly("Restore messages");
  push({ t: "offer", offer: "suggested" });
  await showsOnly("Continue group");
  membership = { ...membership, isStuck: false };
  push({ t: "thread", thread: group("dan") });
  await showsOnly("can’t store messages");
  push({ t: "durability", durability: "durable" });
  await showsOnly("Protect your history");
  push({ t: "keys", news: [CHANGED] });
  await showsOnly("ben’s encryption keys changed");
});

test("a banner that the application removes does not hide the next one", async () => {
  render(fakeChat([], { unverified: [DEVICE], keyNews: [CHANGED], offer: "suggested" }).chat, { DeviceWarning: () => null });
  await showsOnly("ben’s encryption keys changed");
});

test("dismissing accepts only the displayed warning, and opening the safety number accepts none", async () => {
  const { chat, calls } = fakeChat([], { keyNews: [{ ...CHANGED, id: "2", kind: "new_device", device: "tablet" }, CHANGED] });
  render(chat);
  await showsOnly("ben’s encryption keys changed");
  click("Close");
  click("Verify encryption");
  await until(() => expect(calls.safety).toBeDefined());
  expect(calls.dismissKeys).toEqual([{ user: "ben", ids: ["1"] }]);
});

test("a held message names the contact, and can be released while another banner is displayed", async () => {
  const held = message("~1", "secret", { sender: "ann", outgoing: "waiting", error: "keys_changed" });
  const { chat, calls } = fakeChat([held], { unverified: [DEVICE], keyNews: [{ ...CHANGED, holdsMessages: true }] });
  render(chat);
  await shows("because ben’s keys changed");
  click("Send anyway");
  await shows("impersonating");
  click("Accept new keys");
  await until(() => expect(calls.dismissKeys).toEqual([{ user: "ben", ids: ["1"] }]));
});

test("an unverified newcomer has a banner only while messages are withheld", async () => {
  const withheld = message("1", "", { content: "absent" });
  const membership = () => ({ ...SIGNED, unverified: ["ann"] });
  const { chat, push } = fakeChat([withheld], { threads: [thread({ last: withheld })] }, { membership });
  render(chat);
  await showsOnly("Your membership isn’t verified");
  push({ t: "message", message: message("2", "welcome") });
  await until(() => expect(texts(".warning")).toEqual([]));
});

test("an old group leads to its continuation, which shows the messages of both", async () => {
  const all: Message[] = [message("1", "before"), message("2", "after", { thread: "next" }), message("3", "late")];
  const threads = [thread({ continuedIn: "next" }), thread({ id: "next", continues: "t" })];
  const history = () => ({ messages: all.filter((it) => it.thread === (calls.history?.at(-1) as Message).thread), more: false });
  const { chat, calls }: ReturnType<typeof fakeChat> = fakeChat([], { threads }, { history });
  render(chat);
  await shows("Go to the new group");
  expect(page.querySelector("textarea")).toBeNull();
  expect(chat.conversations.value.map(({ id }) => id)).toEqual(["next"]);
  click("Go to the new group");
  await until(() => expect(texts(".message .content").join()).toMatch(/before.*after.*late/));
  expect(page.querySelector("textarea")).not.toBeNull();
});
