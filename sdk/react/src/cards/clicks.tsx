// Reports the clicks in one card or form to its bot.
//
// Invariant: one click is in flight at a time, and it is never repeated without the user.

import type { CardConfirmation } from "messenger-sdk";
import { failureOf, type Args, type ClickSource, type FormValues } from "messenger-sdk/chat";
import { printable } from "messenger-sdk/text";
import { useRef, useState, type ReactElement } from "react";
import { isClosed, useUi, type Ui } from "../shared/context.js";
import { Dialog } from "../shared/dialog.js";
import cards from "../strings/generated/cards.js";
import { stringsOf } from "../strings/index.js";

export interface Clicks {
  /** The element that is waiting for the bot. */
  pending: { block: string; element: string } | null;
  problem: string;
  /** The user can no longer act in the conversation. */
  isDisabled: boolean;
  /** Resolves with whether the bot accepted the click. */
  send(block: string, element: string, values?: string[]): Promise<boolean>;
  /** Opens `href`, unless the browser does, and reports the click. Errors are ignored, because the sender may be a webhook. */
  follow(href: string | null, block: string, element: string, values?: string[]): void;
}

export function explainInteraction(ui: Ui, error: unknown): string {
  const sentences: Record<string, string> = stringsOf(ui.t, cards).errors;
  return isClosed(error) ? "" : (sentences[failureOf(error).code] ?? ui.explain(error));
}

/** Displays the failure of a request to an app as a notice. */
export function notifyFailure(ui: Ui, error: unknown): undefined {
  if (!isClosed(error)) ui.notify(explainInteraction(ui, error));
}

export function runShortcut(ui: Ui, args: Args<"runShortcut">): void {
  ui.chat.call("runShortcut", args).catch((error: unknown) => notifyFailure(ui, error));
}

/** Without a `source`, the controls are disabled. `inputs` returns the values of a form. */
export function useClicks(source: ClickSource | undefined, inputs?: () => FormValues): Clicks {
  const ui = useUi();
  const [state, setState] = useState<Pick<Clicks, "pending" | "problem">>({ pending: null, problem: "" });
  // A confirmation calls `send` of an earlier render.
  const latest = useRef({ source, inputs, isBusy: false });
  Object.assign(latest.current, { source, inputs });
  const send: Clicks["send"] = async (block, element, values) => {
    const { source: on, inputs, isBusy } = latest.current;
    if (on === undefined || isBusy) return false;
    latest.current.isBusy = true;
    setState({ pending: { block, element }, problem: "" });
    try {
      await ui.chat.call("click", { on, block, element, values, inputs: inputs?.() });
      setState({ pending: null, problem: "" });
      return true;
    } catch (error) {
      setState({ pending: null, problem: explainInteraction(ui, error) });
      return false;
    } finally {
      latest.current.isBusy = false;
    }
  };
  const follow: Clicks["follow"] = (href, block, element, values) => {
    const { source: on, inputs } = latest.current;
    if (href !== null) window.open(href, "_blank", "noopener,noreferrer");
    if (on) ui.chat.call("click", { on, block, element, values, inputs: inputs?.() }).catch(() => undefined);
  };
  return { ...state, isDisabled: source === undefined, send, follow };
}

export function ClickStatus({ clicks }: { clicks: Clicks }): ReactElement {
  const { t } = useUi();
  return (
    <>
      <span className="sr" aria-live="polite">
        {clicks.pending && stringsOf(t, cards).waiting}
      </span>
      {clicks.problem && (
        <p className="wrong" role="alert">
          {clicks.problem}
        </p>
      )}
    </>
  );
}

/** Calls `run` once the user has confirmed, or immediately if the bot requested no confirmation. */
export function confirmed({ t, openDialog, closeDialog }: Ui, confirm: CardConfirmation | null | undefined, run: () => void): void {
  if (!confirm) return run();
  const words = stringsOf(t, cards);
  const accept = (): void => {
    closeDialog();
    run();
  };
  const footer = (
    <>
      <button type="button" className="button" onClick={closeDialog}>
        {printable(confirm.cancel_label ?? t.cancel)}
      </button>
      <button type="button" className={confirm.danger ? "button danger" : "button main"} onClick={accept}>
        {printable(confirm.confirm_label ?? words.confirm)}
      </button>
    </>
  );
  openDialog(
    <Dialog title={printable(confirm.title ?? words.confirmAsk)} footer={footer}>
      <p className="bot-confirm" dir="auto">
        {confirm.text}
      </p>
    </Dialog>,
  );
}
