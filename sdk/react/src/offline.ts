// Fetches the on-demand modules of the components while there is a connection, so that the user can read and write without one.
//
// Only a page with a service worker could fetch them later. The first screen does not wait for them.

import { cardsChunk, embedsChunk, extrasChunk, filesChunk, highlightChunk, membershipChunk, menusChunk, workspaceChunk } from "./chunks.js";
import { withLazy, type Lazy } from "./shared/lazy.js";

const ignore = (): void => undefined;

/** Call it for each connection. A module that fails to load is requested again when it is used. */
export function loadOfflineModules(): void {
  const chunks: Lazy<unknown>[] = [
    menusChunk,
    filesChunk,
    extrasChunk,
    embedsChunk,
    membershipChunk,
    cardsChunk,
    workspaceChunk,
    highlightChunk,
  ];
  for (const chunk of chunks) withLazy(chunk, ignore, ignore);
  import("./composer/paste/index.js").catch(ignore);
}
