// Fetches the on-demand modules that the engine needs without a connection, while it still has one.
//
// Only a page with a service worker could fetch them later. Add a module here if one of its calls works offline.

/** Resolves when every attempt has ended. The engine calls it again for each connection. */
export function loadOfflineModules(): Promise<unknown> {
  return Promise.allSettled([
    import("./files/index.js"),
    import("./messages/messaging.js"),
    import("./messages/usernames.js"),
    import("./messages/embeds.js"),
    import("./messages/lookups.js"),
    import("./history/expiry.js"),
    import("./tabs/rejected-sends.js"),
    import("./devices/sign-out-check.js"),
    import("./devices/sign-out.js"),
  ]);
}
