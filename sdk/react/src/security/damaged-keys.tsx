// Reports that the key store cannot be opened, and offers to try again or to replace it. Loaded on demand.

import type { ReactElement } from "react";
import { useUi } from "../shared/context.js";
import { Dialog } from "../shared/dialog.js";
import { Icon } from "../shared/icons.js";
import repair from "../strings/generated/repair.js";
import { stringsOf } from "../strings/index.js";

export function DamagedKeys({ error }: { error: string }): ReactElement {
  const { t, attempt, openDialog, closeDialog } = useUi();
  const words = stringsOf(t, repair);
  const reopen = (reset: boolean): void => {
    closeDialog();
    void attempt("reopenKeyStore", { reset });
  };
  // The store is intact, so a reset must not be offered.
  if (error === "in_use") {
    return (
      <p className="notice" role="alert">
        <Icon name="alert" size={16} />
        <span className="grow">
          {words.inUse} {words.channelsWork}
        </span>
      </p>
    );
  }
  const footer = (
    <>
      <button type="button" className="button" onClick={() => reopen(false)}>
        {t.retry}
      </button>
      <button type="button" className="button danger" onClick={() => reopen(true)}>
        {words.reset}
      </button>
    </>
  );
  const dialog = (
    <Dialog title={words.restore} footer={footer}>
      <div className="stack">
        <p>{words.cause}</p>
        <p>{words.resetHint}</p>
        <p className="wrong">{words.loss}</p>
        <p className="quiet small" dir="ltr">
          {error}
        </p>
      </div>
    </Dialog>
  );
  return (
    <p className="notice" role="alert">
      <Icon name="alert" size={16} />
      <span className="grow">
        {t.errors.keys_damaged} {words.channelsWork}{" "}
        <button type="button" className="link" onClick={() => openDialog(dialog)}>
          {words.restore}
        </button>
      </span>
    </p>
  );
}
