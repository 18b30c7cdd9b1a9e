// Notes on the sign-in page that this browser holds locked messages, and lets the user delete them.

import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { discard, retainedDevices, type Retained } from "../../account/retained";
import { t } from "../../i18n";
import { td } from "../../i18n/dialogs";
import { explain, say } from "../../state/store";
import { ask } from "../shared/dialog";

export function RetainedNote(): JSX.Element | null {
  const [devices, setDevices] = useState<readonly Retained[]>([]);
  const load = (): void => void retainedDevices().then(setDevices, () => undefined);
  useEffect(load, []);
  if (devices.length === 0) return null;
  const remove = (): void => void Promise.all(devices.map(({ user, device }) => discard(user, device))).then(load, (error: unknown) => say(explain(error)));
  const lost = devices.reduce((sum, device) => sum + (device.lost ?? 0), 0);
  return (
    <p class="quiet">
      {lost > 0 && <span class="danger">{td().unsentLost(lost)} </span>}
      {td().retained} <button type="button" class="link" onClick={() => ask(td().discardRetainedAsk, td().discardRetainedHint, t().delete, remove)}>{td().discardRetained}</button>
    </p>
  );
}
