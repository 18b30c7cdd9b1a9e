// Maps each call of a page to the module that handles it.

import { loadOffline } from "../chunks.js";
import type { Engine } from "../engine.js";
import type { Handlers } from "./calls.js";
import { conversationHandlers, type ConversationCall } from "./conversation-handlers.js";
import { listHandlers, type ListCall } from "./list-handlers.js";

// The handlers of these calls are loaded on first use.
const DEVICES = [
  "safety", "verified", "approveDevice", "hasAccountKey", "resetAccountKey", "sendAgain", "dismissKeys", "backup", "beginBackup",
  "endBackup", "restore", "decline", "askForMessages", "asked", "confirmLink", "asking", "offerMessages", "isShown", "giveMessages",
  "keySaved", "cancelLink", "startOver",
] as const;
const LOOKUPS = ["kinds", "commands", "findMessages", "searchServer", "versions", "reactions", "resolveMessages", "readableText", "findGroups", "unmentioned"] as const;
const MANAGEMENT = ["direct", "group", "addMembers", "membership", "approveMember", "continueGroup", "revokeGrant", "removeMember", "leave", "disappear", "findPeople", "saveProfile", "rename", "blocks", "block", "report", "removeDevice", "reopenKeyStore"] as const;
const MESSAGING = ["sendNow", "resend", "discard", "remove", "pin", "settings", "deleteForMe", "markUnread", "replyThread", "replies", "neighbours", "media"] as const;
const WORKSPACE = ["loadSections", "editSections", "directory", "saveStatus", "members", "recipients", "loadLimits", "loadPreview", "presence", "watch"] as const;
export type WorkspaceCall = (typeof WORKSPACE)[number];
const EMBEDS = ["vote", "syncVote", "closePoll", "pollVotes", "removeLinkPreview"] as const;
export type EmbedCall = (typeof EMBEDS)[number];
const BOTS = ["syncStream", "stopStream", "runCommand", "click", "submitForm", "closeForm", "dismissPrivate", "runShortcut", "reportAppEvent"] as const;
export type BotCall = (typeof BOTS)[number];
export type DeviceCall = (typeof DEVICES)[number];
export type LookupCall = (typeof LOOKUPS)[number];
export type ManagementCall = (typeof MANAGEMENT)[number];
export type MessagingCall = (typeof MESSAGING)[number];

/** Returns handlers that load their implementation when they are called. */
export function onDemand<H, N extends keyof H>(names: readonly N[], load: () => Promise<H>): Pick<H, N> {
  const handlers = names.map((name) => [name, async (args: never): Promise<unknown> => ((await load())[name] as (args: never) => unknown)(args)]);
  return Object.fromEntries(handlers) as Pick<H, N>;
}

export function onDemandHandlers(engine: Engine): Omit<Handlers, ListCall | ConversationCall> {
  return {
    ...onDemand(BOTS, async () => (await engine.loadBots()).handlers),
    ...onDemand(DEVICES, async () => (await import("../devices/handlers.js")).deviceHandlers(engine)),
    ...onDemand(EMBEDS, async () => (await loadOffline()).embedHandlers(engine)),
    ...onDemand(LOOKUPS, async () => (await loadOffline()).lookupHandlers(engine)),
    ...onDemand(MANAGEMENT, async () => (await import("../threads/management.js")).managementHandlers(engine)),
    ...onDemand(MESSAGING, async () => (await loadOffline()).messagingHandlers(engine)),
    ...onDemand(WORKSPACE, async () => (await import("../workspace/handlers.js")).workspaceHandlers(engine)),
    file: async (args) => (await engine.files()).file(args),
    part: async (args) => (await engine.files()).part(args),
    react: async (change) => (await engine.loadReactions()).add(change),
    prepareSignOut: async ({ send }) => (await loadOffline()).prepareSignOut(engine, send),
  };
}

/** Returns the handlers of all calls. `createChat` does not use it, so that the last group stays out of the initial bundle. */
export function handlersOf(engine: Engine): Handlers {
  return { ...listHandlers(engine), ...conversationHandlers(engine), ...onDemandHandlers(engine) };
}
