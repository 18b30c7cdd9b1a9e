import { expect, test } from "vitest";
import type { Person } from "../model.js";
import type { Engine } from "../engine.js";
import { withMembersMentioned } from "./usernames.js";

interface Query {
  ids?: string;
  user_ids?: string;
  q?: string;
  cursor?: string;
}

/** A thread of `count` members whose profiles are not loaded. User `u7` has the username `name7`; `name150` is hidden from the search. */
function threadOf(kind: "group" | "channel", count: number) {
  const members = Array.from({ length: count }, (_, index) => `u${index}`);
  const profile = (id: string): object => ({ user_id: id, username: id.replace("u", "name") });
  const known = new Map<string, Person>();
  const server = { isDown: false, requests: [] as string[] };
  const respond = (path: string, { ids, user_ids, q, cursor = "0" }: Query): object => {
    if (ids !== undefined) return { users: ids.split(",").map(profile) };
    if (q !== undefined) return { users: /^name(?!150$)\d+$/.test(q) ? [profile(q.replace("name", "u"))] : [], next_cursor: null };
    const listed = members.filter((id) => user_ids?.split(",").includes(id) ?? true).slice(Number(cursor));
    expect(path).toContain("participants");
    const participants = listed.slice(0, 100).map((user_id) => ({ user_id }));
    return { participants, next_cursor: listed.length > 100 ? `${Number(cursor) + 100}` : null };
  };
  const get = (path: string, { query }: { query: Query }): Promise<object> => {
    server.requests.push(JSON.stringify(query));
    return server.isDown ? Promise.reject(new Error("offline")) : Promise.resolve(respond(path, query));
  };
  const thread = kind === "group" ? { members: members.map((id) => ({ id })) } : { members: [], channel: { count } };
  const people = { known, keep: (all: Person[]) => Promise.resolve(all.forEach((person) => known.set(person.id, person))) };
  const engine = { api: { get }, people, threads: new Map([["t1", thread]]) } as unknown as Engine;
  return { server, send: (text: string) => withMembersMentioned(engine, "t1", text) };
}

test("a group's members are found without sending what was typed", async () => {
  const { server, send } = threadOf("group", 250);
  expect(await send("@Name249, @name250 @secret")).toBe("@[Name249](u249), @name250 @secret");
  expect(server.requests.join()).not.toMatch(/name|secret/);
});

test.each([20, 5000])("any member of a channel of %i is found, and no other user", async (count) => {
  const { send } = threadOf("channel", count);
  expect(await send(`@name${count - 1}. @name${count}`)).toBe(`@[name${count - 1}](u${count - 1}). @name${count}`);
});

test("a member who is hidden from the search is found in the member list, of which a bounded part is read", async () => {
  const { server, send } = threadOf("channel", 5000);
  expect(await send("@name150 @nobody")).toBe("@[name150](u150) @nobody");
  expect(server.requests.length).toBeLessThan(25);
});

test("without a server, the known users are mentioned", async () => {
  const { server, send } = threadOf("channel", 5000);
  await send("@name4000");
  server.isDown = true;
  expect(await send("@name4000 @name4001")).toBe("@[name4000](u4000) @name4001");
});
