import { mentionsOf } from "messenger-sdk";
import { expect, test } from "vitest";
import { excerptOf } from "./matches";
import { fromTyped, labelFor, toTyped, type Labels } from "./mentions";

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
