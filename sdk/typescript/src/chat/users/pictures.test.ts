import type { Api } from "../../index.js";
import { expect, test, vi } from "vitest";
import { inMemory } from "../../../test/support/engine.js";
import { Database } from "../storage/database.js";

const database = new Database(inMemory(), "test");
vi.stubGlobal("document", {});
vi.mock("../files/pixels.js", () => ({
  isClear: () => false,
  withImage: async (blob: Blob) => {
    const text = await blob.text();
    if (text === "notes") throw new Error("the file is not an image");
    return text;
  },
  dataUrl: (text: string) => Promise.resolve(`data:${text}`),
}));
const { Pictures } = await import("./pictures.js");

/** A server whose answers wait until they are let go. */
function server(files: Record<string, Blob>): { api: Api; asked: string[]; answer(): void } {
  const asked: string[] = [];
  const waiting: (() => void)[] = [];
  const answer = async ({ path }: { path: string }): Promise<unknown> => {
    const id = path.split("/").at(-1) ?? "";
    asked.push(id);
    await new Promise<void>((resolve) => waiting.push(resolve));
    return id in files ? { status: 206, headers: new Headers(), file: files[id] } : { status: 404 };
  };
  return { api: { answer } as unknown as Api, asked, answer: () => waiting.splice(0).forEach((go) => go()) };
}

test("pictures are downloaded once, and a few at a time", async () => {
  const ids = ["a", "b", "c", "d", "e"];
  const { api, asked, answer } = server(Object.fromEntries(ids.map((id) => [id, new Blob([id])])));
  const pictures = Pictures.open(database, api, () => true);
  const shown = Promise.all([...ids, ...ids].map((id) => pictures.picture(id)));
  await vi.waitFor(() => expect(asked).toEqual(["a", "b", "c"]));
  answer();
  await vi.waitFor(() => expect(asked).toEqual(ids));
  answer();
  expect(await shown).toEqual([...ids, ...ids].map((id) => `data:${id}`));
  expect(await pictures.picture("a")).toBe("data:a");
  expect(asked).toEqual(ids);

  // The next start forgets those that nobody has any more.
  Pictures.open(database, api, (id) => id === "b");
  await vi.waitFor(async () => expect(await database.open(".pictures", { pictures: null }).keys("pictures")).toEqual(["b"]));
});

test("what is gone, no picture or too large is none, and only what is gone is asked for again", async () => {
  const { api, asked, answer } = server({ notes: new Blob(["notes"]), large: new Blob([new Uint8Array(10_000_001)]) });
  const pictures = Pictures.open(database, api, () => true);
  const shown = Promise.all(["gone", "notes", "large"].map((id) => pictures.picture(id)));
  await vi.waitFor(() => expect(asked).toHaveLength(3));
  answer();
  expect(await shown).toEqual([null, null, null]);
  const again = Promise.all(["notes", "large", "gone"].map((id) => pictures.picture(id)));
  await vi.waitFor(() => expect(asked).toHaveLength(4));
  answer();
  expect(await again).toEqual([null, null, null]);
  expect(asked.at(-1)).toBe("gone");
});
