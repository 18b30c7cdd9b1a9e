import { expect, test } from "vitest";
import { BOLD, ITALIC, STRUCK } from "./emphasis";
import { parse, summary, type Block, type Inline } from "./parse";

const partsOf = (block: Block): Inline[] => (block.t === "code" ? [{ t: "code", text: block.text }] : block.parts);
const letters = (style = 0): string => (style & BOLD ? "b" : "") + (style & ITALIC ? "i" : "") + (style & STRUCK ? "s" : "");
const styled = (text: string): string => parse(text).flatMap(partsOf).map((part) => (part.style ? `${letters(part.style)}(${part.text})` : part.text)).join("");
const named = (text: string): string[] => parse(text).flatMap(partsOf).filter(({ t }) => t === "mention" || t === "emoji").map((part) => part.text);

/** Seeded random texts. A failing assertion prints the text. */
function* texts(seed: number, pieces: readonly string[]): Generator<string> {
  const next = (n: number): number => (seed = (seed * 48271) % 2147483647) % n;
  for (let round = 0; round < 3000; round++) yield Array.from({ length: next(20) }, () => pieces[next(pieces.length)]).join("");
}

test.each([
  ["**a** *b* _c_ ~~d~~ ***e***", "b(a) i(b) i(c) s(d) bi(e)"],
  ["**a _b_ c** ~~**d**~~ **e *f***", "b(a )bi(b)b( c) bs(d) b(e )bi(f)"],
  ["(**a**), **b**!", "(b(a)), b(b)!"],
  ["**https://a.example/x** ~~https://a.example~~ *`c`*", "b(https://a.example/x) s(https://a.example) i(c)"],
  ["これは**重要**です", "これはb(重要)です"],
  ["_@[*a*](u1)_ **@all**", "i(@*a*) b(@all)"],
])("%s is emphasized", (text, expected) => expect(styled(text)).toBe(expected));

test.each(["snake_case_name", "2*3*4", "a * b * c", "**open", "*a\nb*", "__init__", "~5 to ~6", "¯\\_(ツ)/¯", "https://a.example/_x_/y", "****", "[a](javascript:b)", "<b>a</b>"])(
  "%s is literal",
  (text) => expect(styled(text)).toBe(text),
);

test("quotes and lists are blocks", () => {
  const shape = (block: Block): string => `${block.t === "item" ? `${block.isNested ? "nested " : ""}${block.number ?? "bullet"}` : block.t}:${partsOf(block).map(({ text }) => text).join("")}`;
  expect(parse("> a\n> b\nc\n- d\n  * e\n3. f\n>g\n-h\n```\n> **i**\n```").map(shape)).toEqual(["quote:a\nb", "inline:c", "bullet:d", "nested bullet:e", "3:f", "inline:>g\n-h", "code:> **i**"]);
});

test("names are recognized only as whole words outside code and links", () => {
  expect(named("@[Ann](u1), (@all). @allen :party::x_1: a@all.example 10:30:45 `@[C](u2)` https://a.example/@all")).toEqual(["@Ann", "@all", ":party:", ":x_1:"]);
});

test("a summary has no formatting", () => {
  expect(summary("> **a**\n- `b`\n2. ~~c~~")).toBe("a • b 2. c");
});

test("only delimiters are removed, and a link leads to the address that it displays", () => {
  const pieces = ["*", "**", "_", "~~", "`", "\n", "> ", "- ", " ", "a", "@all", ":cc:", "https://d.example", "javascript:", "](", "[", ")", "<img src=x onerror=y>", "&lt;", "\"", "👍"];
  const bare = (text: string): string => text.replace(/[*_~`>\s-]/g, "");
  for (const text of texts(11, pieces)) {
    if (text.includes("```")) continue;
    const parts = parse(text).flatMap(partsOf);
    expect(bare(parts.map((part) => part.text).join("")), text).toBe(bare(text));
    for (const part of parts) if (part.t === "link") expect([part.href, /^https?:/.test(part.href)], text).toEqual([new URL(part.text).href, true]);
  }
});

test("a style never continues past its line", () => {
  for (const text of texts(23, ["*", "**", "***", "_", "~~", " ", "a", ".", "\n"])) {
    expect(parse(`${text}\nend`).flatMap(partsOf).at(-1)?.style, text).toBe(0);
  }
});

test("hostile input takes linear time", () => {
  const time = (text: string): number =>
    Math.min(...Array.from({ length: 5 }, () => {
      const start = performance.now();
      parse(text);
      return performance.now() - start;
    }));
  for (const [prefix, piece] of [["", "*a "], ["", "**_~~"], ["", "```a\n"], ["", "`"], ["", "> "], ["", "- a\n"], ["", "@[a"], ["", ":a"], ["https://a.b/", ")"], ["https://a.b/", "."]] as const) {
    const of = (length: number): number => time(prefix + piece.repeat(length / piece.length));
    // Twenty times the input would take 400 times as long in a quadratic parser. The constant absorbs a busy machine.
    expect(of(19_000), piece).toBeLessThan(of(950) * 100 + 100);
  }
}, 60_000);
