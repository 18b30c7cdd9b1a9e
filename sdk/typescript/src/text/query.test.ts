import { expect, test } from "vitest";
import { parseQuery } from "./query.js";

test.each([
  ['red From:@"Ann Smith" fox in: #town', "red fox", ["from=@Ann Smith", "in=#town"]],
  ["in:“Open notes” has:", "", ["in=Open notes", "has="]],
  ['"mail from:ann" login:x https://a.example/in:b', '"mail from:ann" login:x https://a.example/in:b', []],
])("%j is split", (query, text, operators) => {
  const parsed = parseQuery(query);
  expect([parsed.text, parsed.operators.map(({ name, value }) => `${name}=${value}`)]).toEqual([text, operators]);
});

test("every part of a random query is either a word or an operator, in order", () => {
  const [words, operators] = [
    ["fox", '"a in:b"', "東京", "to:x"],
    ["from:ann", 'in:"a b"', "has:link", "after:2026-01-01"],
  ];
  const all = [...words, ...operators];
  let seed = 1;
  for (let round = 0; round < 200; round++) {
    const parts = Array.from({ length: round % 8 }, () => all[(seed = (seed * 48271) % 2147483647) % all.length] ?? "");
    const parsed = parseQuery(parts.join(" "));
    expect(parsed.text).toBe(parts.filter((part) => words.includes(part)).join(" "));
    expect(parsed.operators.map(({ source }) => source)).toEqual(parts.filter((part) => operators.includes(part)));
  }
});
