// Another device's request for this device's messages, and the names of devices.

import { deviceName } from "#react/security/device-warning";
import { signal } from "@preact/signals";
import type { JSX } from "preact";
import { t } from "../../i18n";
import { td } from "../../i18n/dialogs";
import type { AskingDevice } from "messenger-sdk/chat";
import { asking, unverified, ui } from "../../state/store";
import { openPage } from "../open-page";
import { Icon, IconButton } from "#react/shared/icons";

export const deviceLabel = (device: AskingDevice): string => deviceName(ui.value, device) ?? td().otherDevice;

/** Devices whose question was closed in this tab. */
const ignored = signal<readonly string[]>([]);

/** Shows a request for messages above the conversations. The request of an unverified device is part of its warning instead. */
export function AskingBanner(): JSX.Element | null {
  const device = asking.value.find((other) => !ignored.value.includes(other.device) && !unverified.value.some(({ device }) => device === other.device));
  if (device === undefined) return null;
  return (
    <div class="offer">
      <Icon name="device" />
      <span class="lines">
        <span class="name">{td().asksForMessages(deviceLabel(device))}</span>
        <button type="button" class="link" onClick={() => openPage(({ HandOver }) => <HandOver device={device} />)}>{td().handOver}</button>
      </span>
      <IconButton icon="close" label={t().close} onClick={() => (ignored.value = [...ignored.value, device.device])} />
    </div>
  );
}
