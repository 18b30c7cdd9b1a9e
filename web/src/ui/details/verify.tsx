// Compares safety numbers: by eye, by phone, or by camera.

import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { SafetyNumber } from "messenger-sdk/chat";
import { t } from "../../i18n";
import { td } from "../../i18n/dialogs";
import { attempt, call, explain, nameOf } from "../../state/store";
import { closeDialog, Dialog } from "../shared/dialog";
import { Icon } from "../shared/icons";
import { canScan, Code, Scanner } from "../shared/qr";

/** Before the digits in a code, so that others' codes are told apart. */
const PREFIX = "messenger-safety:";

export function Verify({ user }: { user: string }): JSX.Element {
  const [safety, setSafety] = useState<SafetyNumber | null>(null);
  const [wrong, setWrong] = useState("");
  const [scanning, setScanning] = useState(false);
  const [matches, setMatches] = useState<boolean | null>(null);
  useEffect(() => {
    call("safety", { user }).then(setSafety, (error: unknown) => setWrong(explain(error)));
  }, [user]);
  const name = nameOf(user);
  const number = safety?.number ?? null;
  const code = number === null ? "" : PREFIX + number.replace(/\D/g, "");
  const confirm = async (): Promise<void> => {
    if (number !== null && (await attempt("verified", { user, number })) !== undefined) closeDialog();
  };
  return (
    <Dialog title={td().verify} footer={number === null ? undefined : <button type="button" class="button main" onClick={() => void confirm()}><Icon name="check" size={18} />{td().markVerified}</button>}>
      {wrong !== "" && <p class="wrong" role="alert">{wrong}</p>}
      {safety === null && wrong === "" && <p class="quiet">{t().loading}</p>}
      {safety !== null && number === null && <p>{td().noDevice(name)}</p>}
      {number !== null && (
        <div class="safety">
          {safety?.verified === true && <p class="seal"><Icon name="shield" size={18} />{td().verified}</p>}
          {safety?.changed === true && <p class="wrong">{td().safetyChanged}</p>}
          <p class="quiet small">{td().safetyHint(name)} {td().safetyStays(name)}</p>
          {safety !== null && safety.unsigned > 0 && <p class="small">{td().safetyUnsigned(name, safety.unsigned)}</p>}
          {scanning && matches === null ? <Scanner prefix={PREFIX} onResult={(text) => setMatches(text === code)} /> : <Code text={code} label={td().safetyNumber} />}
          {matches !== null && <p class={matches ? "seal" : "wrong"} role="alert">{matches ? td().scanMatch : td().scanDiffers}</p>}
          <p class="digits" aria-label={td().safetyNumber}>{number.split(" ").map((group, index) => <span key={index}>{group}</span>)}</p>
          {canScan() && <button type="button" class="button" onClick={() => { setMatches(null); setScanning(!scanning); }}><Icon name="eye" size={18} />{scanning ? t().cancel : td().scan}</button>}
        </div>
      )}
    </Dialog>
  );
}
