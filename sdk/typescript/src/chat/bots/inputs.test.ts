import { expect, test } from "vitest";
import type { CardElement } from "../../index.js";
import { inputProblem, inputValues } from "./inputs.js";

const options = ["a", "b", "c"].map((value) => ({ label: value, value }));

test.each<[CardElement, string[], string | undefined]>([
  [{ type: "text" }, [" "], "required"],
  [{ type: "text", max_length: 2 }, ["🎉🎉"], undefined],
  [{ type: "text", max_length: 2 }, ["abc"], "tooLong"],
  [{ type: "text", min_length: 2 }, ["🎉"], "tooShort"],
  [{ type: "text", format: "email" }, ["ann"], "email"],
  [{ type: "text", format: "url" }, ["ftp://example.org"], "url"],
  [{ type: "text", format: "time" }, ["24:00"], "time"],
  [{ type: "number" }, ["1.5"], "integer"],
  [{ type: "number", decimal: true }, ["1e3"], "number"],
  [{ type: "number", decimal: true, min: "-1", max: "10" }, ["-.5"], undefined],
  [{ type: "number", min: "2" }, ["1"], "tooSmall"],
  [{ type: "number", max: "9" }, ["10"], "tooLarge"],
  [{ type: "date" }, ["12026-01-01"], "date"],
  [{ type: "menu", options }, ["removed"], "required"],
  [{ type: "menu", options, multiple: true, max_selected: 1 }, ["a", "b"], "tooMany"],
])("%j with %j: %s", (element, entered, code) => {
  expect(inputProblem({ type: "input", label: "Field", element }, inputValues(element, entered))?.code).toBe(code);
});

test("a field has its initial value until the user changes it, and an optional one can be empty", () => {
  const element: CardElement = { type: "text", initial: "main", min_length: 2 };
  expect([inputValues(element), inputValues(element, [""])]).toEqual([["main"], []]);
  expect(inputProblem({ type: "input", label: "Branch", optional: true, element }, [])).toBeUndefined();
});
