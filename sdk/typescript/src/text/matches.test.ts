import { expect, test } from "vitest";
import { excerptOf, hasAll, highlightsOf, serverQuery, termsOf } from "./matches.js";
import { parse, plainText } from "./parse.js";

const marked = (text: string, query: string): string[] => highlightsOf(text, termsOf(query)).map(({ start, end }) => text.slice(start, end));

test("a query has words, phrases and prefixes", () => {
  expect(termsOf(' lunch "at noon"  tom* "open end')).toEqual(["lunch", "at noon", "tom", "open end"]);
  expect(termsOf('"" * \u0301')).toEqual([]);
});

test("the word that is being typed is sent as a prefix, and an open quote is closed", () => {
  expect(["lun", "lunch a", "tom*", '"at noon"', '"at no', "東京", "done!"].map(serverQuery)).toEqual(["lun*", "lunch a", "tom*", '"at noon"', '"at no"', "東京*", "done!"]);
});

test("all terms must match, whatever their case and accents", () => {
  expect(hasAll("Meet at the CAFÉ", ["cafe", "meet"])).toBe(true);
  expect(hasAll("Meet at the CAFÉ", ["cafe", "lunch"])).toBe(false);
  expect(hasAll("οδοσήμανση", ["ΟΔΟΣ"])).toBe(true);
});

test("a phrase matches across a mention", () => {
  expect(hasAll("Thanks @[Ben](u1) for this", ["thanks ben for", "u1"])).toBe(true);
  expect(hasAll("Thanks @[Ben](u1) for this", ["thanks for"])).toBe(false);
});

test("highlights are offsets in the original text", () => {
  expect(marked("😀 Cafe\u0301 in 東京", "café 東京")).toEqual(["Cafe\u0301", "東京"]);
  expect(marked("o\ufb03ce İstanbul", "off istanbul")).toEqual(["o\ufb03", "İstanbul"]);
});

test("an excerpt starts before the first match, and ignores invalid highlights", () => {
  const text = `${"x".repeat(100)}\nneedle end`;
  const pieces = excerptOf(text, [{ start: 104, end: 107 }, { start: -1, end: 4 }, { start: 101, end: 105 }, { start: 108, end: 999 }]);
  expect(pieces.map(({ text, isMatch }) => (isMatch ? `[${text}]` : text)).join("")).toBe(`…${"x".repeat(19)} [need][le] end`);
});

test("for any text and highlights, an excerpt is a part of the text and splits no character", () => {
  let seed = 48;
  const below = (limit: number): number => (seed = (seed * 48_271) % 2_147_483_647) % limit;
  const chars = ["a", "É", "😀", "東", "\u0301", "\ufb03", '"', "*", "Σ"];
  const random = (length: number): string => Array.from({ length }, () => chars[below(chars.length)]).join("");
  for (let round = 0; round < 500; round++) {
    const [text, query] = [random(below(300)), random(below(4))];
    const terms = termsOf(query);
    const own = highlightsOf(text, terms);
    expect(own.length === terms.length, `${round}`).toBe(hasAll(text, terms));
    const pieces = excerptOf(text, [...own, { start: below(400) - 20, end: below(400) }]).map((piece) => piece.text);
    expect(plainText(parse(text), true), `${round}`).toContain(pieces.join("").replace(/^…/, ""));
    expect(pieces.every((piece) => !/\p{Surrogate}/u.test(piece)), `${round}`).toBe(true);
  }
});

test("an excerpt has no formatting, and marks the words that matched", () => {
  const text = "> **Soup** \\*for\\* @[Ann](soup1)\n- [the soup](https://a.example/menu)\n```make soup\nnow```";
  const excerpt = (...starts: number[]): string =>
    excerptOf(text, starts.map((start) => ({ start, end: start + 4 }))).map(({ text, isMatch }) => (isMatch ? `<${text}>` : text)).join("");
  const shown = excerpt(4, text.indexOf("menu"), text.lastIndexOf("soup"));
  expect(shown).toBe("<Soup> *for* @Ann • the soup (https://a.example/<menu>) make <soup> now");
});

test("an excerpt starts with a whole word", () => {
  const excerpt = (lead: number): string => excerptOf("we talked about the budget", [{ start: 20, end: 26 }], lead).map(({ text }) => text).join("");
  expect([10, 11, 14, 17].map(excerpt)).toEqual(["…about the budget", "…about the budget", "…about the budget", "…talked about the budget"]);
});
