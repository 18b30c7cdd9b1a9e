import { IDBFactory } from "fake-indexeddb";
import { beforeEach, expect, test, vi } from "vitest";
import { BYTES_MAX, FILES_MAX, KEPT_MS, loadShares, SHARES_MAX, storeShare, TEXT_MAX } from "./store";

/** The files have only a size, so that large ones need no memory. */
const form = (fields: Record<string, string>, sizes: number[] = []): FormData =>
  ({ get: (name: string) => fields[name] ?? null, getAll: () => sizes.map((size) => ({ name: "a.bin", size })) }) as never;
const texts = async (now = 0): Promise<string[]> => (await loadShares(now)).map(({ text }) => text);

beforeEach(() => void vi.stubGlobal("indexedDB", new IDBFactory()));

test.each([
  [{ title: "Lake", url: "https://a.example/" }, "Lake\nhttps://a.example/"],
  [{ title: "Lake", text: "Lake\r\nhttps://a.example/", url: "https://a.example/" }, "Lake\nhttps://a.example/"],
  [{ title: "Lake", text: " Lake " }, "Lake"],
])("the fields of %j are joined without repeats", async (fields, text) => {
  await storeShare(form(fields), 0);
  expect(await texts()).toEqual([text]);
});

test("an empty or oversized share is rejected, and displaces nothing", async () => {
  await storeShare(form({ text: "kept" }), 0);
  const oversized = [form({}, [BYTES_MAX, 1]), form({}, Array<number>(FILES_MAX + 1).fill(1)), form({ text: "a".repeat(TEXT_MAX + 1) })];
  for (const share of oversized) expect(await storeShare(share, 0)).toBe("too_large");
  expect(await storeShare(form({ text: " " }), 0)).toBe("failed");
  expect(await texts()).toEqual(["kept"]);
});

test("the oldest shares are deleted by count, size and age", async () => {
  for (let index = 0; index <= SHARES_MAX; index++) await storeShare(form({ text: String(index) }, [1]), 0);
  expect(await texts()).toEqual(["5", "4", "3", "2", "1"]);
  await storeShare(form({ text: "large" }, [BYTES_MAX - 1]), 1000);
  expect(await texts()).toEqual(["large", "5"]);
  expect(await texts(KEPT_MS + 500)).toEqual(["large"]);
  expect(await texts()).toEqual(["large"]);
});
