// Streams, cards, private messages and forms through the engine, with a scripted server.

import { afterEach, expect, test, vi } from "vitest";
import { engineOf } from "../../../test/support/engine.js";
import type { Call, LiveFrame } from "../../index.js";
import { byteLength } from "../../messages/chunks.js";
import type { Change, OpenForm } from "../model.js";
import { handlersOf } from "../tabs/handlers.js";
import { threadOf } from "../threads/threads.js";

const AT = "2026-01-01T00:00:00Z";
const ID = "1".padStart(26, "0");
const OTHER = "2".padStart(26, "0");
const AT_MESSAGE = { thread: "town", id: ID };
const CARD = { blocks: [{ type: "header", text: "Deploy" }] };

const streamed = (content: string, state = "open") => ({ content, stream: { state, offset: byteLength(content) } });
const msg = (more: object) => ({
  ...{ t: "msg", id: ID, thread_id: "town", seq: 1, sender_id: "bot", sender_device_id: "key", client_seq: 1, created_at: AT },
  ...{ ciphertext: null, edited_at: null, expires_at: null, reply_to_msg_id: null, deleted: false, attachments: [], reactions: [] },
  ...more,
});
const edit = (more: object) => ({ t: "edit", id: ID, thread_id: "town", ciphertext: null, edited_at: AT, ...more });
const chunk = (offset: number, text: string, thread_id = "town") => ({ t: "chunk", thread_id, id: ID, offset, text });
const privately = (op: string, id: string, more = {}) => ({
  ...{ t: "private_message", op, id, thread_id: "town", sender_id: "bot", root_id: null, content: id, at: AT },
  ...more,
});
const wireForm = (id: string, more = {}) => ({
  ...{ id, thread_id: "town", bot_id: "bot", form: { title: id, blocks: [] }, state: `state of ${id}`, notify_on_cancel: false },
  ...more,
});

/** The device knows the readable thread `town` and the encrypted thread `secret`. */
async function start() {
  const fetchStream = vi.fn<() => Promise<unknown>>(() => Promise.reject(new Error("offline")));
  const fetchMessage = vi.fn<() => Promise<unknown>>();
  const get = (path: string) =>
    path.endsWith("/stream") ? fetchStream() : path.startsWith("/v1/messages") ? fetchMessage() : Promise.resolve({ users: [] });
  const answer = vi.fn<(call: Call) => Promise<object>>();
  const respond = (body: object, status = 200) => answer.mockResolvedValueOnce({ status, body: JSON.stringify(body), retryAfter: null });
  const post = vi.fn<() => Promise<unknown>>();
  const changes: Change[] = [];
  const engine = engineOf({ api: { get, post, answer }, push: (batch) => changes.push(...batch) });
  await engine.load(await engine.database.known());
  const thread = {
    type: "GROUP",
    participants: [],
    created_at: AT,
    updated_at: AT,
    last_seq: 0,
    last_msg_id: null,
    me: { muted_until: null },
  };
  engine.set(threadOf({ ...thread, id: "town", encryption: "server" } as never, undefined));
  engine.set(threadOf({ ...thread, id: "secret" } as never, undefined));
  const last = <T extends Change["t"]>(t: T) => (engine.flush(), changes.findLast((change): change is Change & { t: T } => change.t === t));
  return {
    ...{ engine, fetchStream, fetchMessage, answer, respond, post, calls: handlersOf(engine) },
    async take(...frames: object[]) {
      for (const frame of frames) await engine.take(frame as LiveFrame);
    },
    message: () => last("message")?.message,
    privateTexts: () => last("private_messages")?.messages.map(({ text }) => text),
    forms: () => last("forms")?.forms ?? [],
  };
}

afterEach(() => void vi.useRealTimers());

test("chunks are joined by byte offset, and repeats and overlaps are harmless", async () => {
  const { take, message, fetchStream, calls } = await start();
  await take(chunk(0, "early"), msg(streamed("Grü")), chunk(4, "ße 🎉"), chunk(4, "ße 🎉"), chunk(8, "🎉 all"));
  expect(message()).toMatchObject({ text: "Grüße 🎉 all", stream: "open" });
  expect((await calls.history({ thread: "town", before: null, downTo: ID })).messages[0]?.text).toBe("Grüße 🎉 all");
  expect(fetchStream).not.toHaveBeenCalled();
});

test("a checkpoint neither shortens the text nor counts as an edit, and the end replaces it", async () => {
  const { take, message } = await start();
  await take(msg(streamed("")), chunk(0, "one two"), edit(streamed("one")));
  expect(message()).toMatchObject({ text: "one two", edited: null });
  await take(edit(streamed("one two three")), chunk(13, " four"));
  expect(message()?.text).toBe("one two three four");
  await take(edit({ ...streamed("1234", "finished"), card: CARD }), chunk(4, " late"), edit(streamed("one")), msg(streamed("")));
  expect(message()).toMatchObject({ text: "1234", stream: "finished", card: CARD, edited: null });
});

test("a missed chunk causes one request, and the chunks that arrive during it are kept", async () => {
  const { take, message, fetchStream } = await start();
  let resolve: (response: object) => void = () => undefined;
  fetchStream.mockReturnValueOnce(new Promise((given) => (resolve = given)));
  await take(msg(streamed("a")), chunk(2, "c"), chunk(4, "e"), chunk(3, "d"));
  expect(message()?.text).toBe("a");
  resolve({ state: "open", offset: 3, content: "abc" });
  await vi.waitFor(() => expect(message()?.text).toBe("abcde"));
  expect(fetchStream).toHaveBeenCalledTimes(1);
});

test("a failed request is repeated after a pause, and only if another chunk has arrived", async () => {
  const { take, message, fetchStream } = await start();
  await take(msg(streamed("a")), chunk(1, "b"));
  vi.useFakeTimers();
  await take(chunk(3, "d"));
  await vi.advanceTimersByTimeAsync(500);
  await take(chunk(4, "e"));
  expect(fetchStream).toHaveBeenCalledTimes(1);
  await vi.advanceTimersByTimeAsync(60_000);
  expect(fetchStream).toHaveBeenCalledTimes(2);
  fetchStream.mockResolvedValue({ state: "open", offset: 3, content: "abc" });
  await take(chunk(5, "f"));
  await vi.advanceTimersByTimeAsync(0);
  expect(message()?.text).toBe("abcdef");
});

test("a response that the end has overtaken is ignored", async () => {
  const { take, message, fetchStream, calls } = await start();
  await take(msg(streamed("a")));
  fetchStream.mockImplementationOnce(
    async () => (await take(edit(streamed("ab", "timed_out"))), { state: "open", offset: 3, content: "abc" }),
  );
  await calls.syncStream(AT_MESSAGE);
  expect(message()).toMatchObject({ text: "ab", stream: "timed_out" });
});

test("a stream ends without its frame when it is fetched or stopped", async () => {
  const { take, message, fetchStream, fetchMessage, post, calls } = await start();
  await take(msg(streamed("a")), msg({ ...streamed("x"), id: OTHER, client_seq: 2 }));
  fetchStream.mockResolvedValue({ state: "finished", offset: 3, content: "abc" });
  fetchMessage.mockResolvedValue(msg(streamed("abc", "finished")));
  await calls.syncStream(AT_MESSAGE);
  expect(message()).toMatchObject({ text: "abc", stream: "finished" });
  post.mockResolvedValue(msg({ ...streamed("xy", "stopped"), id: OTHER, client_seq: 2 }));
  await calls.stopStream({ thread: "town", id: OTHER });
  expect(message()).toMatchObject({ text: "xy", stream: "stopped" });
});

test("an edit replaces the card and keeps its pictures, and a deletion erases both and ends a stream", async () => {
  const { take, message } = await start();
  const pictures = [{ url: "https://example.org/a.png", id: "asset", width: 1, height: 1 }];
  await take(msg({ ...streamed("a"), card: CARD }), {
    t: "link_previews",
    thread_id: "town",
    id: ID,
    link_previews: [],
    card_pictures: pictures,
  });
  await take(chunk(1, "b"));
  expect(message()).toMatchObject({ card: CARD, cardPictures: pictures });
  await take(edit({ content: "plain" }));
  expect(message()).toMatchObject({ text: "plain", card: undefined, stream: undefined, cardPictures: pictures, edited: Date.parse(AT) });
  await take({ t: "del", thread_id: "town", id: ID, reason: "sender" }, chunk(2, "c"));
  expect([message()?.content, message()?.text, message()?.cardPictures]).toEqual(["deleted", "", undefined]);
});

test("a metadata frame replaces or removes the metadata, and is not an edit", async () => {
  const { take, message } = await start();
  const changed = (metadata: object): object => ({ t: "metadata", thread_id: "town", id: ID, metadata });
  await take(msg({ content: "Order", metadata: { order: 7 } }));
  expect(message()?.metadata).toEqual({ order: 7 });
  await take(changed({ status: "paid" }));
  expect([message()?.metadata, message()?.edited, message()?.text]).toEqual([{ status: "paid" }, null, "Order"]);
  await take(changed({}));
  expect(message()?.metadata).toBeUndefined();
  await take({ t: "del", thread_id: "town", id: ID, reason: "sender" }, changed({ status: "late" }));
  expect(message()?.metadata).toBeUndefined();
});

test("a deletion erases the name of the webhook that posted the message", async () => {
  const { take, message } = await start();
  await take(msg({ content: "Disk full", incoming_webhook: { id: "hook-1", name: "Alerts" } }));
  expect(message()?.webhook?.name).toBe("Alerts");
  await take({ t: "del", thread_id: "town", id: ID, reason: "sender" });
  expect(message()?.webhook).toEqual({ id: "hook-1", name: null });
});

test("the server cannot add a chunk, a private message or a form to an encrypted thread", async () => {
  const { take, message, privateTexts, forms } = await start();
  await take(msg(streamed("a")), chunk(1, "b", "secret"), privately("created", "p", { thread_id: "secret" }));
  await take({ t: "form", op: "open", ...wireForm("f", { thread_id: "secret" }) });
  expect([message()?.text, privateTexts(), forms()]).toEqual(["a", undefined, []]);
});

test("private messages are updated in place, dismissed and bounded", async () => {
  const { engine, take, privateTexts, calls } = await start();
  await take(privately("created", "a"), privately("created", "b"), privately("created", "c"), privately("updated", "a", { content: "A" }));
  await calls.dismissPrivate({ id: "b" });
  await take(privately("updated", "b"), privately("deleted", "c"), privately("deleted", "a", { sender_id: "another bot" }));
  expect(privateTexts()).toEqual(["A"]);
  await take(...Array.from({ length: 60 }, (_, index) => privately("created", String(index))));
  expect([privateTexts()?.[0], engine.snapshot().privateMessages?.length]).toEqual(["10", 50]);
});

test("a click is sent once", async () => {
  const { calls, answer, respond } = await start();
  respond({ code: "bot_unavailable" }, 409);
  await expect(calls.click({ on: AT_MESSAGE, block: "b", element: "e" })).rejects.toMatchObject({ code: "bot_unavailable" });
  const [call] = answer.mock.lastCall ?? [];
  expect(call).toMatchObject({ path: `/v1/threads/town/messages/${ID}/interactions`, body: '{"block_id":"b","element_id":"e"}' });
  expect(call?.isFinal?.({ retryable: true } as never)).toBe(true);
});

test("forms follow the bot's frames and responses", async () => {
  const { take, forms, calls, answer, respond } = await start();
  const titles = () => forms().map(({ form }) => form.title);
  const submit = (response: object) => (
    respond(response),
    calls.submitForm({ form: forms().at(-1) as OpenForm, inputs: { name: ["Ann"] } })
  );
  await take({ t: "form", op: "open", ...wireForm("old") }, { t: "form", op: "open", ...wireForm("first") });
  const key = forms()[0]?.key;
  await take({ t: "form", op: "update", ...wireForm("first", { state: "new" }) }, { t: "form", op: "update", ...wireForm("old") });
  expect(await submit({ result: "errors", errors: { name: "Taken" } })).toEqual({ name: "Taken" });
  expect(JSON.parse(answer.mock.lastCall?.[0].body as string)).toEqual({ type: "submit", state: "new", inputs: { name: ["Ann"] } });
  await submit({ result: "replace", form: wireForm("second") });
  await submit({ result: "push", form: wireForm("third") });
  expect([titles(), forms()[0]?.key]).toEqual([["second", "third"], key]);
  await submit({ result: "accepted" });
  expect(titles()).toEqual(["second"]);

  await take({ t: "form", op: "push", ...wireForm("fourth", { notify_on_cancel: true }) });
  respond({ result: "accepted" });
  await calls.closeForm({ form: forms().at(-1) as OpenForm });
  expect(JSON.parse(answer.mock.lastCall?.[0].body as string)).toEqual({ type: "cancel", state: "state of fourth" });
  await take({ t: "form", op: "push", ...wireForm("fifth") });
  await submit({ result: "close_all" });
  expect(titles()).toEqual([]);
});

test("an assistant frame changes only the parts that it has, and is ignored in an encrypted thread", async () => {
  const { engine, take } = await start();
  const unchanged = { status: null, loading_messages: [], title: null, prompts: null, prompts_title: null };
  const frame = (more: object) => ({ t: "assistant", thread_id: "town", root_id: ID, bot_id: "bot", at: AT, ...unchanged, ...more });
  await take(frame({ status: "is busy" }), frame({ title: "Plan" }), frame({ thread_id: "secret", root_id: OTHER, title: "No" }));
  const status = { text: "is busy", loading: [], at: Date.parse(AT) };
  expect((await engine.loadBots()).assistants).toEqual([{ thread: "town", root: ID, bot: "bot", title: "Plan", status }]);
});

test("private messages that are late or repeated after a failover keep their order and their updates", async () => {
  const { take, privateTexts } = await start();
  const second = privately("created", "second", { at: new Date(Date.parse(AT) + 1000).toISOString() });
  await take(second, privately("updated", "second", { content: "edited" }), privately("created", "first"), second);
  expect(privateTexts()).toEqual(["first", "edited"]);
  await take(privately("deleted", "second"), second, privately("deleted", "third"), privately("created", "third"));
  expect(privateTexts()).toEqual(["first"]);
});
