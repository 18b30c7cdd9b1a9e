import { mentionsOf } from "../index.js";
import { expect, test } from "vitest";
import { excerptOf } from "./matches.js";
import { fromTyped, labelFor, toTyped, type Labels } from "./mentions.js";
import { typedNames } from "./names.js";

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
  const pieces = ["@", "Ann", " Lee", " ", "`", "```", "\n", "a", ",", "*", "👍", "＠", "さん"];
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

test.each([
  "a@X", "a＠X", "田中@X.example", "\\＠X", "a_@X", "a+@X.example", "\\@X", "`@X`", "``a ` @X``", "```@X```", "```make\n@X```", "````\n```\n@X\n````", "```\n@X", "```a b\n@X",
  "~~~\n@X\n~~~", "> ```\n> @X\n> ```", "https://a.example/search?q=@X", "https://a.example/#@X", "https://a.example/a,@X", "a.example/?@X",
  "[a](https://b.example/(@X))", "<mailto:a?@X>", "a/@X", "a/@b/@X", "@cy see a/@X", "@cy Social.example/@X", "@田中さんsocial.example/@X",
  "cy@social.example/@X",
])("nothing in %j is a mention", (template) => {
  for (const name of ["ben", "Ann", "all", "here", "channel"]) {
    const text = template.replace("X", name);
    expect([mentionsOf(text), fromTyped(text, labels())]).toEqual([{}, text]);
    expect(typedNames(text, [{ id: "u1", name, username: name }]).flatMap(({ matches }) => matches)).toEqual([]);
  }
});

test.each(["all", "here", "channel"])("@%s mentions everyone", (word) => {
  for (const text of [`@${word}`, `Hi @${word}.`, `**@${word}**:`, `https://a.example/ \`a\` (@${word})`]) {
    expect(mentionsOf(text), text).toEqual({ mentionAll: true });
  }
  expect([mentionsOf(`@${word}s @${word}-hands`), labelFor(labels(), "u3", [word])]).toEqual([{}, "u3"]);
});

test.each(["@Xさん", "お願いします@X", "请@X看一下", "@X님", "ฝาก@Xครับ", "@cy/@X", "**@cy**/@X", "@cy.wu/@Cy Wu /@X"])("a picked name and @all are mentions in %j", (template) => {
  const text = template.replace("@X", "@[Ann Lee](u2)");
  expect([fromTyped(template.replace("X", "Ann Lee"), labels()), fromTyped(toTyped(text), labels())]).toEqual([text, text]);
  for (const word of ["@all", "＠here"]) expect(mentionsOf(template.replace("@X", word))).toEqual({ mentionAll: true });
});

test("a picked name is not mentioned inside a longer name", () => {
  expect(fromTyped("@Ann-Marie @Ann.lee @Ann.", labels())).toBe("@Ann-Marie @Ann.lee @[Ann](u1).");
});

test("a long path that resembles a list of emphasized names mentions no one", () => {
  for (const name of ["@a___/", "@a_*_/"]) expect(mentionsOf(`x${name.repeat(40)}@all`)).toEqual({});
});
