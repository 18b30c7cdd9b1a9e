// @vitest-environment happy-dom

import {
  ChatProvider,
  Composer,
  Conversation,
  ConversationList,
  MessageList,
  ReplyThread,
  Sidebar,
  useDraft,
  type Components,
} from "messenger-react";
import { CallError, type Chat } from "messenger-sdk/chat";
import { StrictMode, type ReactNode } from "react";
import { flushSync } from "react-dom";
import { createRoot, type Root } from "react-dom/client";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { fakeChat, message, person, thread } from "./fake-chat.js";

const warn = vi.spyOn(console, "error").mockImplementation(() => undefined);
let page: HTMLElement;
let root: Root;
beforeEach(() => void (root = createRoot((page = document.body.appendChild(document.createElement("div"))))));
afterEach(() => {
  root.unmount();
  page.remove();
  expect(warn.mock.calls.splice(0)).toEqual([]);
});

const until = (check: () => void) => vi.waitFor(check, { timeout: 15_000, interval: 5 });
const shows = (text: string) => until(() => expect(page.textContent).toContain(text));
const field = () => page.querySelector("textarea") as HTMLTextAreaElement;
const click = (text: string) => [...page.querySelectorAll("button")].find(({ textContent }) => textContent.includes(text))!.click();
const press = (element: Element | null, key: string) =>
  flushSync(() => element!.dispatchEvent(new KeyboardEvent("keydown", { key, bubbles: true })));
const submit = () => flushSync(() => page.querySelector<HTMLElement>("[type=submit]")!.click());
const refuse = (code: string) => () => Promise.reject(new CallError(code, code));

function type(text: string): void {
  field().value = text;
  flushSync(() => field().dispatchEvent(new Event("input", { bubbles: true })));
}

function render(chat: Chat, children: ReactNode = <Conversation thread="t" />, props = {}): void {
  flushSync(() =>
    root.render(
      <StrictMode>
        <ChatProvider chat={chat} {...props}>
          {children}
        </ChatProvider>
      </StrictMode>,
    ),
  );
}

test("strict mode starts one engine, leaves the focus alone and sends once", async () => {
  const { chat, calls, engines } = fakeChat([message("1", "- **one**\n- two\n\n| a | b |\n|---|---|\n| c | d |")]);
  render(chat);
  await shows("two");
  expect(document.activeElement).toBe(document.body);
  type("hello");
  submit();
  await until(() => expect(calls.send).toMatchObject([{ thread: "t", text: "hello" }]));
  expect([field().value, engines.length]).toEqual(["", 1]);
});

test("a lost message is labelled, and offers only local actions", async () => {
  // The test DOM has no popovers.
  HTMLElement.prototype.showPopover = HTMLElement.prototype.hidePopover = () => undefined;
  const own = { sender: "ann", reactions: [{ emoji: "👍", by: ["ben"] }] };
  const { chat, calls } = fakeChat([message("1", "kept", own), message("2", "gone", { ...own, lost: true })]);
  render(chat);
  await shows("The server lost this message");
  const [kept, lost] = page.querySelectorAll(".message");
  expect([kept, lost].map((row) => row!.getAttribute("aria-label")!.endsWith(". The server lost this message"))).toEqual([false, true]);
  expect([kept, lost].map((row) => row!.querySelector<HTMLButtonElement>(".reactions button")!.disabled)).toEqual([false, true]);
  expect([kept, lost].map((row) => row!.querySelector("[aria-label=Sent]") !== null)).toEqual([true, false]);
  for (const key of ["r", "e"]) press(lost!, key);
  expect(page.querySelector(".composer")!.textContent).not.toContain("gone");
  expect(field().value).toBe("");
  press(lost!, "Enter");
  const entries = () => [...document.querySelectorAll("[role=menuitem]")].map(({ textContent }) => textContent);
  await until(() => expect(entries()).toEqual(["Copy text", "Delete for me"]));
  expect(calls.react).toBeUndefined();
});

test("edits, reactions, names, typing and receipts are updated", async () => {
  const { chat, push } = fakeChat([message("1", "first"), message("2", "mine", { sender: "ann" })]);
  render(chat);
  await shows("first");
  push({ t: "message", message: message("1", "changed", { reactions: [{ emoji: "🎉", by: ["ann"] }] }) });
  await shows("changed");
  await shows("🎉");
  push({ t: "person", person: person("ben", "Benjamin") });
  await until(() => expect(page.querySelector(".sender")?.textContent).toBe("Benjamin"));
  push({ t: "typing", thread: "t", user: "ben", until: Date.now() + 60_000 });
  await shows("Benjamin is typing");
  push({ t: "thread", thread: thread({ marks: { ben: { delivered: "2", read: "2" } } }) });
  await until(() => expect(page.querySelector("[aria-label=Read]")).not.toBeNull());
});

test("a message is read without the members who cannot read it", async () => {
  const others = [
    { ...person("bot"), bot: true },
    { ...person("cy"), deactivated: true },
    { ...person("di"), deleted: true },
  ];
  const people = [person("ann"), person("ben"), person("suspended"), ...others];
  const members = people.map(({ id }) => ({ id, admin: false, joined: 0 }));
  const marks = {
    ben: { delivered: "1", read: "1" },
    removed: { delivered: "1", read: "" },
    suspended: { delivered: "", read: "", passive: true },
  };
  const { chat, push } = fakeChat([message("1", "mine", { sender: "ann" })], { people, threads: [thread({ members, marks })] });
  render(chat);
  await until(() => expect(page.querySelector("[aria-label=Read]")).not.toBeNull());
  push({ t: "person", person: person("cy") });
  await until(() => expect(page.querySelector("[aria-label='Read by 1 of 2']")).not.toBeNull());
});

test("a separate composer edits a message of the list, and keeps its draft", async () => {
  const { chat, calls } = fakeChat([message("1", "mine", { sender: "ann" })]);
  render(
    chat,
    <>
      <MessageList thread="t" />
      <Composer thread="t" />
    </>,
  );
  await shows("mine");
  type("draft");
  press(page.querySelector(".message"), "e");
  expect(field().value).toBe("mine");
  type("better");
  submit();
  await until(() => expect(calls.edit).toMatchObject([{ id: "1", text: "better" }]));
  expect(field().value).toBe("draft");
});

test("a rejected text returns to the field, and the next user sees nothing of it", async () => {
  const ann = fakeChat([message("1", "for Ann")], {}, { send: refuse("store"), draft: refuse("store") });
  render(ann.chat);
  await shows("for Ann");
  type("secret");
  submit();
  await shows("couldn’t save");
  await until(() => expect(field().value).toBe("secret"));
  render(fakeChat([message("1", "for Ben")], { me: person("ben") }).chat);
  await shows("for Ben");
  expect(field().value).toBe("");
  expect(page.textContent).not.toMatch(/for Ann|couldn’t save/);
});

test("a component's parts override the provider's, can wrap the default, and are not styled", async () => {
  const outer: Components = { Header: () => <nav>outer header</nav>, Composer: () => <nav>no composer</nav> };
  const inner: Components = {
    Header: () => <nav>inner header</nav>,
    Message: ({ Default, ...props }) => (
      <article>
        <Default {...props} />
      </article>
    ),
  };
  render(fakeChat([message("1", "wrapped")]).chat, <Conversation thread="t" components={inner} />, { components: outer });
  await shows("wrapped");
  expect([...page.querySelectorAll("nav")].map(({ outerHTML }) => outerHTML)).toEqual([
    "<nav>inner header</nav>",
    "<nav>no composer</nav>",
  ]);
  expect(page.querySelector("article > .message[data-messenger]")).not.toBeNull();
});

test("texts, names and file names stay text", async () => {
  const markup = "<img src=x onerror=alert(1)><script>alert(1)</script>";
  const media = { width: null, height: null, duration: null, voice: false, waveform: null, preview: null, hasThumbnail: false };
  const file = { ...media, id: "f", name: markup, type: "text/html", size: 1, progress: null, error: null };
  const last = message("1", `${markup} [a](javascript:alert(1))`, { files: [file] });
  const people = [{ ...person("ben", markup), picture: `${location.origin}/logout` }];
  const { chat } = fakeChat([last, message("2", "x", { replyTo: "1" })], {
    people,
    threads: [thread({ title: markup, last, pins: ["1"] })],
  });
  render(
    chat,
    <>
      <ConversationList />
      <Conversation thread="t" />
      <ReplyThread thread="t" root="1" />
    </>,
  );
  for (const selector of [".thread .name", ".preview", "h2", ".pins", ".sender", ".text", ".quote", ".file-name", ".replies .text"]) {
    await until(() => expect(page.querySelector(selector)?.textContent, selector).toContain(markup));
  }
  expect(page.querySelector("img, script, a")).toBeNull();
});

test("the profile of an unknown mentioned user is requested only if the server can read the text", async () => {
  const [encrypted, readable] = [false, true].map((readable) => fakeChat([message("1", "@[Cy](cy)")], { threads: [thread({ readable })] }));
  render(encrypted!.chat);
  await shows("Cy");
  render(readable!.chat);
  await until(() => expect(readable!.calls.wantPeople).toContainEqual({ users: ["cy"] }));
  expect(encrypted!.calls.wantPeople).toBeUndefined();
});

test("only the groups that a message mentions are highlighted, in either syntax", async () => {
  const [own, other, absent] = ["a", "b", "c"].map((digit) => digit.repeat(32)) as [string, string, string];
  const groupMentions = [
    { id: own, handle: "design", own: true },
    { id: other, handle: "ops" },
  ];
  const text = `@[board](group.${own}) @Ops. @ops-eu a@ops 確認＠opsさん @[legal](group.${absent})`;
  const { chat, calls } = fakeChat([message("1", text, { groupMentions })], { threads: [thread({ readable: true })] });
  render(chat);
  await shows("@design @ops. @ops-eu a@ops 確認@opsさん @legal");
  expect([...page.querySelectorAll(".mentioned .mention")].map(({ className }) => className)).toEqual(["mention me", "mention", "mention"]);
  expect(JSON.stringify(calls.wantPeople ?? [])).not.toContain("group.");
});

test("a selected name applies to one message, and gives way to a longer name", async () => {
  const people = [person("ann"), person("ben", "Ben"), person("miller", "Ben Miller")];
  const { chat, calls } = fakeChat([], { people });
  render(chat);
  await until(() => expect(field()).not.toBeNull());
  type("お願いします＠be");
  await until(() => expect(page.querySelector("[role=option]")).not.toBeNull());
  press(field(), "Enter");
  expect(field().value).toBe("お願いします@Ben ");
  for (const text of ["お願いします@Benさん @Ben Miller?", "@Ben?"]) {
    type(text);
    submit();
  }
  await until(() => expect(calls.send).toMatchObject([{ text: "お願いします@[Ben](ben)さん @Ben Miller?" }, { text: "@Ben?" }]));
});

test.each([
  ["an admin", true, false, 1],
  ["a member", false, false, 0],
  ["a guest", true, true, 0],
])("%s is notified of a mentioned user who is not in the chat", async (_, admin, guest, buttons) => {
  const me = { ...person("ann"), guest };
  const state = { me, people: [me, person("cy", "Cy")], threads: [thread({ members: [{ id: "ann", admin, joined: 0 }] })] };
  const { chat } = fakeChat([], state, { unmentioned: () => ({ absent: ["cy"], unclear: ["@Alex"] }), addMembers: refuse("banned") });
  render(chat);
  await until(() => expect(field()).not.toBeNull());
  type("@Cy and @Alex?");
  submit();
  await shows("Cy isn’t in this chat");
  await shows("It isn’t clear who @Alex is");
  expect(page.querySelectorAll(".unmentioned .link")).toHaveLength(buttons);
  if (buttons === 0) return;
  click("Add to chat");
  await shows("Cy is banned from this chat");
});

test("guests are labelled, and a direct chat with a deactivated user has no composer", async () => {
  const people = [person("ann"), { ...person("ben"), guest: true }];
  const { chat, push } = fakeChat([], { threads: [thread({ group: false })], people });
  render(chat);
  await shows("Guest");
  expect(field()).not.toBeNull();
  push({ t: "person", person: { ...person("ben"), deactivated: true } });
  await shows("This person’s account is deactivated.");
  expect(field()).toBeNull();
});

test("security warnings appear even if the header and the list are replaced", async () => {
  const { chat, push } = fakeChat([], { threads: [thread({ disputed: true })] });
  render(chat, <Conversation thread="t" components={{ Header: () => null, MessageList: () => null }} />);
  await shows("conflicting information");
  push({ t: "keys", news: [{ kind: "new_keys", user: "ben", device: "d", at: 0 }] });
  await shows("ben’s encryption keys changed");
  push({ t: "unverified", devices: [{ device: "d5b9d1706316aa626", type: null, platform: null, name: null, signedIn: null }] });
  await shows("Unverified device on your account. Device d5b9d1 ");
});

test("a new device is offered a restore, which requests a link until it is closed", async () => {
  const results = { asked: () => ({ state: "code", code: "1234 5678 901 234" }), request: refuse("offline") };
  const { chat, calls } = fakeChat([], { offer: "new" }, results);
  render(chat);
  await shows("Restore messages");
  expect(page.querySelector("dialog")).toBeNull();
  click("Restore messages");
  await shows("1234 5678 901 234");
  click("Other options");
  await shows("I have neither");
  click("Not now");
  await until(() => expect(calls.cancelLink).toHaveLength(calls.askForMessages!.length));
});

test("connection states and the end of the session are explained", async () => {
  const { chat, calls, push } = fakeChat([], { connection: "offline" });
  render(chat);
  await shows("You are offline");
  push({ t: "connection", state: "replaced" });
  await shows("opened somewhere else");
  click("Reconnect");
  await until(() => expect(calls.connect).toEqual([{ on: true }]));
  push({ t: "signed_out", reason: "expired" });
  await until(() => expect(page.textContent).toBe("Your session has ended.Try again"));
  click("Try again");
  await shows("Team");
});

test("a forbidden thread and missing encryption are explained, without a composer", async () => {
  const { chat } = fakeChat([], {}, { syncThread: refuse("not_a_member"), history: refuse("encryption_unavailable") });
  render(
    chat,
    <>
      <Conversation thread="other" />
      <Conversation thread="t" />
    </>,
  );
  await shows("you don’t have access");
  await shows("doesn’t support encryption");
  expect(field()).toBeNull();
});

test("strings override the built-in translation, also in parts that load on demand", async () => {
  const { chat } = fakeChat([], { threads: [thread({ state: "requested", readable: true })] });
  render(chat, undefined, { locale: "de_AT.UTF-8", strings: { accept: "Passt", kinds: { e2e: "Geheim" } } });
  await shows("Passt");
  await shows("Ablehnen");
  expect(page.querySelector(".kind")?.textContent).toMatch(/Server/);
});

test("useDraft shows typed text at once, and only in its thread", async () => {
  function Draft({ id }: { id: string }) {
    const [text, setText] = useDraft(id);
    return <button onClick={() => setText("typed")}>{text}</button>;
  }
  const { chat } = fakeChat([], { threads: [thread({ draft: "stored" })] }, { draft: refuse("store") });
  render(chat, <Draft id="t" />);
  await shows("stored");
  flushSync(() => click("stored"));
  expect(page.textContent).toBe("typed");
  render(chat, <Draft id="other" />);
  expect(page.textContent).toBe("");
});

test("a composer displays the warnings only if no list does", async () => {
  const { chat } = fakeChat([message("1", "listed")], { durability: "memory" });
  render(chat, <Composer thread="t" />);
  await shows("can’t store messages");
  render(
    chat,
    <>
      <MessageList thread="t" />
      <Composer thread="t" />
    </>,
  );
  await shows("listed");
  await until(() => expect(page.querySelectorAll(".warning")).toHaveLength(1));
});

test("an error in a part leaves the application mounted", async () => {
  vi.stubGlobal("reportError", vi.fn());
  const Header = () => {
    throw new Error("broken header");
  };
  render(
    fakeChat().chat,
    <>
      Shop
      <Conversation thread="t" components={{ Header }} />
    </>,
  );
  await shows("ShopSomething went wrong");
  expect(reportError).toHaveBeenCalledWith(new Error("broken header"));
  warn.mockClear();
});

test("the sidebar renders a part of 1,000 conversations, and a collapsed section keeps the unread ones", async () => {
  const channel = { public: true, count: 2, archived: false };
  const threads = Array.from({ length: 1000 }, (_, n) => thread({ id: `c${n}`, title: `room ${n}`, channel, unread: n === 700 ? 1 : 0 }));
  const { chat } = fakeChat([], { threads: [...threads, thread()] });
  render(chat, <Sidebar />);
  const names = () => [...page.querySelectorAll(".name")].map(({ textContent }) => textContent);
  await shows("room 10");
  expect(names().slice(0, 3)).toEqual(["room 0", "room 1", "room 2"]);
  expect(names().length).toBeLessThan(60);
  click("Channels");
  await until(() => expect(names()).toEqual(["room 700", "Team"]));
});

test("compact rows and profile cards are off unless the application turns them on", async () => {
  const channel = { public: true, count: 2, archived: false };
  const state = { threads: [thread({ channel })], people: [person("ann"), { ...person("ben", "Builds"), bot: true }] };
  const { chat } = fakeChat([message("1", "Done")], state);
  render(chat);
  await shows("BuildsBot");
  expect(page.querySelector(".compact, .sender button")).toBeNull();
  render(chat, undefined, { messageLayout: "auto", profileCards: true });
  expect(page.querySelector(".compact .sender button")?.textContent).toBe("Builds");
});

const withLateMember = (id: string) =>
  thread({ members: ["ann", "ben", "cy"].map((user) => ({ id: user, admin: false, joined: user === id ? 2_000 : 0 })) });

test("a receipt counts only the members who had joined when the message was sent", async () => {
  const messages = [message("1", "early", { sender: "ann", at: 1_000 }), message("2", "late", { sender: "ann", at: 3_000 })];
  render(fakeChat(messages, { threads: [{ ...withLateMember("cy"), marks: { ben: { delivered: "2", read: "2" } } }] }).chat);
  await shows("late");
  expect([...page.querySelectorAll("[aria-label^=Read]")].map((icon) => icon.getAttribute("aria-label"))).toEqual([
    "Read",
    "Read by 1 of 2",
  ]);
});

test("messages that a later member lacks are not attributed to their sign-in", async () => {
  render(fakeChat([message("1", "", { content: "absent" })], { threads: [withLateMember("ann")] }).chat);
  await shows("Messages that weren’t shared with this device");
});

test("a member who may add people approves members for the group, but admins only for their own messages", async () => {
  const membership = () => ({ signed: true, unverified: ["cy"], unverifiedAdmins: ["ben"], outdated: [], signers: ["ann"] });
  render(fakeChat([], { threads: [withLateMember("cy")], people: ["ann", "ben", "cy"].map((id) => person(id)) }, { membership }).chat);
  await shows("Added without verification");
  click("Review");
  await shows("Approve only people");
  expect(page.querySelector("dialog [aria-label=cy]")?.textContent).toContain("applies to the whole group");
  expect(page.querySelector("dialog [aria-label=ben]")?.textContent).toContain("applies only to your own messages");
});
