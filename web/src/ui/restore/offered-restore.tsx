// The restore dialog that opens after a sign-in on a new device. Once it is closed, it is not offered again.

import { RestoreDialog } from "#react/backup/restore";
import type { JSX } from "preact";
import { useEffect } from "preact/hooks";
import { call, offer } from "../../state/store";

export function OfferedRestore(): JSX.Element {
  useEffect(() => () => void (offer.peek() === "new" && call("decline", {}).catch(() => undefined)), []);
  return <RestoreDialog />;
}
