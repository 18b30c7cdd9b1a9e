import type { Api } from "../../index.js";
import { expect, test, vi } from "vitest";
import type { Database } from "../storage/database.js";
import { People, unnamed } from "./people.js";

test("a late response does not undo a newer profile", async () => {
  const responses: ((response: unknown) => void)[] = [];
  const api = { get: () => new Promise((resolve) => responses.push(resolve)) } as unknown as Api;
  const people = new People(api, { put: () => Promise.resolve() } as unknown as Database, () => undefined);
  const named = (name: string) => ({ users: [{ user_id: "ann", display_name: name, first_name: null, last_name: null }] });
  const requests = (count: number) => vi.waitFor(() => expect(responses).toHaveLength(count), { timeout: 30_000 });

  people.want(["ann"], true);
  await requests(1);
  await people.keep([{ ...unnamed("ann"), name: "second" }]);
  responses[0]?.(named("first"));
  await requests(2);
  expect(people.known.get("ann")?.name).toBe("second");

  responses[1]?.(named("third"));
  await vi.waitFor(() => expect(people.known.get("ann")?.name).toBe("third"));
});
