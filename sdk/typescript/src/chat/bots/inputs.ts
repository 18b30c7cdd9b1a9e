// The values of a form's fields, and the rules that they must meet. The server applies the same rules. Pure.

import type { CardElement, CardInput } from "../../index.js";

/** Why a field's value is invalid. */
export type InputProblem =
  | { code: "required" | "email" | "url" | "time" | "date" | "integer" | "number" }
  | { code: "tooShort" | "tooLong" | "tooMany"; limit: number }
  | { code: "tooSmall" | "tooLarge"; limit: string };

const FORMATS = { email: /^[^\s@]+@[^\s@]+$/, url: /^https?:\/\/\S+$/i, time: /^([01]\d|2[0-3]):[0-5]\d$/ };

/** Returns what a field submits: what the user `entered`, or else its initial value. An unset field has no values. */
export function inputValues(element: CardElement, entered?: readonly string[]): string[] {
  if (element.type === "button") return [];
  const values = entered ?? [element.initial ?? []].flat();
  if (element.type !== "menu") return values.filter((value) => value.trim() !== "");
  // The bot may have changed the options since the user chose.
  const offered = values.filter((value) => element.options.some((option) => option.value === value));
  return element.multiple || element.style === "checkboxes" ? offered : offered.slice(0, 1);
}

export function inputProblem({ optional, element }: CardInput, values: readonly string[]): InputProblem | undefined {
  const [value] = values;
  if (value === undefined) return optional ? undefined : { code: "required" };
  switch (element.type) {
    case "picker":
    case "menu": {
      const limit = element.max_selected ?? Infinity;
      return values.length > limit ? { code: "tooMany", limit } : undefined;
    }
    case "text": {
      const { format } = element;
      const [min, max] = [element.min_length ?? 0, element.max_length ?? Infinity];
      const { length } = Array.from(value);
      if (length < min) return { code: "tooShort", limit: min };
      if (length > max) return { code: "tooLong", limit: max };
      return format && !FORMATS[format].test(value) ? { code: format } : undefined;
    }
    case "number": {
      const { decimal, min, max } = element;
      if (!(decimal ? /^-?(\d+\.?\d*|\.\d+)$/ : /^-?\d+$/).test(value)) return { code: decimal ? "number" : "integer" };
      if (min && Number(value) < Number(min)) return { code: "tooSmall", limit: min };
      return max && Number(value) > Number(max) ? { code: "tooLarge", limit: max } : undefined;
    }
    case "date":
      return /^\d{4}-\d\d-\d\d$/.test(value) ? undefined : { code: "date" };
    case "date_time":
      return /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$/.test(value) ? undefined : { code: "date" };
    default:
      return undefined;
  }
}
