// Confirms a sign-out, and explains what happens to the messages on this device.

import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { Copies } from "../../account/calls";
import { t } from "../../i18n";
import { td } from "../../i18n/dialogs";
import { dialogs } from "../../state/route";
import { attempt, call } from "../../state/store";
import { closeDialog, closeDialogs, Dialog, openDialog } from "../shared/dialog";
import { BackupDialog } from "#react/backup/backup";

export function SignOut(): JSX.Element {
  const [copies, setCopies] = useState<Copies | null>(null);
  // The user may turn on backup in the dialog above this one.
  useEffect(() => void call("copies", {}).then(setCopies, () => setCopies(null)), [dialogs.value.length]);
  const signOut = (): void => {
    closeDialog();
    void attempt("signOut", {}).then(closeDialogs);
  };
  const isLast = copies === "none";
  return (
    <Dialog
      title={td().signOutAsk}
      footer={
        <>
          <button type="button" class="button" onClick={closeDialog}>{t().cancel}</button>
          <button type="button" class="button danger" onClick={signOut}>{td().signOut}</button>
        </>
      }
    >
      <div class="stack">
        <p class={isLast ? "wrong" : "quiet"} aria-live="polite">{isLast ? td().signOutLast : copies === "backup" ? td().signOutBackedUp : td().signOutHint}</p>
        <button type="button" class={`button ${isLast ? "main" : ""}`} onClick={() => openDialog(<BackupDialog />)}>{copies === "backup" ? td().showKey : td().backUpFirst}</button>
      </div>
    </Dialog>
  );
}
