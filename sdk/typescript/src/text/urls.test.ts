import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { tokensIn } from "../index.js";
import { hasLink } from "./has-link.js";
import { inline } from "./inline.js";

const cases = JSON.parse(readFileSync(new URL("urls.json", import.meta.url), "utf8")) as string[][];

// Each case is a text followed by its links. The server finds the links to preview in the same texts.
test("a link ends where the server ends it", () => {
  for (const [text = "", ...links] of cases) {
    const found = inline(text).flatMap((part) => (part.t === "link" ? [part.text] : []));
    expect(found, text).toEqual(links);
    expect(hasLink(text), text).toBe(links.length > 0);
  }
});

test("a mention can start where a link ends", () => {
  const mentionsEveryone = (text: string): boolean => [...tokensIn(text)].some((token) => token.isEveryone);
  const texts = ["（https://a.test/x）@all", "「a.test/x」@all", "https://a.testを見て@all", "https://a.test/東京（映画）#@all"];
  expect(texts.map(mentionsEveryone)).toEqual([true, true, true, false]);
});
