// Adds device linking to the warning about an unverified device.

import { DeviceWarning as Warning } from "#react/security/device-warning";
import type { JSX } from "preact";
import { openPage } from "../open-page";

export function DeviceWarning(): JSX.Element {
  return <Warning onLink={(device) => openPage(({ HandOver }) => <HandOver device={device} />)} />;
}
