// Compares safety numbers: by eye, by phone, or by camera.

import { Verify as SafetyNumber } from "#react/security/verify";
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { t } from "../../i18n";
import { td } from "../../i18n/dialogs";
import { Icon } from "#react/shared/icons";
import { canScan, Code, Scanner } from "../shared/qr";

/** Before the digits in a code, so that others' codes are told apart. */
const PREFIX = "messenger-safety:";

export function Verify({ user }: { user: string }): JSX.Element {
  const [scanning, setScanning] = useState(false);
  const [matches, setMatches] = useState<boolean | null>(null);
  const compare = (number: string, digits: JSX.Element): JSX.Element => {
    const code = PREFIX + number.replace(/\D/g, "");
    return (
      <>
        {scanning && matches === null ? (
          <Scanner prefix={PREFIX} onResult={(text) => setMatches(text === code)} />
        ) : (
          <Code text={code} label={td().safetyNumber} />
        )}
        {matches !== null && (
          <p class={matches ? "seal" : "wrong"} role="alert">
            {matches ? td().scanMatch : td().scanDiffers}
          </p>
        )}
        {digits}
        {canScan() && (
          <button
            type="button"
            class="button"
            onClick={() => {
              setMatches(null);
              setScanning(!scanning);
            }}
          >
            <Icon name="eye" size={18} />
            {scanning ? t().cancel : td().scan}
          </button>
        )}
      </>
    );
  };
  return <SafetyNumber user={user}>{compare}</SafetyNumber>;
}
