import { mentionsOf } from "../index.js";
import { expect, test } from "vitest";
import { BOLD, ITALIC, STRUCK } from "./emphasis.js";
import type { Inline } from "./inline.js";
import { markersOf, parse, plainText, summary, type Block } from "./parse.js";

const letters = (style = 0): string => (style & BOLD ? "b" : "") + (style & ITALIC ? "i" : "") + (style & STRUCK ? "s" : "");

function shapeOfPart(part: Inline): string {
  const label = part.t === "link" && part.label ? `${part.label.map(shapeOfPart).join("")} → ` : "";
  const text = part.t === "text" ? part.text : `${part.t}(${label}${part.text}${part.t === "link" ? (part.title ?? "") : ""})`;
  return part.style ? `${letters(part.style)}(${text})` : text;
}

function shapeOf(blocks: readonly Block[]): string {
  const line = (parts: Inline[]): string => parts.map(shapeOfPart).join("");
  return blocks.map((block) => {
    if (block.t === "code") return `pre${block.language && `:${block.language}`}{${block.text}}`;
    if (block.t === "quote") return `quote{${shapeOf(block.blocks)}}`;
    if (block.t === "table") return `table:${block.align.join()}{${block.rows.map((row) => row.map(line).join(";")).join("/")}}`;
    if (block.t !== "list") return block.t === "heading" ? `heading{${line(block.parts)}}` : line(block.parts);
    return `list{${block.items.map((item, index) => `${markersOf(block.items)[index]}{${shapeOf(item.blocks)}}`).join("")}}`;
  }).join("¶");
}
const shape = (text: string): string => shapeOf(parse(text));

/** Seeded random texts. A failing assertion prints the text. */
function* texts(seed: number, pieces: readonly string[]): Generator<string> {
  const next = (n: number): number => (seed = (seed * 48271) % 2147483647) % n;
  for (let round = 0; round < 3000; round++) yield Array.from({ length: next(20) }, () => pieces[next(pieces.length)]).join("");
}

test.each([
  ["**a** *b* _c_ ~~d~~ ***e***", "b(a) i(b) i(c) s(d) bi(e)"],
  ["**a _b_ c** ~~**d**~~ **e *f***", "b(a )bi(b)b( c) bs(d) b(e )bi(f)"],
  ["(**a**), **b**! un**c**ed **d**/**e**", "(b(a)), b(b)! unb(c)ed b(d)/b(e)"],
  ["**https://a.example/x** _https://a.example_ *`c`*", "b(link(https://a.example/x)) i(link(https://a.example)) i(code(c))"],
  // The converter of imports and incoming webhooks writes a zero-width space beside a delimiter that touches a word.
  ["un*\u200bdo\u200b*ne", "uni(\u200bdo\u200b)ne"],
  ["**a**\u200b*b* c*\u200b(d)*", "b(a)\u200bi(b) ci(\u200b(d))"],
  ["a**\u200b*b*\u200b**c", "ab(\u200b)bi(b)b(\u200b)c"],
  ["これは**「重要」**です", "これはb(「重要」)です"],
  ["_@[*a*](u1)_ **@all** _@here_", "i(mention(@*a*)) b(mention(@all)) i(mention(@here))"],
  ["**a\nb** *c\n\nd*", "b(a\nb) *c\n\nd*"],
  ["\\*a\\* snake\\_case \\`b\\` \\[c\\] \\\\ \\@all\n1\\. d\n\\- e\n\\> f", "*a* snake_case `b` [c] \\ @all\n1. d\n- e\n> f"],
  [String.raw`¯\\\_(ツ)\_/¯ C:\Users\\\_x \\\nas\a D:\\`, "¯\\_(ツ)_/¯ C:\\Users\\_x \\\\nas\\a D:\\"],
  ["**C:\\dir\\_a** is (\\*b\\*)", "b(C:\\dir\\_a) is (*b*)"],

  ["```make backup\nmake upgrade```", "pre{make backup\nmake upgrade}"],
  ["```make backup\nmake upgrade\n```", "pre{make backup\nmake upgrade}"],
  ["```make backup\nmake upgrade", "pre{make backup\nmake upgrade}"],
  ["```ls\npwd```", "pre{ls\npwd}"],
  ["```ls\n```", "pre{ls}"],
  ["```make backup```", "pre{make backup}"],
  ["run ```a``` or ``b`c``", "run code(a) or code(b`c)"],
  ["run: ```a\n\n- b``` now", "run:¶pre{a\n\n- b}¶now"],
  ["run: ```\na\n``` now", "run:¶pre{a}¶now"],
  ["```rust\nlet a = \"```\";\n```\nb", 'pre:rust{let a = "```";}¶b'],
  ["````\n```\na\n```\n````", "pre{```\na\n```}"],

  ["> a\n> b\nc\n> > d\n> - e\n> ```\n> f\n> ```", "quote{a\nb}¶c¶quote{quote{d}¶list{•{e}}¶pre{f}}"],
  ["- a\n    * b\n\t\t- c\n- d\n  e\nf", "list{•{a¶list{•{b¶list{•{c}}}}}•{d\ne}}¶f"],
  ["3. a\n3. b\n\n007) c\n  - d\n2024. e", "list{3.{a}3.{b}007){c¶list{•{d}}}2024.{e}}"],
  ["+ fast\n- expensive", "list{+{fast}-{expensive}}"],
  ["### a *b*\nc", "heading{a i(b)}¶c"],
  ["a\n| b | c | d |\n|---|:-:|--:|\n| **e** | f\\|g |\n1 | 2 | 3 | 4\nh", "a¶table:start,center,end{b;c;d/b(e);f|g/1;2;3;4}¶h"],

  ['[**a** b](https://c.example/d_(e) "f")', 'link(b(a) b → https://c.example/d_(e)"f")'],
  ["![a](https://b.example) <https://c.example>", "!link(a → https://b.example) link(https://c.example)"],
  ["[https://a.example](https://b.example)", "link(https://a.example → https://b.example)"],
  ["[a](<https://b.example/c d>) [e](mailto:f@g.example)", "link(a → https://b.example/c d) link(e → mailto:f@g.example)"],
  ["[a]: https://b.example 'c'\n[a] [](https://d.example)", "[a]: link(https://b.example) 'c'\n[a] [](link(https://d.example))"],
  ["https://a.example/_x_/:y1:/?q=@all", "link(https://a.example/_x_/:y1:/?q=@all)"],
  ["(@all). @allen :party::x_1: a@all.example 10:30:45", "(mention(@all)). @allen emoji(:party:)emoji(:x_1:) a@all.example 10:30:45"],
])("%j is formatted", (text, expected) => expect(shape(text)).toBe(expected));

test.each([
  "snake_case_name", "2*3*4", "a * b * c", "**open", "__init__", "~5 to ~6", "****", "src/*/a/*/b", "**/*.ts and **/*.js", "*.md, *.txt",
  "¯\\_(ツ)_/¯", "¯\\_(ツ)/¯", "¯\\\\_(ツ)_/¯", "\\o/", "a\\.b\\(c\\)", "line\\\nbreak",
  "C:\\_a\\*.txt", "D:\\*", "\\\\server\\share\\#1", "\\\\nas", "C:\\Program Files\\_old\\[x]", "..\\src\\_a\\b_",
  "C:\\\\Users\\\\a", "\\\\?\\C:\\_a", "\\\\.\\pipe\\_a",
  "[a](javascript:b)", "a[0](b)", "[a](https://bank.example@b.example)", "![a](b.png)", "[a]: /b", "[^1]: note",
  "<b>a</b>", "<!-- a -->", "<script>\na\n</script>", "&amp; &#65;", "# a", "a\n===", "a\n---", "- - -", "    a", "-", "1.",
  ">5", ">_<", ">", "```", "```a b", "don`t\nwon`t", "a | b\n--- | --- | ---",
])("%j is displayed as typed", (text) => expect(shape(text)).toBe(text));

test("a summary has no formatting", () => {
  expect(summary("> **a**\n- `b`\n2. ~~c~~ \\*\n```make d\ne```")).toBe("a • b 2. c * make d e");
  expect(summary(`[a](https://b.example/${"c".repeat(500)})\n\n|d|e|\n|-|-|\n|f|g|`)).toBe("a d | e f | g");
});

const PIECES = [
  "*", "**", "_", "~~", "~~~", "`", "```", "```\n", "\n", "\n", " ", "  ", "> ", "- ", "+ ", "12. ", "3) ", "## ", "|", "\n-|-\n", "\\",
  "[", "]", "(", ")", "](https://d.example", ' "t")', "]: ", "https://e.example", "javascript:", "<b>", "<", ">", "&lt;", "a", "Z", "@all",
  "!", ":cc:", "👍", "ש", ".", "=",
];

test("only delimiters are removed, and nothing is added or moved", () => {
  const visible = (text: string): string[] => [...text.replace(/[\s•]/g, "")];
  for (const text of texts(11, PIECES)) {
    const shown = visible(plainText(parse(text), true));
    const removed = visible(text).filter((char) => char !== shown[0] || !shown.shift()).join("");
    expect([shown, removed.replace(/[*_~`\\[\]<>|#-]/g, "")], text).toEqual([[], ""]);
  }
});

test("a delimiter is removed only if something is formatted", () => {
  for (const text of texts(17, PIECES.filter((piece) => piece !== "\\"))) {
    const [block, ...others] = parse(text);
    if (block?.t !== "inline" || others.length > 0 || block.parts.some(({ t, style }) => style || t === "code" || t === "link")) continue;
    expect(plainText([block], true).trim(), text).toBe(text.trim());
  }
});

test("a Windows path keeps every character", () => {
  for (const path of texts(19, ["\\a", "\\_b", "\\*", "\\.c", "\\#1", "\\[d]", "\\e f", "\\@g", "\\~h", "\\&"])) {
    for (const text of [`C:${path}`, `see \\\\nas${path}`]) expect(shape(text)).toBe(text);
  }
});

test("a link leads to the address that it displays, and code and links mention no user", () => {
  const partsOf = (block: Block): Inline[] =>
    "parts" in block ? block.parts
    : block.t === "table" ? block.rows.flat(2)
    : block.t === "code" ? []
    : (block.t === "quote" ? block.blocks : block.items.flatMap(({ blocks }) => blocks)).flatMap(partsOf);
  for (const text of texts(29, PIECES)) {
    for (const part of parse(text).flatMap(partsOf)) {
      if (part.t === "link") expect([part.href, /^https?:/.test(part.href)], text).toEqual([new URL(part.text).href, true]);
    }
  }
  for (const text of texts(31, ["`", "``", "```", "~~~", "\n", " ", "a", " @here ", "https://e.example/?q=@all ", "\\"])) {
    expect(mentionsOf(text).mentionAll === true, text).toBe(parse(text).flatMap(partsOf).some(({ t }) => t === "mention"));
  }
});

declare const process: { cpuUsage(): { user: number; system: number } };

/** Unlike the clock, this does not advance while other processes run. */
function processorMs(): number {
  // Only the sum is exact. The kernel estimates the two parts, so either can be zero for a short run.
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

test("hostile input takes bounded time, also at the largest size", () => {
  const time = (text: string): number => {
    const start = processorMs();
    plainText(parse(text), true);
    mentionsOf(`${text}@`);
    return processorMs() - start;
  };
  const pieces = [
    "*a ", "**_~~", "*a_ ", "```a\n", "x```a\n", "`", "`` ``` ``\n", "~~~a b\n", "> ", ">\n", "> a\n\n", "- ", "- a\n",
    "\n ", " ", "@[a", "a@all ",
    "@[", ":a", "[", "[a](", "[a](b \"", "](", "\\", "\\_(", "a|\n", "-|\n", "<http://", "http://[", "a.bc", "__a", "* ",
  ];
  const cases = [...pieces.map((piece) => ["", piece]), ["https://a.b/", ")"], ["https://a.b/", "."], ["- a", "\n"], ["```\n", "`` "]];
  for (const [prefix = "", piece = ""] of cases) {
    const of = (length: number): number => time(`${prefix}${piece.repeat(length / piece.length)}x`);
    const short = Math.min(of(950), of(950));
    for (const length of [19_000, 65_536]) {
      // A linear parser needs a fifth of this, and a quadratic one at least four times as much. Retries absorb a busy machine.
      const limit = short * (length / 950) * 5 + 100;
      expect([1, 2, 3].some(() => of(length) < limit), `${length} of ${JSON.stringify(piece)}`).toBe(true);
    }
  }
}, 60_000);
