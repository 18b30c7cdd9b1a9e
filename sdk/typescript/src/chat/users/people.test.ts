import type { Api } from "../../index.js";
import { expect, onTestFinished, test, vi } from "vitest";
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

test("a profile that is in flight is not requested again", async () => {
  const requests: { ids: string; respond: (response: unknown) => void }[] = [];
  const get = (_: string, { query }: { query: { ids: string } }) => new Promise((respond) => requests.push({ ...query, respond }));
  const people = new People({ get } as unknown as Api, { put: () => Promise.resolve() } as unknown as Database, () => undefined);

  people.want(["ann"]);
  await vi.waitFor(() => expect(requests).toHaveLength(1), { timeout: 30_000 });
  people.want(["ann", "ben"]);
  requests[0]?.respond({ users: [] });
  await vi.waitFor(() => expect(requests.map(({ ids }) => ids)).toEqual(["ann", "ben"]));
});

test("the profiles that are wanted during a hold are requested together", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const get = vi.fn(() => Promise.resolve({ users: [] }));
  const people = new People({ get } as unknown as Api, { put: () => Promise.resolve() } as unknown as Database, () => undefined);

  const release = people.hold();
  people.want(["ben"]);
  await vi.runAllTimersAsync();
  people.want(["ann", "ben"], true);
  release();
  await vi.runAllTimersAsync();
  expect(get.mock.calls).toEqual([["/v1/users", { query: { ids: "ben,ann", presence: false } }]]);
});
