// Warns that an unverified device of the user's account receives their messages. The warning cannot be dismissed.

import { BACKUP_DEVICE, type AskingDevice, type UnverifiedDevice } from "messenger-sdk/chat";
import type { ReactElement } from "react";
import { LinkDialog } from "../backup/link.js";
import { wordsIn } from "../backup/shared.js";
import { useStore } from "../hooks/store.js";
import { useUi, type Ui } from "../shared/context.js";
import { Icon } from "../shared/icons.js";
import { replaceable } from "../shared/parts.js";
import { wordsOf } from "../strings/words.js";
import { RemoveDevice } from "./device-trust.js";

export interface DeviceWarningProps {
  /** Replaces the dialog that links a device that is requesting the message history. */
  onLink?: (device: UnverifiedDevice) => void;
}

/** A device with a token of another issuer has only an id, which is shortened if it is random. */
export function deviceName(ui: Ui, { device, type, platform }: AskingDevice): string {
  // This id is listed only if the account key has not signed the device.
  if (device === BACKUP_DEVICE) return wordsIn(ui).unverifiedBackup;
  if (type !== null && platform) return wordsOf(ui.t).browserOn(type, platform);
  return type ?? platform ?? wordsIn(ui).unnamedDevice(/^[\da-f-]{16,}$/.test(device) ? device.slice(0, 6) : device);
}

export const DeviceWarning = /* @__PURE__ */ replaceable("DeviceWarning", function DeviceWarning({ onLink }): ReactElement | null {
  const ui = useUi();
  const { chat, t, openDialog, when } = ui;
  const words = wordsOf(t);
  const devices = useStore(chat.unverified);
  const asking = useStore(chat.asking);
  // A device that is being linked comes first, so that its request is not hidden behind other warnings.
  const requester = devices.find(({ device }) => asking.some((other) => other.device === device));
  const device = requester ?? devices.at(-1);
  if (device === undefined) return null;
  const name = device.name ?? deviceName(ui, device);
  const strings = words.unverified;
  const link = (): void => (requester && onLink ? onLink(device) : openDialog(<LinkDialog device={device.device} name={name} />));
  return (
    <div className="warning account" role="alert">
      <Icon name="alert" />
      <span className="grow small">
        <strong>{strings.title(devices.length)}</strong> <bdi>{name}</bdi>
        {device.signedIn !== null && ` (${strings.signedIn(when(device.signedIn))})`}{" "}
        {requester === undefined ? strings.receives : strings.requests}
      </span>
      <span className="actions">
        <button type="button" className={requester ? "button main" : "button"} onClick={link}>
          {strings.approve}
        </button>
        <button type="button" className="button danger" onClick={() => openDialog(<RemoveDevice device={device.device} name={name} />)}>
          {strings.remove}
        </button>
      </span>
    </div>
  );
});
