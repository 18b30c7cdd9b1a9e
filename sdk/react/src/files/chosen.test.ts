import { expect, test, vi } from "vitest";
import { fakeChat } from "../../test/fake-chat.js";
import { paneOf } from "../conversation/pane.js";
import type { Ui } from "../shared/context.js";

for (const name of ["addEventListener", "removeEventListener"]) vi.stubGlobal(name, vi.fn());
const { chat } = fakeChat();
chat.open();
await vi.waitUntil(() => chat.ready.peek(), 15_000);
const pane = paneOf(chat, "t");
const said: string[] = [];
const t = { unreadableFile: (name: string) => `${name}?`, folder: (name: string) => `${name}/` };
const ui = { t, notify: (text: string) => said.push(text) } as unknown as Ui;
const prepared: string[] = [];
const waiting: (() => void)[] = [];
vi.mock("./prepare", () => ({
  prepare: async (file: File, isOriginal: boolean) => {
    await new Promise<void>((resolve) => waiting.push(resolve));
    if (file.name.startsWith("broken")) throw new Error("gone");
    prepared.push(`${file.name} ${isOriginal ? "as it is" : "anew"}`);
    return { blob: file, name: file.name, type: file.type, width: null, thumbnail: null, isOriginal };
  },
}));
const { choose, collect: take, setKeepLocation, setOriginal, whenReady } = await import("./chosen");
const collect = (from: typeof pane): ReturnType<typeof whenReady> => {
  const files = take(from);
  from.submitted.value = [...from.submitted.peek(), { key: 0, text: "", files, done: Promise.resolve() }];
  return whenReady(files);
};

const photo = (name: string): File => new File(["x"], name, { type: "image/jpeg" });
const next = async (): Promise<void> => {
  await vi.waitFor(() => expect(waiting).toHaveLength(1), 15_000);
  waiting.shift()?.();
};

test("what is chosen meanwhile changes nothing of the photos before it, and holds up nothing", async () => {
  choose(ui, pane, [photo("a"), photo("b")]);
  choose(ui, pane, [photo("c")], true);
  const sent = collect(pane);
  // Whoever is impatient sends it once.
  expect(await collect(pane)).toBeNull();
  for (let turn = 0; turn < 3; turn++) await next();
  expect((await sent)?.map(({ name }) => name)).toEqual(["a", "b", "c"]);
  expect(prepared.splice(0)).toEqual(["a anew", "b anew", "c as it is"]);
  expect(await collect(pane)).toBeNull();
});

test("a file that is chosen after the message was submitted stays for the next one", async () => {
  choose(ui, pane, [photo("a")]);
  const sent = collect(pane);
  choose(ui, pane, [photo("b")]);
  await next();
  expect((await sent)?.map(({ name }) => name)).toEqual(["a"]);
  await next();
  expect((await collect(pane))?.map(({ name }) => name)).toEqual(["b"]);
});

test("who wants originals gets them, also while they are being drawn anew", async () => {
  choose(ui, pane, [photo("a")]);
  await vi.waitFor(() => expect(waiting).toHaveLength(1), 15_000);
  setOriginal(ui, pane, true);
  const sent = collect(pane);
  await next();
  await next();
  expect(await sent).toMatchObject([{ name: "a", isOriginal: true }]);
  expect(pane.chosen.value).toEqual([]);
});

test("all that can't be sent is named, and the rest goes", async () => {
  choose(ui, pane, [photo("broken1"), photo("a"), photo("broken2")], false, ["Trip"]);
  const sent = collect(pane);
  for (let turn = 0; turn < 3; turn++) await next();
  expect((await sent)?.map(({ name }) => name)).toEqual(["a"]);
  expect(said.at(-1)).toBe("Trip/ broken1? broken2?");
});

test("an original keeps its position only if the user asks for that after choosing it", async () => {
  choose(ui, pane, [photo("a")], true);
  choose(ui, pane, [photo("b")]);
  setKeepLocation(pane, true);
  choose(ui, pane, [photo("c")], true);
  const sent = collect(pane);
  for (let turn = 0; turn < 3; turn++) await next();
  expect((await sent)?.map(({ keepLocation }) => keepLocation)).toEqual([true, undefined, undefined]);
});

test("what one account chose is not there for the next", async () => {
  choose(ui, pane, [photo("a"), photo("b")]);
  await next();
  await vi.waitFor(() => expect(pane.chosen.value[0]?.ready).not.toBeNull(), 15_000);
  const sent = collect(pane);
  await chat.close();
  expect(paneOf(chat, "t")).not.toBe(pane);
  expect(pane.chosen.value).toEqual([]);
  await next();
  expect(await sent).toBeNull();
  expect(pane.chosen.value).toEqual([]);
});
