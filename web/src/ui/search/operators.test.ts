import { parseQuery } from "messenger-sdk/text";
import { expect, test } from "vitest";
import { resolve, type Named } from "./operators";

const people: Named[] = [
  { id: "1", name: "Ann Smith", username: "ann", sign: "@" },
  { id: "2", name: "Anna Smith-Peña", sign: "@" },
];
const threads: Named[] = [...people, { id: "3", name: "Annual plan", sign: "#" }];
const day = (date: string): number => new Date(`2026-${date}T00:00`).getTime();
const resolved = (query: string) => resolve(parseQuery(query).operators, { me: "0", people, threads }, day("03-01") + 1);

test.each([
  ["from:ann in:#ann", { filter: { from: "1" }, thread: "3" }],
  ["from:pena in:annual-plan", { filter: { from: "2" }, thread: "3" }],
  ["from:me has:Files has:link", { filter: { from: "0", hasFiles: true, hasLink: true } }],
  ["after:2026-01-31 before:today", { filter: { since: day("02-01") - 1, until: day("03-01") } }],
  ["on:yesterday", { filter: { since: day("02-28") - 1, until: day("03-01") } }],
])("%j becomes a filter", (query, expected) => expect(resolved(query)).toEqual(expected));

test.each(["from:zoe", "from:", "in:#smith", "has:cake", "before:2026-02-30", "after:soon"])("%j is reported", (query) => {
  expect(resolved(query).problem).toMatchObject({ operator: { source: query }, candidates: [] });
});

test("an ambiguous name lists its candidates", () => expect(resolved("from:smith").problem?.candidates).toEqual(["1", "2"]));
