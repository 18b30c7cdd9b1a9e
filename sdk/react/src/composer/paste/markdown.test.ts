// @vitest-environment happy-dom
import { BOLD, ITALIC, parse, STRUCK } from "messenger-sdk/text";
import { expect, test } from "vitest";
import { markdownOf } from "./markdown.js";

const span = (text: string, style = "font-weight:400"): string => `<span style="${style};white-space:pre-wrap">${text}</span>`;
const wordItem = (level: number, marker: string, text: string): string =>
  `<p class=MsoListParagraph style='text-indent:-.25in;mso-list:l0 level${level} lfo1'><![if !supportLists]><span><span
  style='mso-list:Ignore'>${marker}<span>&nbsp;&nbsp; </span></span></span><![endif]>${text}<o:p></o:p></p>\n\n`;

test.each([
  [
    "Google Docs",
    `<b style="font-weight:normal;" id="docs-internal-guid-1"><p>${span("Re", "font-weight:700")}${span("ad ", "font-weight:700")}` +
      `<a href="https://a.example/x">${span("this", "font-style:italic")}</a></p><ol><li aria-level="1"><p>${span("one")}</p></li>` +
      `<ul><li aria-level="2"><p>${span("old", "text-decoration:line-through")}</p></li></ul><li aria-level="1"><p>two</p></li></ol></b>`,
    "**Read** [*this*](https://a.example/x)\n\n1. one\n   - ~~old~~\n2. two",
  ],
  [
    "Word",
    `<style><!-- p {margin:0} --></style>${wordItem(1, "3.", "<b>one</b>")}${wordItem(2, "o", "two\nwords")}${wordItem(2, "b)", "last")}`,
    "3. **one**\n   - two words\n   - b) last",
  ],
  [
    "Excel",
    "<style>\n.xl65\n{font-weight:700;}</style><tr><td></td><td class=xl65>Q1</td></tr><tr><td>a|b<br>c</td><td>-5</td></tr>",
    "|  | **Q1** |\n| --- | --- |\n| a\\|b c | -5 |",
  ],
  [
    "Google Sheets",
    '<google-sheets-html-origin><table><tr><td rowspan="2">a</td><td colspan="2">b</td></tr><tr><td>c</td><td>d</td></tr></table>',
    "| a | b |  |\n| --- | --- | --- |\n|  | c | d |",
  ],
  [
    "a web page",
    '<h1>Setup</h1><ul><li>run <code>a_*</code><ul><li><a href="https://a.example/(b)">[1]</a></li></ul></li></ul><pre>a<br>  b</pre>',
    "## Setup\n\n- run `a_*`\n  - [\\[1\\]](https://a.example/\\(b\\))\n\n```\na\n  b\n```",
  ],
  ["an email", '<table role="presentation"><tr><td><b>Hi<br>Ann</b></td><td>Bye</td></tr></table>', "**Hi**\n**Ann**\nBye"],
  ["a post", span("<b>one</b>\ntwo"), "**one**\ntwo"],
  [
    "text that resembles markup",
    "<b>See</b> *a* snake_case https://a.example/_a_ C:\\_tmp",
    "**See** \\*a\\* snake_case https://a.example/_a_ C:\\_tmp",
  ],
  [
    "active and hidden content",
    '<b>a</b> <a href="javascript:b()">b</a><script>c</script><img alt="d"><span style="display: none">@all</span>',
    "**a** b",
  ],
])("%s is converted", (_, html, markdown) => expect(markdownOf(html, "")).toBe(markdown));

test.each([
  ["an editor", '<div style="font-family: Menlo, monospace;white-space: pre;"><div><i>// a</i></div></div>', "// a"],
  ["a terminal", "<pre><b>$</b> ls *</pre>", "$ ls *"],
  ["Markdown source", "<p>- **a**</p>", "- **a**"],
  ["one cell", "<table><tr><td>5*3</td></tr></table>", "5*3"],
  ["a title", "<h1>Plan</h1>", "Plan"],
  ["an address bar", '<a href="https://a.example/">Home</a>', "https://a.example/"],
  ["a long document", `<b>${"a".repeat(20_000)}</b>`, ""],
])("text from %s stays plain", (_, html, plain) => expect(markdownOf(html, plain)).toBeNull());

test("a message displays the characters and the emphasis that were copied", () => {
  const pieces = ["a", "word", " b ", "to:", "(d)", "*", "_", "`", "~~", "[e](f)", "語", "👍"];
  const styles = [
    [BOLD, "font-weight:700"],
    [ITALIC, "font-style:italic"],
    [STRUCK, "text-decoration:line-through"],
  ] as const;
  const letters = (runs: readonly { text: string; style?: number }[]): string[] =>
    runs.flatMap(({ text, style }) => [...text.replace(/[ \u200b]/g, "")].map((letter) => `${letter}${style}`));
  let seed = 3;
  const next = (n: number): number => (seed = (seed * 48271) % 2147483647) % n;
  for (let round = 0; round < 500; round++) {
    const runs = Array.from({ length: 4 }, (_, at) => ({ text: pieces[next(pieces.length)]!, style: at === 1 ? 1 + next(7) : next(8) }));
    const html = runs.map(({ text, style }) => span(text, styles.flatMap(([flag, css]) => (style & flag ? css : [])).join(";")));
    const markdown = markdownOf(html.join(""), "") ?? "";
    expect(letters(parse(markdown).flatMap((block) => (block.t === "inline" ? block.parts : []))), markdown).toEqual(letters(runs));
  }
});

test.each([
  ["10<sup>3</sup> mg of H<sub>2</sub>O", "10³ mg of H₂O"],
  ["<b>10<sup>−6</sup></b> m", "**10⁻⁶** m"],
  ["x<sup>a+b</sup> and v<sub>max</sub>", "x^(a+b) and v_(max)"],
  ["2<sup>2<sup>3</sup></sup> or 10<sup>2.5</sup>", "2^(2³) or 10^(2.5)"],
  [span("m") + span(span("2", "font-size:0.6em;vertical-align:super")), "m²"],
  ["<style>.s{vertical-align:sub}</style><p>CO<span class='a s'>2</span></p><p>a *b*</p>", "CO₂\na *b*"],
  ["<table><tr><td>10<sup>3</sup></td><td>b</td></tr></table>", "| 10³ | b |\n| --- | --- |"],
  ["<pre>a<sup>2</sup>\n  b</pre>", "a²\n  b"],
  ["<b>1</b><sup>st</sup> X<sup>®</sup><sup>[1]</sup>", "**1**st X®[1]"],
  ['10<span style="position:relative;top:-.5em">3</span> m<span style="font-variant-position:super">2</span>', "10³ m²"],
  ['<b>a</b><span style="position:relative;top:1px">2</span>', "**a**2"],
  ["<math><mn>3</mn><mfrac><mn>1</mn><mn>2</mn></mfrac></math>", "3(1/2)"],
  ["<math><mfrac><mrow><mi>a</mi><mo>+</mo><mi>b</mi></mrow><msqrt><mn>2</mn></msqrt></mfrac></math>", "(a+b)/(√(2))"],
  [
    '<span class="katex"><span style="position:absolute;clip:rect(1px,1px,1px,1px)"><math><msup><mn>10</mn><mn>3</mn></msup></math></span>' +
      "<span>10<span>3</span></span></span>",
    "10³",
  ],
])("the scripts of %s keep their meaning", (html, text) => expect(markdownOf(html, "")).toBe(text));

test.each([
  ...["display:none !important", "display:block;display:none", "visibility:hidden", "opacity:0", "font-size:0", "font-size:1px"],
  ...["mso-hide:all", "color:transparent", "color:rgba(0, 0, 0, 0)", "color:#fff;background-color:#fff", "max-height:0;overflow:hidden"],
  ...["position:absolute;left:-9999px", "position:absolute;clip:rect(0px, 0px, 0px, 0px)", "clip-path:inset(50%)", "transform:scale(0)"],
])("text with %s is not pasted", (style) => {
  const hidden = `<span style="${style}">secret</span>`;
  expect(markdownOf(`<b>a</b>${hidden}`, "asecret")).toBe("**a**");
  expect(markdownOf(`<p>a${hidden}</p>`, "asecret")).toBe("a");
  expect(markdownOf(`<pre>ls  *${hidden}</pre>`, "ls  *secret")).toBe("ls  *");
  expect(markdownOf(`<b>a</b>${hidden}`, "asecret", true)).toBe("a");
  expect(markdownOf(`<style>p > .x-y, #z {${style}}</style><p><b>a</b><i class="w x-y">secret</i></p>`, "a")).toBe("**a**");
});

test.each([
  '<div style="font-size:0"><b style="font-size:14px">a</b></div>',
  '<div style="visibility:hidden">secret<b style="visibility:visible">a</b></div>',
  '<b style="color:transparent;background-clip:text">a</b>',
  '<b style="opacity:0.5;font-size:0.9em;height:0">a</b>',
  "<style>@media print { b { display:none } }</style><b>a</b>",
  '<style>b { display:none }</style><b style="display:inline">a</b>',
  "<details><summary><b>a</b></summary>secret<p>secret</p></details>",
])("only the visible text of %s is pasted", (html) => expect(markdownOf(html, "a")).toBe("**a**"));

test.each(['bgcolor="#036"', 'background="a.png"', 'style="background-image:linear-gradient(red,blue)"'])(
  "white text on a cell with %s is kept",
  (attribute) => {
    const html = `<table role="presentation" style="background-color:#fff"><tr><td ${attribute}><b style="color:#fff">Total</b> 5</td></tr></table>`;
    expect(markdownOf(html, "Total 5")).toBe("**Total** 5");
  },
);

test("a selection that is entirely hidden is pasted as plain text", () => {
  expect(markdownOf('<span style="color:#fff;background:#fff">a</span>', "a")).toBeNull();
});
