// The modules that are loaded on demand. `offline.ts` fetches them in the background.

import type { Lazy } from "./shared/lazy.js";

export const filesChunk: Lazy<typeof import("./files/index.js")> = { load: () => import("./files/index.js") };
export const cardsChunk: Lazy<typeof import("./cards/index.js")> = { load: () => import("./cards/index.js") };
export const embedsChunk: Lazy<typeof import("./embeds/index.js")> = { load: () => import("./embeds/index.js") };
export const extrasChunk: Lazy<typeof import("./extras.js")> = { load: () => import("./extras.js") };
export const highlightChunk: Lazy<typeof import("./text/highlight.js")> = { load: () => import("./text/highlight.js") };
export const membershipChunk: Lazy<typeof import("./security/membership.js")> = { load: () => import("./security/membership.js") };
export const menusChunk: Lazy<typeof import("./menus.js")> = { load: () => import("./menus.js") };
export const workspaceChunk: Lazy<typeof import("./workspace.js")> = { load: () => import("./workspace.js") };
