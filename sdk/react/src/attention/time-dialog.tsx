// Chooses a time in the future.

import type { Millis } from "messenger-sdk/chat";
import { useEffect, useId, useRef, useState, type ReactElement, type ReactNode } from "react";
import { useUi } from "../shared/context.js";
import { Dialog } from "../shared/dialog.js";
import { focus } from "../shared/dom.js";
import { dateAndTime, fromField, inFull, PRESETS, toField } from "./times.js";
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
  /** Disables the presets, which skip the form's validation. */
  isIncomplete?: boolean;
  children?: ReactNode;
}

export function TimeDialog({ title, onPick, proposed = null, isIncomplete, children }: TimeDialogProps): ReactElement {
  const ui = useUi();
  const words = wordsIn(ui);
  const [custom, setCustom] = useState(() => toField(proposed ?? PRESETS.tomorrow(Date.now())));
  const { isBusy, alert, submit } = useTimeAction(onPick);
  const at = fromField(custom, Date.now());
  const confirm = useRef<HTMLButtonElement>(null);
  useEffect(() => void (proposed !== null && focus(confirm.current)), []);
  const readingId = useId();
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
              <button type="button" disabled={isIncomplete} onClick={() => submit(PRESETS[name](Date.now()))}>
                <span className="grow">{words.presets[name]}</span>
                <span className="quiet small">{dateAndTime(ui.locale, PRESETS[name](Date.now()))}</span>
              </button>
            </li>
          ))}
        </ul>
        {proposed !== null && (
          <div id={readingId} className="understood-time">
            <p className="name" aria-live="polite">
              {at === null ? words.timeOutOfRange : inFull(ui.locale, at, Date.now())}
            </p>
            <p className="quiet small">{words.checkTime}</p>
          </div>
        )}
        <div className="row custom-time">
          <TimeField value={custom} onChange={setCustom} />
          <button ref={confirm} type="submit" className="button main" aria-describedby={proposed === null ? undefined : readingId}>
            {words.setTime}
          </button>
        </div>
        {alert}
      </form>
    </Dialog>
  );
}
