import { expect, test } from "vitest";
import type { Person } from "../model.js";
import type { Engine } from "../engine.js";
import { unmentionedIn, withMembersMentioned } from "./usernames.js";

interface Query {
  ids?: string;
  user_ids?: string;
  q?: string;
  cursor?: string;
}

/**
 * A thread of `count` members whose profiles are not loaded. User `u7` has the username `name7`, unless `profiles` has another one and a
 * display name. `u150` is hidden from the search.
 */
function threadOf(kind: "group" | "channel", count: number, profiles: Record<string, [username: string, name: string]> = {}) {
  const members = Array.from({ length: count }, (_, index) => `u${index}`);
  const profile = (id: string): object => ({
    user_id: id,
    username: profiles[id]?.[0] ?? id.replace("u", "name"),
    display_name: profiles[id]?.[1],
  });
  const search = (q: string): string[] => {
    const named = Object.entries(profiles).filter(([, names]) => names.some((name) => name.toLowerCase().startsWith(q)));
    return (/^name\d+$/.test(q) ? [q.replace("name", "u")] : named.map(([id]) => id)).filter((id) => id !== "u150");
  };
  const known = new Map<string, Person>();
  const server = { isDown: false, requests: [] as string[] };
  const respond = (path: string, { ids, user_ids, q, cursor = "0" }: Query): object => {
    if (path === "/v1/user-groups") return { user_groups: [], next_cursor: null };
    if (ids !== undefined) return { users: ids.split(",").map(profile) };
    if (q !== undefined) return { users: search(q).map(profile), next_cursor: null };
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
  const engine = { api: { get }, people, blocks: [], threads: new Map([["t1", { ...thread, group: true }]]) } as unknown as Engine;
  const send = (text: string): Promise<string> => withMembersMentioned(engine, "t1", text);
  const report = async (text: string): Promise<object> => (await send(text), unmentionedIn(engine, "t1", text));
  return { server, engine, send, report };
}

const THREADS = [
  ["group", 20],
  ["channel", 20],
  ["channel", 5000],
] as const;

test.each(THREADS)("the longest name is mentioned in a %s of %i", async (kind, count) => {
  const miller = `u${count - 1}`;
  const { send } = threadOf(kind, count, { u1: ["ben", "Ben Okafor"], [miller]: ["bmiller", "Ben Miller"] });
  expect(await send("@ben is this yours?")).toBe("@[ben](u1) is this yours?");
  expect(await send("@ben miller is this yours?")).toBe(`@[ben miller](${miller}) is this yours?`);
  expect(await send("@Ben Miller is this yours?")).toBe(`@[Ben Miller](${miller}) is this yours?`);
});

test.each(THREADS)("a name needs no spaces in Japanese text in a %s of %i", async (kind, count) => {
  const [ben, tanaka] = [`u${count - 1}`, `u${count - 2}`];
  const { send } = threadOf(kind, count, { [ben]: ["ben", "Ben Okafor"], [tanaka]: ["tt", "田中 太郎"] });
  expect(await send("お願いします＠benさん、@田中太郎さん")).toBe(`お願いします@[ben](${ben})さん、@[田中太郎](${tanaka})さん`);
});

test.each(THREADS)("an unknown name that begins with a member's name is reported in a %s of %i", async (kind, count) => {
  const { send, report } = threadOf(kind, count, { u1: ["ana", "Ana"], u2: ["hayashi", "林"], u3: ["min", "김민"] });
  const text = "@Ana López @林田さん @김민지";
  expect(await send(`${text} @ana/@hayashi/@min`)).toBe(`${text} @[ana](u1)/@[hayashi](u2)/@[min](u3)`);
  expect(await report(text)).toEqual({ absent: [], unclear: ["@Ana López", "@林田", "@김민지"] });
});

test.each(THREADS)("a name that two members share mentions neither in a %s of %i", async (kind, count) => {
  const { send, report } = threadOf(kind, count, { u1: ["alex", "Alex Kim"], [`u${count - 1}`]: ["akim", "Alex Kim"] });
  expect(await send("@Alex Kim, @alex")).toBe("@Alex Kim, @[alex](u1)");
  expect(await report("@Alex Kim, @alex")).toEqual({ absent: [], unclear: ["@Alex Kim"] });
});

test.each([20, 5000])("a user who is not in a channel of %i is reported, and no member is mentioned instead", async (count) => {
  const { engine, send, report } = threadOf("channel", count, {
    u1: ["ben", "Ben Okafor"],
    u2: ["cy", "Cy Young"],
    u9000: ["bmiller", "Ben Miller"],
    u9001: ["cyoung", "Cy Young"],
  });
  const text = "@ben miller and @Cy Young";
  expect(await send(text)).toBe("@ben miller and @[Cy Young](u2)");
  expect(await report(text)).toEqual({ absent: ["u9000"], unclear: [] });
  expect(await report("@[Cy](u9001) @[Ben](u1)")).toEqual({ absent: ["u9001"], unclear: [] });
  engine.blocks = ["u9000"];
  engine.people.known.get("u9001")!.deactivated = true;
  expect(await report("@bmiller @cyoung")).toEqual({ absent: [], unclear: [] });
});

test("a full name finds a member who is hidden from the search, and reveals no other hidden user", async () => {
  const profiles = { u1: ["ben", "Ben Okafor"], u150: ["bmiller", "Ben Miller"] } satisfies Parameters<typeof threadOf>[2];
  expect(await threadOf("channel", 5000, profiles).send("@Ben Miller?")).toBe("@[Ben Miller](u150)?");
  expect(await threadOf("channel", 20, profiles).report("@Ben Miller?")).toEqual({ absent: [], unclear: ["@Ben Miller"] });
});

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
