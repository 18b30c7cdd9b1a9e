// The dialog of a bot's form.
//
// Owns: the values that the user has entered, which survive the bot's updates, and their errors.
// Invariant: the sender's name and unique username are displayed, so a form cannot pose as the application or as another bot.

import type { CardInput } from "messenger-sdk";
import { inputProblem, type InputProblem, type OpenForm } from "messenger-sdk/chat";
import { printable } from "messenger-sdk/text";
import { useEffect, useId, useRef, useState } from "react";
import { AccountLabels } from "../people/name.js";
import { Avatar } from "../shared/avatar.js";
import { useUi } from "../shared/context.js";
import { Dialog } from "../shared/dialog.js";
import { focus } from "../shared/dom.js";
import { hasMouse, reveal } from "../shared/viewport.js";
import { replaceable } from "../shared/parts.js";
import cards from "../strings/generated/cards.js";
import { stringsOf } from "../strings/index.js";
import { Blocks } from "./blocks.js";
import { ClickStatus, explainInteraction, useClicks } from "./clicks.js";
import { Field, useEntries } from "./field.js";

export interface BotFormProps {
  form: OpenForm;
}

const CONTROL = "input:not([disabled]), textarea, select";

function sentenceOf({ problems }: typeof cards.en, problem: InputProblem): string {
  return "limit" in problem ? problems[problem.code](problem.limit as never) : problems[problem.code];
}

export const BotForm = /* @__PURE__ */ replaceable("BotForm", function BotForm({ form: open }) {
  const ui = useUi();
  const { chat, t, nameOf, closeDialog } = ui;
  const words = stringsOf(t, cards);
  const { title, blocks, submit_label: submitLabel, close_label: closeLabel } = open.form;
  const id = useId();
  const element = useRef<HTMLFormElement>(null);
  /** By block id. */
  const [problems, setProblems] = useState<ReadonlyMap<string, string>>(new Map());
  const [failure, setFailure] = useState("");
  const [isBusy, setBusy] = useState(false);
  const [rejections, setRejections] = useState(0);

  const { inputs, valuesOf, values, displayed, enter } = useEntries(blocks, open.thread);
  const clicks = useClicks({ state: open.state }, values);

  useEffect(() => {
    const field = element.current?.querySelector(rejections === 0 ? ".field" : "[data-invalid]");
    if (rejections > 0 || hasMouse()) focus(field?.querySelector<HTMLElement>(CONTROL));
    if (rejections > 0) reveal(field, element.current?.parentElement);
  }, [rejections]);

  const problemOf = (input: CardInput): InputProblem | undefined => {
    const { element: control } = input;
    const field = [...(element.current?.querySelectorAll<HTMLElement>(".field") ?? [])].find(
      ({ dataset }) => dataset["block"] === input.id,
    );
    // A browser reports an incomplete date or number as an empty value.
    if (!field?.querySelector("input")?.validity.badInput) return inputProblem(input, valuesOf(input));
    return { code: control.type === "text" ? "time" : control.type === "number" ? "number" : "date" };
  };
  const reject = (errors: [string, string][]): void => {
    const others = errors.filter(([block]) => !inputs.some((input) => input.id === block));
    setProblems(new Map(errors));
    setFailure(others.length === 0 ? words.correctFields : printable(others.map(([, text]) => text).join(" ")));
    setRejections((count) => count + 1);
  };
  const submit = async (): Promise<void> => {
    const invalid = inputs.flatMap((input): [string, string][] => {
      const problem = problemOf(input);
      return problem ? [[input.id ?? "", sentenceOf(words, problem)]] : [];
    });
    if (invalid.length > 0) return reject(invalid);
    setProblems(new Map());
    setFailure("");
    setBusy(true);
    const errors = await chat.call("submitForm", { form: open, inputs: values() }).finally(() => setBusy(false));
    if (errors) reject(Object.entries(errors));
  };
  const change = (input: CardInput, next: string[]): void => {
    const others = [...problems].filter(([block]) => block !== input.id);
    enter(input, next);
    setProblems(new Map(others));
    if (others.length === 0) setFailure("");
  };

  const footer = (
    <div className="bot-footer">
      {failure && (
        <p key={rejections} className="wrong" role="alert">
          {failure}
        </p>
      )}
      <button type="button" className="button" onClick={closeDialog}>
        {printable(closeLabel ?? (inputs.length > 0 ? t.cancel : t.close))}
      </button>
      {(submitLabel != null || inputs.length > 0) && (
        <button type="submit" form={id} className="button main" aria-disabled={isBusy} aria-busy={isBusy}>
          {printable(submitLabel ?? words.submit)}
        </button>
      )}
    </div>
  );
  return (
    <Dialog title={printable(title)} footer={footer}>
      <form
        ref={element}
        id={id}
        className="bot-blocks bot-form"
        noValidate
        onSubmit={(event) => {
          event.preventDefault();
          // React would deliver it to a form of the application.
          event.stopPropagation();
          if (!isBusy) submit().catch((error: unknown) => setFailure(explainInteraction(ui, error)));
        }}
      >
        <p className="row quiet small">
          <Avatar id={open.bot} name={nameOf(open.bot)} size="s" />
          <span className="grow">
            {words.formOf(nameOf(open.bot))} <bdi>@{chat.people.peek().get(open.bot)?.username ?? open.bot}</bdi>
          </span>
          <AccountLabels user={open.bot} />
        </p>
        <Blocks
          blocks={blocks}
          clicks={clicks}
          renderInput={(input) => (
            <Field
              input={input}
              values={displayed(input)}
              problem={problems.get(input.id ?? "")}
              onChange={(next) => change(input, next)}
            />
          )}
        />
        <ClickStatus clicks={clicks} />
      </form>
    </Dialog>
  );
});
