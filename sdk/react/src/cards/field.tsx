// One field of a bot's form.

import type { CardElement, CardInput } from "messenger-sdk";
import { printable } from "messenger-sdk/text";
import { useId, type ReactElement } from "react";
import { useUi } from "../shared/context.js";
import cards from "../strings/generated/cards.js";
import { stringsOf } from "../strings/index.js";
import { Choices, isMultiple } from "./choices.js";

interface FieldProps {
  input: CardInput;
  /** What the user has entered, or else the initial value. */
  values: readonly string[];
  problem: string | undefined;
  onChange(values: string[]): void;
}

function attributesOf(element: CardElement): object {
  if (element.type === "date") return { type: "date", max: "9999-12-31" };
  if (element.type === "number") return { type: "number", step: element.decimal ? "any" : 1, min: element.min, max: element.max };
  return element.type === "text" && element.format ? { type: element.format, dir: "ltr" } : { type: "text", dir: "auto" };
}

export function Field({ input, values, problem, onChange }: FieldProps): ReactElement | null {
  const words = stringsOf(useUi().t, cards);
  const id = useId();
  const { element, hint, optional = false } = input;
  if (element.type === "button") return null;
  const label = (
    <>
      <bdi>{printable(input.label)}</bdi>
      {optional && <span className="quiet"> {words.optional}</span>}
    </>
  );
  const described = { "aria-describedby": [hint && `${id}-hint`, problem && `${id}-problem`].filter(Boolean).join(" ") || undefined };
  const common = {
    id,
    className: "input",
    value: values[0] ?? "",
    required: !optional,
    "aria-invalid": problem !== undefined,
    ...described,
  };
  const onInput = ({ currentTarget }: { currentTarget: { value: string } }): void => onChange([currentTarget.value]);
  const isGroup = element.type === "menu" && (isMultiple(element) || element.style === "radio");
  const placeholder = printable(element.placeholder ?? "");
  return (
    <div className="field" data-block={input.id} data-invalid={problem && ""}>
      <span id={`${id}-label`}>{isGroup ? label : <label htmlFor={id}>{label}</label>}</span>
      {element.type !== "menu" ? (
        element.type === "text" && element.multiline ? (
          <textarea {...common} dir="auto" rows={4} placeholder={placeholder} onInput={onInput} />
        ) : (
          <input {...common} {...attributesOf(element)} autoComplete="off" placeholder={placeholder} onInput={onInput} />
        )
      ) : isGroup ? (
        <div role={isMultiple(element) ? "group" : "radiogroup"} aria-labelledby={`${id}-label`} {...described}>
          <Choices menu={element} chosen={values} onChange={onChange} />
          {optional && !isMultiple(element) && values.length > 0 && (
            <button type="button" className="link small" onClick={() => onChange([])}>
              {words.clear}
            </button>
          )}
        </div>
      ) : (
        <select {...common} onChange={onInput}>
          <option value="">{placeholder || words.choose}</option>
          {element.options.map(({ label, value, description }, index) => (
            <option key={index} value={value}>
              {printable(description ? `${label} · ${description}` : label)}
            </option>
          ))}
        </select>
      )}
      {hint && (
        <p id={`${id}-hint`} className="quiet small" dir="auto">
          {printable(hint)}
        </p>
      )}
      {problem && (
        <p id={`${id}-problem`} className="wrong" dir="auto">
          {printable(problem)}
        </p>
      )}
    </div>
  );
}
