// The public entry to the backup dialogs, whose code is loaded on demand.

import type { ReactElement } from "react";
import { extrasChunk } from "../chunks.js";
import { useLazy } from "../shared/lazy.js";

/** An icon button that opens the backup settings. Place it in `headerActions` or a `ChatSurface`. The chat must have encryption. */
export function BackupButton(): ReactElement | null {
  const extras = useLazy(extrasChunk);
  return extras ? <extras.OpenBackup /> : null;
}
