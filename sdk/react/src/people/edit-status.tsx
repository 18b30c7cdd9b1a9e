// Opens the status form, which is loaded on demand.

import { workspaceChunk } from "../chunks.js";
import { useUi } from "../shared/context.js";
import { withLazy } from "../shared/lazy.js";

/** Returns a function that opens the dialog in which the user sets their status. */
export function useStatusDialog(): () => void {
  const { openDialog, fail } = useUi();
  return () => withLazy(workspaceChunk, ({ StatusDialog }) => openDialog(<StatusDialog />), fail);
}
