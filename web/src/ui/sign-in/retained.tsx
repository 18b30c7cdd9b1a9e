// Explains on the sign-in page why the session may have ended and what became of the messages, and lets the user delete a locked copy.
//
// Invariant: the text is true for every cause, because the server's rejection of a token does not name one.

import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { discard, retainedDevices, type Retained } from "../../account/retained";
import { t } from "../../i18n";
import { td } from "../../i18n/dialogs";
import { explain, say, signedOut } from "../../state/store";
import { ask } from "../shared/dialog";

export function RetainedNote(): JSX.Element | null {
  const [devices, setDevices] = useState<readonly Retained[]>();
  // A browser without storage has retained nothing.
  const load = (): void => void retainedDevices().then(setDevices, () => setDevices([]));
  useEffect(load, []);
  if (devices === undefined) return null;
  const remove = (): void =>
    void Promise.all(devices.map(({ user, device }) => discard(user, device))).then(load, (error: unknown) => say(explain(error)));
  const lost = devices.reduce((sum, device) => sum + (device.lost ?? 0), 0);
  const reason = signedOut.value;
  return (
    <>
      {reason === "device_revoked" && <p class="quiet">{td().sessionEnded}</p>}
      {devices.length === 0 && Boolean(reason) && reason !== "account_deleted" && <p class="quiet">{td().notRetained}</p>}
      {devices.length > 0 && (
        <p class="quiet">
          {lost > 0 && <span class="danger">{td().unsentLost(lost)} </span>}
          {td().retained} {td().retainedLost} {td().retainedUnlocks}{" "}
          <button type="button" class="link" onClick={() => ask(td().discardRetainedAsk, td().discardRetainedHint, t().delete, remove)}>
            {td().discardRetained}
          </button>
        </p>
      )}
    </>
  );
}
