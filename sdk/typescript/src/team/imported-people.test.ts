import { expect, test } from "vitest";
import type { Api } from "../api.js";
import { ImportedPeople, personalLinksCsv, type ImportedPerson, type PersonalLink } from "./imported-people.js";

const person = (user_id: string, display_name = user_id): ImportedPerson => ({
  user_id,
  username: user_id,
  display_name,
  email: null,
  status: "not_invited",
  link_expires_at: null,
});
const link = (user_id: string): PersonalLink => ({ user_id, username: user_id, url: "https://chat.example/", code: "", expires_at: "" });

test("10,050 people are invited in requests that the server accepts", async () => {
  const people = Array.from({ length: 10_050 }, (_, index) => person(`u${String(index)}`));
  const answer = ({ body }: { body: string }): Promise<object> => {
    const { user_ids } = JSON.parse(body) as { user_ids: string[] };
    expect(user_ids.length).toBeLessThanOrEqual(100);
    return Promise.resolve({ status: 200, body: JSON.stringify({ links: user_ids.map(link), skipped: [] }) });
  };
  const links: PersonalLink[] = [];
  for await (const batch of new ImportedPeople({ answer } as unknown as Api).invite(people, { origin: "" })) links.push(...batch.links);
  expect(links.map(({ user_id }) => user_id)).toEqual(people.map(({ user_id }) => user_id));
});

test("no name starts a formula or a row, whichever separator the spreadsheet expects", () => {
  const characters = Array.from('=+-@＝a;,\t\n "');
  const names = [1, 2, 3, 4].reduce((starts) => starts.flatMap((start) => characters.map((next) => start + next)), [""]);
  const people = names.map((name) => person("ann", name));
  const table = personalLinksCsv(people, [link("ann")]);
  expect(table.split("\n")).toHaveLength(names.length + 2);
  expect(table.split(/[;,\t\n]/).filter((cell) => /^[\s"]*[=+\-@＝]/.test(cell))).toEqual([]);
  expect(personalLinksCsv([person("ann", 'Ann "A" Lee-Park')], [link("ann")])).toContain('"Ann ""A"" Lee-Park","ann",""');
});
