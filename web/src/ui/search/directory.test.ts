import { parseQuery } from "messenger-sdk/text";
import { expect, test, vi } from "vitest";
import { unjoinedChannels } from "./directory";
import { resolve } from "./operators";

const browse = vi.hoisted(() => vi.fn());
vi.mock("../team/requests", () => ({ channels: { browse } }));

test("in: finds an unjoined channel on a later page without sending a name", async () => {
  browse.mockResolvedValueOnce({ items: [{ id: "a", title: "orchids", joined: true }], next: "second" });
  browse.mockResolvedValueOnce({ items: [{ id: "b", title: "orchard", joined: false }], next: null });
  const known = { me: "me", people: [], threads: await unjoinedChannels() };
  expect(resolve(parseQuery("in:orch").operators, known, 0).thread).toBe("b");
  expect(browse.mock.calls).toEqual([null, "second"].map((cursor) => ["", true, cursor, 100]));
});

test("the number of requests is limited", async () => {
  browse.mockReset().mockResolvedValue({ items: [], next: "more" });
  await unjoinedChannels();
  expect(browse).toHaveBeenCalledTimes(50);
});
