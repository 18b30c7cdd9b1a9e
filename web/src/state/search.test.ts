import { expect, test, vi } from "vitest";
import { CallError, type Hit, type Message } from "messenger-sdk/chat";
import { MessageSearch, type Sources } from "./search";

const hits = (...numbers: number[]): Hit[] => numbers.map((number) => ({ message: { id: String(number).padStart(3, "0") }, highlights: [] }) as unknown as Hit);
const listed = (search: MessageSearch): number[] => search.results.value.hits.map(({ message }) => Number(message.id));

test("both sources are merged without duplicates, and a later page is appended", async () => {
  const local = Array.from({ length: 22 }, (_, index) => 100 - index);
  const server = vi.fn<Sources["server"]>()
    .mockResolvedValueOnce({ hits: hits(5, 200, 100, 79), cursor: "next", partial: false })
    .mockResolvedValueOnce({ hits: hits(300, 99), cursor: null, partial: false });
  const search = new MessageSearch({ device: () => Promise.resolve(hits(...local)), server });
  await search.next();
  const first = [200, ...local.slice(0, 20), 79, 5];
  expect(listed(search)).toEqual(first);
  expect(search.results.value).toMatchObject({ hasMore: true, isLoading: false, notice: null });
  await search.next();
  expect(listed(search)).toEqual([...first, 300, 80]);
  expect(search.results.value.hasMore).toBe(false);
  expect(server.mock.calls).toEqual([[null], ["next"]]);
});

test("the device's results do not wait for the server", async () => {
  const search = new MessageSearch({ device: () => Promise.resolve(hits(1)), server: () => new Promise(() => undefined) });
  void search.next();
  await vi.waitFor(() => expect(listed(search)).toEqual([1]), 15_000);
  expect(search.results.value.isLoading).toBe(true);
});

test("a deleted or edited message leaves the results, and a later page does not bring it back", async () => {
  const server = vi.fn<Sources["server"]>().mockResolvedValueOnce({ hits: hits(5, 4, 3), cursor: "next", partial: false }).mockResolvedValueOnce({ hits: hits(2, 1), cursor: null, partial: false });
  const search = new MessageSearch({ device: () => Promise.resolve([]), server });
  await search.next();
  search.update([{ id: "005", content: "deleted" }, { id: "004", content: "plain", edited: 1, text: "new" }, { id: "002", content: "expired" }] as Message[]);
  expect(listed(search)).toEqual([3]);
  await search.next();
  expect(listed(search)).toEqual([3, 1]);
});

test("a failed page is reported and can be repeated, and a partial page stays reported", async () => {
  const server = vi.fn<Sources["server"]>()
    .mockResolvedValueOnce({ hits: hits(3), cursor: "next", partial: true })
    .mockRejectedValueOnce(new CallError("offline", ""))
    .mockResolvedValueOnce({ hits: hits(2), cursor: null, partial: false });
  const search = new MessageSearch({ device: () => Promise.resolve([]), server });
  const notices = [];
  for (let page = 0; page < 3; page++) notices.push(await search.next().then(() => search.results.value.notice));
  expect(notices).toEqual(["partial", "offline", "partial"]);
  expect(listed(search)).toEqual([3, 2]);
});
