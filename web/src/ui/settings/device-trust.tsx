// The account key's state, and the ways to change it.

import { Confirm } from "#react/security/device-trust";
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { td } from "../../i18n/dialogs";
import { call, explain, say } from "../../state/store";
import { RestoreDialog } from "#react/backup/restore";
import { openDialog } from "../shared/dialog";
import { Entry } from "../shared/entries";
import { Icon } from "#react/shared/icons";
import { moreIcons } from "#react/shared/more-icons";

/** Shows whether this device has the account key, and offers to link the device or to reset the key. */
export function AccountKey(): JSX.Element {
  const [isLinked, setLinked] = useState<boolean | null>(null);
  const [wrong, setWrong] = useState("");
  const load = (): void => void call("hasAccountKey", {}).then(setLinked, (error: unknown) => setWrong(explain(error)));
  useEffect(load, []);
  const reset = async (): Promise<void> => {
    await call("resetAccountKey", {});
    say(td().accountKeyReset);
    load();
  };
  return (
    <>
      <h3 class="part">{td().accountKey}</h3>
      {wrong !== "" && <p class="wrong" role="alert">{wrong}</p>}
      {isLinked !== null && (
        <>
          <p class={isLinked ? "seal good" : "seal"}><Icon name={isLinked ? moreIcons.shield : "alert"} size={18} />{isLinked ? td().linked : td().notLinked}</p>
          <p class="quiet small">{isLinked ? td().linkedHint : td().notLinkedHint}</p>
          <ul class="entries">
            {!isLinked && <Entry icon={moreIcons.device} label={td().linkDevice} open={() => openDialog(<RestoreDialog />)} />}
            <Entry icon="lock" label={td().resetAccountKey} danger open={() => openDialog(<Confirm title={td().resetAccountKeyAsk} hints={td().resetAccountKeyHints} action={td().resetAccountKey} run={reset} />)} />
          </ul>
        </>
      )}
    </>
  );
}
