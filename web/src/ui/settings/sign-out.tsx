// Confirms a sign-out, and explains what happens to the messages on this device.
//
// Invariant: the sign-out starts only if a check after the click finds no loss that the dialog has not displayed.

import { BackupDialog } from "#react/backup/backup";
import type { SignOutReport } from "messenger-sdk/chat";
import type { JSX } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { t } from "../../i18n";
import { td } from "../../i18n/dialogs";
import { dialogs } from "../../state/route";
import { attempt, call } from "../../state/store";
import { closeDialog, closeDialogs, Dialog, openDialog } from "../shared/dialog";

const UNKNOWN: SignOutReport = { messages: 0, drafts: 0, history: "unknown" };
/** The string for each state of the history, and how much may be lost in it. */
const HISTORY = {
  server: { text: "signOutHint", risk: 0 },
  backup: { text: "signOutBackedUp", risk: 0 },
  devices: { text: "signOutHint", risk: 1 },
  unknown: { text: "signOutUnknown", risk: 2 },
  incomplete: { text: "signOutIncomplete", risk: 2 },
  unsaved_key: { text: "signOutKeyUnsaved", risk: 3 },
  none: { text: "signOutLast", risk: 3 },
} as const;

function isWorse(now: SignOutReport, shown: SignOutReport): boolean {
  const hasMore = (["messages", "reactions", "drafts"] as const).some((kind) => (now[kind] ?? 0) > (shown[kind] ?? 0));
  return hasMore || HISTORY[now.history].risk > HISTORY[shown.history].risk;
}

function Losses({ messages, reactions = 0, drafts, history }: SignOutReport): JSX.Element {
  const { text, risk } = HISTORY[history];
  return (
    <>
      {messages > 0 && <p class="wrong">{td().signOutUnsent(messages)}</p>}
      {reactions > 0 && <p class="wrong">{td().signOutReactions(reactions)}</p>}
      {drafts > 0 && <p class="wrong">{td().signOutDrafts(drafts)}</p>}
      <p class={risk > 1 ? "wrong" : "quiet"}>{td()[history === "backup" && messages + drafts > 0 ? "signOutRestBackedUp" : text]}</p>
    </>
  );
}

export function SignOut(): JSX.Element {
  // It is `null` during a check.
  const [report, setReport] = useState<SignOutReport | null>(null);
  const latest = useRef(0);
  /** `accepted` is the report with which the user confirmed the sign-out. */
  const check = async (accepted: SignOutReport | null = null): Promise<void> => {
    const turn = ++latest.current;
    setReport(null);
    const now = await call("prepareSignOut", { send: accepted === null }).catch(() => UNKNOWN);
    if (turn !== latest.current) return;
    if (accepted === null || isWorse(now, accepted)) return setReport(now);
    closeDialog();
    await attempt("signOut", {}).then(closeDialogs);
  };
  // The user may turn on the backup in the dialog above this one. Closing or covering this one cancels a sign-out that is being checked.
  useLayoutEffect(() => {
    void check();
    return () => void latest.current++;
  }, [dialogs.value.length]);
  const history = report?.history;
  const canRetry = report !== null && (report.messages > 0 || history === "unknown" || history === "incomplete");
  return (
    <Dialog
      title={td().signOutAsk}
      footer={
        <>
          <button type="button" class="button" onClick={closeDialog}>{t().cancel}</button>
          <button type="button" class="button danger" disabled={report === null} onClick={() => void check(report)}>{td().signOut}</button>
        </>
      }
    >
      <div class="stack">
        <div class="stack" aria-live="polite">{report === null ? <p class="quiet">{td().signOutChecking}</p> : <Losses {...report} />}</div>
        {canRetry && <button type="button" class="button" onClick={() => void check()}>{t().retry}</button>}
        <button type="button" class={`button ${history === "none" || history === "unsaved_key" ? "main" : ""}`} onClick={() => openDialog(<BackupDialog />)}>{history === "backup" ? td().showKey : td().backUpFirst}</button>
      </div>
    </Dialog>
  );
}
