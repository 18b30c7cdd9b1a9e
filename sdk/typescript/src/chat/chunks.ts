// The engine's two groups of on-demand modules. A group costs one request, and one entry in the initial bundle's table of chunks.

export const loadOffline = (): Promise<typeof import("./offline.js")> => import("./offline.js");
export const loadBackground = (): Promise<typeof import("./background.js")> => import("./background.js");
