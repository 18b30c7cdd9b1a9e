// The fields of a bot's form, and their values.

import type { CardBlock, CardElement, CardInput } from "messenger-sdk";
import { inputValues, type FormValues } from "messenger-sdk/chat";
import { printable } from "messenger-sdk/text";
import { useId, useState, type ReactElement } from "react";
import { useUi } from "../shared/context.js";
import cards from "../strings/generated/cards.js";
import { stringsOf } from "../strings/index.js";
import { Choices, isMultiple } from "./choices.js";
import { attributesOf, fromInput, toInput } from "./native-input.js";
import { offers } from "./picker-options.js";
import { Picker } from "./picker.js";

interface FieldProps {
  input: CardInput;
  /** What the user has entered, or else the initial value. */
  values: readonly string[];
  problem: string | undefined;
  onChange(values: string[]): void;
}

/** A field keeps its value while its block id and its kind stay the same. */
const keyOf = ({ id, element }: CardInput): string =>
  JSON.stringify([id, element.id, element.type, element.type === "picker" && [element.source, element.multiple]]);

/** Holds what the user has entered in a form or a Home tab. It survives the bot's updates. */
export function useEntries(blocks: readonly CardBlock[], thread: string) {
  const current = useUi().chat.threads.peek().get(thread);
  const [entered, setEntered] = useState<Record<string, string[]>>({});
  const inputs = blocks.filter((block) => block.type === "input");
  const defaultOf = (element: CardElement): string[] | undefined =>
    element.type === "picker" && element.default_to_current && !element.initial && current && offers(element.source, current)
      ? [thread]
      : undefined;
  const valuesOf = (input: CardInput): string[] => inputValues(input.element, entered[keyOf(input)] ?? defaultOf(input.element));
  return {
    inputs,
    valuesOf,
    values: (): FormValues => Object.fromEntries(inputs.map((input) => [input.id ?? "", valuesOf(input)])),
    /** A text of only spaces is not submitted, but must stay in its field. */
    displayed: (input: CardInput): string[] => (input.element.type !== "menu" && entered[keyOf(input)]) || valuesOf(input),
    enter: (input: CardInput, next: string[]): void => setEntered((before) => ({ ...before, [keyOf(input)]: next })),
  };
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
    value: toInput(element, values[0]),
    required: !optional,
    "aria-invalid": problem !== undefined,
    ...described,
  };
  const onInput = ({ currentTarget }: { currentTarget: { value: string } }): void => onChange([fromInput(element, currentTarget.value)]);
  const isGroup = element.type === "menu" && (isMultiple(element) || element.style === "radio");
  const placeholder = printable(element.placeholder ?? "");
  return (
    <div className="field" data-block={input.id} data-invalid={problem && ""}>
      <span id={`${id}-label`}>{isGroup ? label : <label htmlFor={id}>{label}</label>}</span>
      {element.type === "picker" ? (
        <Picker
          picker={element}
          chosen={values}
          attributes={{ id, "aria-required": !optional, "aria-invalid": problem !== undefined, ...described }}
          onChange={onChange}
        />
      ) : element.type !== "menu" ? (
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
