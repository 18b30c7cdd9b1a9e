// The on-demand modules that the engine needs without a connection. It fetches them once it has one.
//
// Only a page with a service worker could fetch them later. Add a module here if one of its calls works offline.

export { checkSignOut } from "./devices/sign-out-check.js";
export { prepareSignOut } from "./devices/sign-out.js";
export { DeviceFiles } from "./files/index.js";
export { eraseExpired } from "./history/expiry.js";
export { embedHandlers, pollOf } from "./messages/embeds.js";
export { findQueued } from "./messages/interrupted-send.js";
export { lookupHandlers } from "./messages/lookups.js";
export { forwardOf, messagingHandlers, moveWaiting } from "./messages/messaging.js";
export { Reactions } from "./messages/reactions.js";
export { withMembersMentioned } from "./messages/usernames.js";
export { onDemandHandlers } from "./tabs/handlers.js";
export { keepTexts } from "./tabs/rejected-sends.js";
