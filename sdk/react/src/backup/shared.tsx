// What the backup, restore and link dialogs share: strings, error handling and small pieces.

import { failureOf } from "messenger-sdk/chat";
import { useState, type ReactElement, type ReactNode } from "react";
import { isClosed, useUi, type Ui } from "../shared/context.js";
import { Icon, type IconName } from "../shared/icons.js";
import backup from "../strings/generated/backup.js";
import { stringsOf } from "../strings/index.js";

export const POLL_MS = 1_000;
/** A link request expires after this time. */
export const LINK_WITHIN_MS = 10 * 60_000;

export const pause = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, POLL_MS));
export const wordsIn = ({ t }: Ui): typeof backup.en => stringsOf(t, backup);

export function explainBackup(ui: Ui, error: unknown): string {
  const sentences: Record<string, string> = wordsIn(ui).backupErrors;
  return isClosed(error) ? "" : (sentences[failureOf(error).code] ?? ui.explain(error));
}

/** Tracks an action that the user started, and explains its failure in `problem`. */
export function useAction(): { isBusy: boolean; problem: string; run(action: () => Promise<unknown>): void } {
  const ui = useUi();
  const [state, setState] = useState({ isBusy: false, problem: "" });
  const run = (action: () => Promise<unknown>): void => {
    setState({ isBusy: true, problem: "" });
    action().then(
      () => setState({ isBusy: false, problem: "" }),
      (error: unknown) => setState({ isBusy: false, problem: explainBackup(ui, error) }),
    );
  };
  return { ...state, run };
}

export function Problem({ text }: { text: string }): ReactElement | null {
  return text === "" ? null : (
    <p className="wrong" role="alert">
      {text}
    </p>
  );
}

export function Progress({ text }: { text: string }): ReactElement {
  return (
    <p className="quiet" role="status">
      {text}
    </p>
  );
}

interface ChoiceProps {
  icon: IconName;
  label: string;
  hint?: string;
  disabled?: boolean;
  onClick(): void;
}

export function Choice({ icon, label, hint, disabled, onClick }: ChoiceProps): ReactElement {
  return (
    <button type="button" className="button" disabled={disabled} onClick={onClick}>
      <Icon name={icon} />
      <span className="lines">
        {label} {hint !== undefined && <span className="quiet small">{hint}</span>}
      </span>
      <Icon name="forward" size={18} />
    </button>
  );
}

export function Checkbox({ label, checked, onChange }: { label: string; checked: boolean; onChange(on: boolean): void }): ReactElement {
  return (
    <label className="box">
      <input type="checkbox" checked={checked} onChange={(event) => onChange(event.currentTarget.checked)} />
      <span>{label}</span>
    </label>
  );
}

export function Success({ action, children }: { action: string; children: ReactNode }): ReactElement {
  const { closeDialogs } = useUi();
  return (
    <div className="safety" role="status">
      <span className="avatar h2">
        <Icon name="check" size={28} />
      </span>
      {children}
      <button type="button" className="button main" onClick={closeDialogs}>
        {action}
      </button>
    </div>
  );
}
