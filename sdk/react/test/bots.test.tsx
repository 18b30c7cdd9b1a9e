// @vitest-environment happy-dom

import { ChatProvider, Conversation, ConversationList } from "messenger-react";
import type { Card } from "messenger-sdk";
import { CallError, type CallName, type Message, type OpenForm } from "messenger-sdk/chat";
import { StrictMode } from "react";
import { flushSync } from "react-dom";
import { createRoot } from "react-dom/client";
import { expect, onTestFinished, test, vi } from "vitest";
import { fakeChat, message, thread } from "./fake-chat.js";

const until = (check: () => void) => vi.waitFor(check, { timeout: 15_000, interval: 5 });

/** The list and the conversation are separate surfaces. */
function render(messages: Message[], results: Partial<Record<CallName, () => unknown>> = {}) {
  const warn = vi.spyOn(console, "error").mockImplementation(() => undefined);
  vi.spyOn(document, "hasFocus").mockReturnValue(true);
  // A list without a size does not draw the rows that are added later.
  for (const size of ["clientWidth", "clientHeight"] as const) vi.spyOn(HTMLElement.prototype, size, "get").mockReturnValue(5000);
  const fake = fakeChat(messages, { threads: [thread({ readable: true })] }, results);
  const page = document.body.appendChild(document.createElement("div"));
  const root = createRoot(page);
  root.render(
    <StrictMode>
      <ChatProvider chat={fake.chat}>
        <ConversationList />
        <Conversation thread="t" />
      </ChatProvider>
    </StrictMode>,
  );
  onTestFinished(() => {
    root.unmount();
    page.remove();
    expect(warn.mock.calls.splice(0)).toEqual([]);
  });
  const button = (text: string) => [...page.querySelectorAll("button")].findLast(({ textContent }) => textContent === text);
  return {
    ...fake,
    page,
    button,
    click: (text: string) => flushSync(() => button(text)!.click()),
    shows: (text: string) => until(() => expect(page.textContent).toContain(text)),
    announced: () => page.querySelector("[role=log]")?.textContent,
  };
}

const CARD: Card = {
  blocks: [
    { type: "section", text: "**Release** <b>", fields: [{ title: "Service", text: "web" }] },
    { type: "picture", picture: { alt: "Graph", url: "https://example.org/graph.png" } },
    { type: "later" } as never,
    {
      type: "actions",
      id: "b",
      elements: [
        { type: "button", id: "go", label: "Deploy", confirm: { text: "To production?", confirm_label: "Yes" } },
        { type: "button", id: "logs", label: "Logs", url: "https://logs.example.org/1" },
        { type: "button", id: "bad", label: "Script", url: "javascript:void 0" },
        { type: "menu", id: "where", style: "radio", options: ["eu", "us"].map((value) => ({ label: value, value })), initial: ["eu"] },
      ],
    },
  ],
};

test("a card replaces the text, and loads nothing from another site", async () => {
  const { page, shows } = render([message("1", "fallback", { card: CARD })]);
  await shows("Release <b>");
  expect(page.querySelector(".content")?.textContent).not.toMatch(/fallback|Script/);
  expect(page.querySelector(".content img")).toBeNull();
  expect([...page.querySelectorAll(".content a")].map(({ textContent }) => textContent)).toEqual([
    "Graph (example.org)",
    "Logs logs.example.org",
  ]);
});

test("the card of a streamed reply follows its text", async () => {
  const { page, shows } = render([message("1", "The answer", { card: CARD, stream: "finished" })]);
  await shows("Release <b>");
  expect(page.querySelector(".content")?.textContent).toMatch(/^The answerRelease/);
});

test("a click is confirmed, blocks other clicks while it waits, and displays its error", async () => {
  let reject: (error: Error) => void = () => undefined;
  const { page, shows, click, button, calls } = render([message("1", "fallback", { card: CARD })], {
    click: () => new Promise((_, given) => (reject = given)),
  });
  await shows("Deploy");
  click("Deploy");
  await shows("To production?");
  expect(calls.click).toBeUndefined();
  click("Yes");
  await until(() => expect(calls.click).toMatchObject([{ on: { thread: "t", id: "1" }, block: "b", element: "go" }]));
  expect(button("Deploy")?.getAttribute("aria-busy")).toBe("true");
  click("Deploy");
  expect(page.querySelector("dialog")).toBeNull();
  reject(new CallError("bot_unavailable", ""));
  await shows("The app didn’t respond.");

  const checked = () => [...page.querySelectorAll<HTMLInputElement>("[type=radio]")].map(({ checked }) => checked);
  flushSync(() => page.querySelectorAll<HTMLElement>("[type=radio]")[1]!.click());
  await until(() => expect(calls.click?.[1]).toMatchObject({ element: "where", values: ["us"] }));
  expect(checked()).toEqual([false, true]);
  reject(new CallError("not_found", ""));
  await shows("This action is no longer available.");
  await until(() => expect(checked()).toEqual([true, false]));
});

test("a stream is announced at its start and its end, and keeps the focus in its message", async () => {
  const { page, push, shows, click, button, announced, calls } = render([message("1", "Question")]);
  const reply = (text: string, stream: Message["stream"]) => push({ t: "message", message: message("2", text, { stream }) });
  await shows("Question");
  reply("", "open");
  await until(() => expect(announced()).toBe("ben is typing…"));
  await shows("Writing…");
  const row = button("Stop")!.closest(".message")!;
  const label = row.getAttribute("aria-label");
  reply(`${"word ".repeat(1000)}last`, "open");
  await shows("word last");
  expect([announced(), row.getAttribute("aria-label")]).toEqual(["ben is typing…", label]);

  button("Stop")!.focus();
  click("Stop");
  await until(() => expect(calls.stopStream).toEqual([{ thread: "t", id: "2" }]));
  push({ t: "message", message: message("3", "Another message") });
  await until(() => expect(announced()).toBe("ben: Another message"));
  reply("So far", "stopped");
  await until(() => expect(announced()).toBe("ben: So far (This reply was stopped)"));
  expect([button("Stop"), document.activeElement, page.querySelector(".stream-state")?.textContent]).toEqual([
    undefined,
    row,
    "This reply was stopped",
  ]);
});

test("a timeline fetches its open streams when it is opened and after a reconnect", async () => {
  const { push, calls } = render([message("1", "a", { stream: "finished" }), message("2", "b", { stream: "open" })]);
  await until(() => expect(calls.syncStream?.[0]).toEqual({ thread: "t", id: "2" }));
  calls.syncStream = [];
  push({ t: "connection", state: "online" });
  await until(() => expect(calls.syncStream?.[0]).toEqual({ thread: "t", id: "2" }));
});

test("a private message is displayed only in its own list", async () => {
  const { page, push, shows, click, announced, calls } = render([message("1", "Question")]);
  await shows("Question");
  const own = { id: "p", thread: "t", sender: "ben", at: Date.now(), text: "For you" };
  push({ t: "private_messages", messages: [own, { ...own, id: "q", rootId: "1" }, { ...own, id: "r", thread: "other" }] });
  await until(() => expect(announced()).toBe("Only you can see this. ben: For you"));
  await shows("Dismiss");
  expect(page.querySelectorAll(".private")).toHaveLength(1);
  click("Dismiss");
  await until(() => expect(calls.dismissPrivate).toEqual([{ id: "p" }]));
});

test("a form opens once, checks its fields, keeps its values through errors and updates, and reports its closing", async () => {
  const { page, push, shows, click, calls } = render([message("1", "Question")], { submitForm: () => ({ name: "This name is taken." }) });
  const blocks: Card["blocks"] = [
    { type: "input", id: "name", label: "Name", element: { type: "text", id: "n" } },
    { type: "input", id: "count", label: "Count", optional: true, element: { type: "number", id: "c", initial: "3" } },
  ];
  const form: OpenForm = { key: "k", id: "f", thread: "t", bot: "ben", state: "s", notifyOnCancel: true, form: { title: "New", blocks } };
  const field = () => page.querySelector<HTMLInputElement>("[data-block=name] input")!;
  const submit = () =>
    flushSync(() => page.querySelector("dialog form")!.dispatchEvent(new Event("submit", { bubbles: true, cancelable: true })));
  await shows("Question");
  push({ t: "forms", forms: [form] });
  await shows("ben opened this form");
  expect(page.querySelector("dialog form")?.textContent).toContain("@ben");
  expect([page.querySelectorAll("dialog").length, calls.closeForm]).toEqual([1, undefined]);
  submit();
  await shows("This field is required.");
  expect(calls.submitForm).toBeUndefined();

  field().value = "web";
  flushSync(() => field().dispatchEvent(new Event("input", { bubbles: true })));
  submit();
  await shows("This name is taken.");
  expect(calls.submitForm).toEqual([{ form, inputs: { name: ["web"], count: ["3"] } }]);
  await until(() => expect(document.activeElement).toBe(field()));

  const updated = { ...form, state: "t", form: { title: "Updated", blocks: [{ type: "divider" } as const, ...blocks] } };
  push({ t: "forms", forms: [updated] });
  await shows("Updated");
  expect(field().value).toBe("web");
  click("Cancel");
  await until(() => expect(calls.closeForm).toEqual([{ form: updated }]));
  expect(page.querySelector("dialog")).toBeNull();
});

test("a system message and the post of a webhook are not displayed as their sender's", async () => {
  const webhook = { id: "hook-1", name: "Alerts" };
  const { page, shows } = render([
    message("1", "Hello", { sender: "ann", content: "plain" }),
    message("2", "Order paid", { sender: "ann", content: "plain", system: true }),
    message("3", "Disk full", { sender: "ann", content: "plain", webhook }),
  ]);
  await shows("Disk full");
  const rows = [...page.querySelectorAll(".message")];
  expect(rows.map((row) => row.getAttribute("aria-label")?.split(",")[0])).toEqual(["You", "System", "Alerts (Webhook)"]);
  expect(rows.map((row) => row.querySelector(".sender")?.textContent)).toEqual([undefined, "System", "AlertsWebhook"]);
  expect(rows.map(({ classList }) => ["own", "system"].filter((name) => classList.contains(name)))).toEqual([["own"], ["system"], []]);
});
