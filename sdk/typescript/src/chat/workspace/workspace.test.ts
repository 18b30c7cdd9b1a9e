import { expect, test, vi } from "vitest";
import { engineOf, inMemory } from "../../../test/support/engine.js";
import { MessengerError } from "../../index.js";
import { SendingApi } from "../../realtime/sending.js";
import { statusOf, type Message, type OwnSection } from "../model.js";
import type { StoredThread } from "../storage/database.js";
import { withHole, withPreview } from "../threads/threads.js";
import { unnamed } from "../users/people.js";
import { withEdit, type SectionEdit } from "./edits.js";
import { workspaceHandlers } from "./handlers.js";
import { mayChange, UNLIMITED_SECONDS } from "./limits.js";
import { sectionsOf } from "./sections.js";

const thread = (id: string, fields: object = {}): StoredThread =>
  ({ id, last: null, newest: "", read: "", unread: 0, active: 0, holes: [], mutedUntil: null, ...fields }) as never;
const message = (id: string, fields: Partial<Message> = {}): Message => ({ id, sender: "me", at: Date.now(), ...fields }) as Message;
const section = (id: string, ...threads: string[]): OwnSection => ({ id, name: id, threads });

test("each thread is in one section, and only direct messages keep their order", () => {
  const channel = { channel: {} };
  const threads = [thread("z"), thread("y", channel), thread("x", channel), thread("f", { favourite: true }), thread("w"), thread("a")];
  const sections = sectionsOf(threads, [section("work", "f", "w", "unknown")], (a, b) => a.id.localeCompare(b.id));
  expect(sections.map(({ key, threads }) => [key, ...threads.map(({ id }) => id)].join(" "))).toEqual([
    "favourites f",
    "own.work w",
    "channels x y",
    "direct z a",
  ]);
});

test.each<[SectionEdit, OwnSection[]]>([
  [{ t: "name", id: "c", name: "c" }, [section("a", "1"), section("b", "2"), section("c")]],
  [{ t: "delete", id: "a" }, [section("b", "2")]],
  [{ t: "position", id: "a", index: 1 }, [section("b", "2"), section("a", "1")]],
  [{ t: "move", id: "b", threads: ["1", "3"] }, [section("a"), section("b", "2", "1", "3")]],
  [{ t: "move", id: null, threads: ["1"] }, [section("a"), section("b", "2")]],
  [{ t: "move", id: "deleted", threads: ["1"] }, [section("a", "1"), section("b", "2")]],
])("the edit %j can be repeated", (edit, expected) => {
  const once = withEdit([section("a", "1"), section("b", "2")], edit);
  expect([once, withEdit(once, edit)]).toEqual([expected, expected]);
});

test("an edit keeps a concurrent change from another device, and the result is stored", async () => {
  let stored = { version: 1, sections: [] as object[] };
  const put = (_: string, { body }: { body: typeof stored }): Promise<unknown> => {
    if (stored.version === 1) stored = { version: 2, sections: [{ id: "other", name: "other", thread_ids: [] }] };
    if (body.version !== stored.version) return Promise.reject(new MessengerError("Conflict", { code: "conflict" }));
    return Promise.resolve((stored = { ...body, version: body.version + 1 }));
  };
  const engine = engineOf({ api: { get: () => Promise.resolve(stored), put }, databases: inMemory() });
  await workspaceHandlers(engine).editSections({ edits: [{ t: "name", id: "own", name: "own" }] });
  expect((await engine.database.known()).sections).toEqual([section("other"), section("own")]);
});

test("a reply does not replace the preview, and is not mistaken for missing history", () => {
  const before = withPreview(thread("t"), message("1"));
  const after = withPreview(before, message("2", { rootId: "1" }));
  expect(after.last?.id).toBe("1");
  expect(withHole(after, "2")).toBe(after);
  expect(withPreview(after, message("3")).last?.id).toBe("3");
});

test.each([
  [undefined, 899, true],
  [undefined, 901, false],
  [0, -5, false],
  [UNLIMITED_SECONDS, 1e9, true],
])("with an edit time of %s, a message of %d seconds can be edited: %s", (editSeconds, age, expected) => {
  const limited = thread("t", editSeconds === undefined ? {} : { limits: { editSeconds, deleteSeconds: 900 } });
  expect(mayChange(limited, message("1", { at: Date.now() - age * 1000 }), "me", "edit")).toBe(expected);
});

test("a status ends at its expiry", () => {
  const person = { ...unnamed("ann"), statusEmoji: "🌴", statusExpires: 10 };
  expect([statusOf(person, 9), statusOf(person, 10), statusOf(unnamed("ben"))]).toEqual([
    { text: "", emoji: "🌴", expires: 10 },
    null,
    null,
  ]);
});

test("a slow mode refusal is returned at once, and is no rate limit for other threads", async ({ onTestFinished }) => {
  const refusal = (): Promise<Response> =>
    Promise.resolve(new Response(JSON.stringify({ code: "slow_mode" }), { status: 429, headers: { "Retry-After": "1" } }));
  const fetched = vi.spyOn(globalThis, "fetch").mockImplementation(refusal);
  onTestFinished(() => fetched.mockRestore());
  const api = new SendingApi({ servers: "http://127.0.0.1:1" });
  const { status } = await api.answer({ method: "POST", path: "/v1/threads/t/messages", key: "key", body: "{}" });
  expect([status, fetched.mock.calls.length, api.limitedFor]).toEqual([429, 1, 0]);
});
