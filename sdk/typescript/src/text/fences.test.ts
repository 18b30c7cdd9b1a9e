import { expect, test } from "vitest";
import { endsInFence } from "./fences.js";

test.each(["```", "```js", "~~~\na", "see ```a", "```\na\n```\n```", "````\n```"])("%j is inside a fence", (text) => {
  expect(endsInFence(text)).toBe(true);
});

test.each(["", "a `b", "```a```", "```\na\n```", "```\na```", "~~~\na\n~~~\nb", "bye~~~"])("%j is outside a fence", (text) => {
  expect(endsInFence(text)).toBe(false);
});
