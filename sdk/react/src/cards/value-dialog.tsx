// The dialog in which the user sets a picker, a date or a time that is not a field of a form.

import type { CardElement } from "messenger-sdk";
import { useEffect, useId, useRef, useState, type ReactElement } from "react";
import { useUi } from "../shared/context.js";
import { Dialog } from "../shared/dialog.js";
import { focus } from "../shared/dom.js";
import { hasMouse } from "../shared/viewport.js";
import cards from "../strings/generated/cards.js";
import { stringsOf } from "../strings/index.js";
import { attributesOf, fromInput, toInput } from "./native-input.js";
import { Picker } from "./picker.js";

interface ValueDialogProps {
  title: string;
  element: CardElement;
  chosen: string[];
  onApply(chosen: string[]): void;
}

export function ValueDialog({ title, element, chosen, onApply }: ValueDialogProps): ReactElement {
  const { t, closeDialog } = useUi();
  const id = useId();
  const form = useRef<HTMLFormElement>(null);
  const [draft, setDraft] = useState(chosen);
  useEffect(() => void (hasMouse() && focus(form.current?.querySelector("input"))), []);
  const apply = (values: string[]): void => {
    closeDialog();
    onApply(values.filter(Boolean));
  };
  const isSingle = element.type === "picker" && !element.multiple;
  const footer = (
    <button type="submit" form={id} className="button main">
      {stringsOf(t, cards).apply}
    </button>
  );
  return (
    <Dialog title={title} footer={isSingle ? undefined : footer}>
      <form
        ref={form}
        id={id}
        className="bot-blocks"
        onSubmit={(event) => {
          event.preventDefault();
          // React would deliver it to a form of the application.
          event.stopPropagation();
          if (!isSingle) apply(draft);
        }}
      >
        {element.type === "picker" ? (
          <Picker picker={element} chosen={draft} attributes={{ "aria-label": title }} isExpanded onChange={isSingle ? apply : setDraft} />
        ) : (
          <input
            {...attributesOf(element)}
            className="input"
            aria-label={title}
            value={toInput(element, draft[0])}
            onInput={(event) => setDraft([fromInput(element, event.currentTarget.value)])}
          />
        )}
      </form>
    </Dialog>
  );
}
