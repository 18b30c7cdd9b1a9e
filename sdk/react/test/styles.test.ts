import { readFileSync } from "node:fs";
import postcss, { type AtRule } from "postcss";
import { expect, test } from "vitest";

test("every selector, variable and animation of the stylesheet is scoped", () => {
  const css = readFileSync(new URL("../dist/styles.css", import.meta.url), "utf8");
  const selectors: string[] = [];
  postcss.parse(css).walkRules((rule) => void ((rule.parent as AtRule).name === "keyframes" || selectors.push(...rule.selectors)));
  const marked = /\[data-messenger\]:not\(#_\)(::[\w-]+|:where\(.*\))?$/;
  const outer = /^(:where\(|\[dir="rtl"\] )?\.messenger[^\s>+~]*$/;
  expect(selectors.length).toBeGreaterThan(300);
  expect(selectors.filter((selector) => !marked.test(selector) && !outer.test(selector))).toEqual([]);
  expect(css.match(/(--|@keyframes )(?!messenger-).*|\drem\b|@import/g)).toBeNull();
});
