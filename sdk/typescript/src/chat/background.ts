// The on-demand modules that bring the device up to date with the server in the background.
//
// Invariant: a frame is acknowledged even if these modules cannot be loaded.

export { reconcile } from "./history/reconcile.js";
export { eraseDeleted } from "./messages/erasing.js";
export { fetchImported } from "./messages/import-preview.js";
export { takeRestore } from "./history/restored.js";
export { loadFollowed } from "./threads/followed-list.js";
export { checkUnlisted } from "./threads/unlisted.js";
