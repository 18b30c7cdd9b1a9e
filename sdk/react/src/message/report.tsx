// Reports a message, a conversation or a user to the server's moderators. Loaded on demand.

import { useId, useState, type ReactElement } from "react";
import { useUi, type Ui } from "../shared/context.js";
import { Dialog } from "../shared/dialog.js";
import actions from "../strings/generated/actions.js";
import { stringsOf } from "../strings/index.js";

const NOTE_MAX = 300;

type Subject = { message: string } | { thread: string } | { user: string };

function Report({ subject, isReadable }: { subject: Subject; isReadable: boolean }): ReactElement {
  const { chat, t, dialogs, closeDialog, notify, explain } = useUi();
  const words = stringsOf(t, actions);
  const name = useId();
  const [reason, setReason] = useState("");
  const [note, setNote] = useState("");
  const [problem, setProblem] = useState("");
  const [isBusy, setBusy] = useState(false);
  const send = async (): Promise<void> => {
    const dialog = dialogs.peek().at(-1);
    // The user may close the dialog during the request.
    const isOpen = (): boolean => dialogs.peek().at(-1) === dialog;
    setBusy(true);
    try {
      await chat.call("report", { user: null, thread: null, message: null, ...subject, reason, note: note.trim() });
      if (isOpen()) closeDialog();
      notify(words.reportSent);
    } catch (error) {
      (isOpen() ? setProblem : notify)(explain(error));
      setBusy(false);
    }
  };
  const footer = (
    <button type="button" className="button danger" disabled={isBusy || reason === ""} onClick={() => void send()}>
      {words.report}
    </button>
  );
  return (
    <Dialog title={words.report} footer={footer}>
      <div className="stack">
        <p className="quiet small">
          {words.reportHint} {"message" in subject && (isReadable ? words.reportShowsText : words.reportOmitsText)}
        </p>
        <div role="radiogroup" aria-label={words.reportReason}>
          {Object.entries(words.reasons).map(([value, label]) => (
            <label key={value} className="box">
              <input type="radio" name={name} checked={value === reason} onChange={() => setReason(value)} />
              {label}
            </label>
          ))}
        </div>
        <label className="field">
          <span>{words.reportNote}</span>
          <textarea
            className="input"
            dir="auto"
            rows={3}
            maxLength={NOTE_MAX}
            value={note}
            onInput={(event) => setNote(event.currentTarget.value)}
          />
        </label>
        {problem !== "" && (
          <p className="wrong" role="alert">
            {problem}
          </p>
        )}
      </div>
    </Dialog>
  );
}

/** `isReadable` is true for a message that the server can read, and that moderators will therefore see. */
export function openReport(ui: Ui, subject: Subject, isReadable = false): void {
  ui.openDialog(<Report subject={subject} isReadable={isReadable} />);
}
