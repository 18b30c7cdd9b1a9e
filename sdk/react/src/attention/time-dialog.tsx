// Chooses a time in the future.

import type { Millis } from "messenger-sdk/chat";
import { useState, type ReactElement, type ReactNode } from "react";
import { useUi } from "../shared/context.js";
import { Dialog } from "../shared/dialog.js";
import { dateAndTime, fromField, PRESETS, toField } from "./times.js";
import { explainLater, wordsIn } from "./words.js";

/** Runs a dialog's action. The dialog closes if it succeeds, and otherwise stays open with the reason. */
export function useTimeAction(action: (at: Millis) => Promise<unknown>) {
  const ui = useUi();
  const [isBusy, setBusy] = useState(false);
  const [problem, setProblem] = useState("");
  const submit = (at: Millis | null): void => {
    setProblem(at === null ? wordsIn(ui).timeOutOfRange : "");
    if (at === null || isBusy) return;
    const dialog = ui.dialogs.peek().at(-1);
    // The user may close the dialog during the request.
    const isOpen = (): boolean => ui.dialogs.peek().at(-1) === dialog;
    setBusy(true);
    action(at)
      .then(
        () => isOpen() && ui.closeDialog(),
        (error: unknown) => (isOpen() ? setProblem(explainLater(ui, error)) : ui.notify(explainLater(ui, error))),
      )
      .finally(() => setBusy(false));
  };
  const alert = problem !== "" && (
    <p className="wrong" role="alert">
      {problem}
    </p>
  );
  return { isBusy, alert, submit };
}

export function TimeField({ value, onChange }: { value: string; onChange: (value: string) => void }): ReactElement {
  return (
    <label className="field grow">
      <span>{wordsIn(useUi()).dateAndTime}</span>
      <input type="datetime-local" className="input" required value={value} onInput={(event) => onChange(event.currentTarget.value)} />
    </label>
  );
}

interface TimeDialogProps {
  title: string;
  onPick: (at: Millis) => Promise<unknown>;
  /** A time that the user has already named. It replaces the presets. */
  proposed?: Millis | null;
  children?: ReactNode;
}

export function TimeDialog({ title, onPick, proposed = null, children }: TimeDialogProps): ReactElement {
  const ui = useUi();
  const words = wordsIn(ui);
  const [custom, setCustom] = useState(() => toField(proposed ?? PRESETS.tomorrow(Date.now())));
  const { isBusy, alert, submit } = useTimeAction(onPick);
  return (
    <Dialog title={title}>
      <form
        className="stack"
        aria-busy={isBusy}
        onSubmit={(event) => {
          event.preventDefault();
          event.stopPropagation();
          submit(fromField(custom, Date.now()));
        }}
      >
        {children}
        <ul className="presets" hidden={proposed !== null}>
          {(Object.keys(PRESETS) as (keyof typeof PRESETS)[]).map((name) => (
            <li key={name}>
              <button type="button" onClick={() => submit(PRESETS[name](Date.now()))}>
                <span className="grow">{words.presets[name]}</span>
                <span className="quiet small">{dateAndTime(ui.locale, PRESETS[name](Date.now()))}</span>
              </button>
            </li>
          ))}
        </ul>
        <div className="row custom-time">
          <TimeField value={custom} onChange={setCustom} />
          <button type="submit" className="button main">
            {words.setTime}
          </button>
        </div>
        {alert}
      </form>
    </Dialog>
  );
}
