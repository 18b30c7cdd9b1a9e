// Dialogs that decide which devices the account trusts: removing or approving a device.

import { useState, type ReactElement } from "react";
import { isClosed, useUi } from "../shared/context.js";
import { Dialog } from "../shared/dialog.js";
import { wordsOf } from "../strings/words.js";

interface ConfirmProps {
  title: string;
  hints: readonly string[];
  action: string;
  run(): Promise<unknown>;
}

/** A confirmation that stays open until its action has succeeded, so that a failure cannot be missed. */
export function Confirm({ title, hints, action, run }: ConfirmProps): ReactElement {
  const { t, explain, closeDialog } = useUi();
  const [isBusy, setBusy] = useState(false);
  const [wrong, setWrong] = useState("");
  const confirm = (): void => {
    setBusy(true);
    setWrong("");
    run().then(closeDialog, (error: unknown) => {
      setBusy(false);
      if (!isClosed(error)) setWrong(explain(error));
    });
  };
  return (
    <Dialog title={title}>
      <div className="stack">
        {hints.map((hint) => (
          <p key={hint}>{hint}</p>
        ))}
        {wrong !== "" && (
          <p className="wrong" role="alert">
            {wrong}
          </p>
        )}
        <div className="row">
          <button type="button" className="button grow" disabled={isBusy} onClick={closeDialog}>
            {t.cancel}
          </button>
          <button type="button" onClick={confirm} className="button danger grow" disabled={isBusy}>
            {action}
          </button>
        </div>
      </div>
    </Dialog>
  );
}

export function RemoveDevice({ device, name }: { device: string; name: string }): ReactElement {
  const { chat, t } = useUi();
  const words = wordsOf(t);
  return (
    <Confirm
      title={words.removeDeviceAsk}
      hints={[...words.removeDeviceHints(name), words.removeDeviceLoss]}
      action={words.unverified.remove}
      run={() => chat.call("removeDevice", { device })}
    />
  );
}

export function ApproveDevice({ device, name }: { device: string; name: string }): ReactElement {
  const { chat, t } = useUi();
  const words = wordsOf(t);
  return (
    <Confirm
      title={words.approveDeviceAsk}
      hints={words.approveDeviceHints(name)}
      action={words.approveDevice}
      run={() => chat.call("approveDevice", { device })}
    />
  );
}
