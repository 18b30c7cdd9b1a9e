import { expect, test } from "vitest";
import { isComposing } from "./keys";

test("the Enter that confirms IME input belongs to the input method, also in Safari", () => {
  expect(isComposing({ isComposing: true, keyCode: 13 })).toBe(true);
  expect(isComposing({ isComposing: false, keyCode: 229 })).toBe(true);
  expect(isComposing({ isComposing: false, keyCode: 13 })).toBe(false);
});
