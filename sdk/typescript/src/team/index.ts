/** Group administration, invite links, channels, retention and server administration. Import it as `messenger-sdk/team`. */
export * from "./channels.js";
export * from "./groups.js";
export * from "./invites.js";
export * from "./retention.js";
export * from "./access-changes.js";
export * from "./link-requests.js";
export * from "./admin.js";
export * from "./audit.js";
export * from "./compliance.js";
export * from "./directories.js";
export * from "./imported-people.js";
export * from "./user-groups.js";
export * from "./emoji.js";
export * from "./two-factor.js";
