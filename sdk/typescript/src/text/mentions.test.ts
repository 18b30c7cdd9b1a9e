import { mentionsOf } from "../index.js";
import { expect, test } from "vitest";
import { excerptOf } from "./matches.js";
import { fromTyped, labelFor, toTyped, typedUsernames, withUsernames, type Labels } from "./mentions.js";

const labels = (): Labels => new Map([["Ann", "u1"], ["Ann Lee", "u2"]]);

test("the longest name is mentioned, as a whole word outside code", () => {
  expect(fromTyped("@Ann Lee, @Ann! @Anna a@Ann `@Ann`", labels())).toBe("@[Ann Lee](u2), @[Ann](u1)! @Anna a@Ann `@Ann`");
});

test("two users never share a label, and nobody can be called all", () => {
  const known = labels();
  expect([labelFor(known, "u3", ["Ann", "ann3"]), labelFor(known, "u4", ["all"]), labelFor(known, "u5", ["x](u1) @[y"])]).toEqual(["ann3", "u4", "x(u1) @y"]);
  expect(mentionsOf(fromTyped("@x(u1) @y", known))).toEqual({ mentions: ["u5"] });
});

test("the field displays exactly what was typed", () => {
  const pieces = ["@", "Ann", " Lee", " ", "`", "```", "\n", "a", ",", "*", "👍"];
  let seed = 5;
  const next = (n: number): number => (seed = (seed * 48271) % 2147483647) % n;
  for (let round = 0; round < 3000; round++) {
    const typed = Array.from({ length: next(16) }, () => pieces[next(pieces.length)]).join("");
    const known = labels();
    expect(toTyped(fromTyped(typed, known), known)).toBe(typed);
  }
});

test("a search result highlights the right words after a mention", () => {
  const text = "@[Ann](u1) has soup";
  expect(excerptOf(text, [{ start: 2, end: 5 }, { start: 15, end: 19 }]).map((piece) => (piece.isMatch ? `<${piece.text}>` : piece.text)).join("")).toBe("@<Ann> has <soup>");
});

const USERS = new Map([["ben", "u1"], ["ben.li", "u2"], ["cy_", "u3"], ["here", "u4"], ["jörg", "u5"]]);

test.each([
  ["@ben", "@[ben](u1)"],
  ["@BEN, (@Ben) @ben's @ben. @ben...", "@[BEN](u1), (@[Ben](u1)) @[ben](u1)'s @[ben](u1). @[ben](u1)..."],
  ["**@ben** _@ben_\n> @ben: @ben--no", "**@[ben](u1)** _@[ben](u1)_\n> @[ben](u1): @[ben](u1)--no"],
  ["@ben.li. @cy_. @JÖRG?", "@[ben.li](u2). @[cy_](u3). @[JÖRG](u5)?"],
])("a username in %j is a mention", (text, expected) => expect(withUsernames(text, USERS)).toBe(expected));

test.each(["@benny", "@ben.smith", "@ben-li", "@ben@social.example", "@ben/tool", "@here", "@[ben](u9)"])("%j is no username", (text) => {
  expect(withUsernames(text, USERS)).toBe(text);
});

test.each([
  "a@X", "a_@X", "a+@X.example", "\\@X", "`@X`", "``a ` @X``", "```@X```", "```make\n@X```", "````\n```\n@X\n````", "```\n@X", "```a b\n@X",
  "~~~\n@X\n~~~", "> ```\n> @X\n> ```", "https://a.example/search?q=@X", "https://a.example/#@X", "https://a.example/a,@X", "a.example/?@X",
  "[a](https://b.example/(@X))", "<mailto:a?@X>",
])("nothing in %j is a mention", (template) => {
  for (const name of ["ben", "Ann", "all", "here", "channel"]) {
    const text = template.replace("X", name);
    expect([mentionsOf(text), withUsernames(fromTyped(text, labels()), USERS)]).toEqual([{}, text]);
    expect(typedUsernames(text).flat()).not.toContain(name);
  }
});

test.each(["all", "here", "channel"])("@%s mentions everyone", (word) => {
  for (const text of [`@${word}`, `Hi @${word}.`, `**@${word}**:`, `https://a.example/ \`a\` (@${word})`]) {
    expect(mentionsOf(text), text).toEqual({ mentionAll: true });
  }
  expect([mentionsOf(`@${word}s @${word}-hands`), labelFor(labels(), "u3", [word])]).toEqual([{}, "u3"]);
});

test("a picked name is not mentioned inside a longer name", () => {
  expect(fromTyped("@Ann-Marie @Ann.lee @Ann.", labels())).toBe("@Ann-Marie @Ann.lee @[Ann](u1).");
});
