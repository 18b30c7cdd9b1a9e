// Answers what pages ask of the engine.

import { draftOf } from "../model.js";
import type { Handlers } from "./calls.js";
import { listHandlers } from "./list-handlers.js";
import type { Engine } from "../engine.js";
import { Intake } from "../messages/intake.js";
import { NOTHING } from "../../messages/cleartext.js";
import { historyOf } from "../messages/history.js";
import { withDraft } from "../threads/drafts.js";
import { withPosition } from "../threads/threads.js";
import { takeFetched } from "../messages/fetched.js";

// The handlers of these calls are loaded on first use.
const DEVICES = [
  "safety", "verified", "approveDevice", "hasAccountKey", "resetAccountKey", "sendAgain", "dismissKeys", "backup", "beginBackup",
  "endBackup", "restore", "decline", "askForMessages", "asked", "confirmLink", "asking", "offerMessages", "isShown", "giveMessages",
  "keySaved", "cancelLink", "startOver",
] as const;
const LOOKUPS = ["kinds", "commands", "findMessages", "searchServer", "versions", "reactions", "resolveMessages", "readableText", "findGroups", "unmentioned"] as const;
const MANAGEMENT = ["direct", "group", "addMembers", "membership", "approveMember", "continueGroup", "revokeGrant", "removeMember", "leave", "disappear", "findPeople", "saveProfile", "rename", "blocks", "block", "report", "removeDevice", "reopenKeyStore"] as const;
const MESSAGING = ["sendNow", "resend", "discard", "remove", "pin", "settings", "deleteForMe", "markUnread", "replyThread", "replies", "neighbours", "media"] as const;
const WORKSPACE = ["loadSections", "editSections", "directory", "saveStatus", "members", "recipients", "loadLimits", "loadPreview"] as const;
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

export function handlersOf(engine: Engine): Handlers {
  const { api, contents, core, pending } = engine;
  const intake = new Intake(engine);

  /** Checks the thread, and turns typed names into mentions. */
  async function prepared(thread: string, text: string): Promise<string> {
    await engine.prepareSend(thread);
    if (!/@(?!\[)|＠/.test(text)) return text;
    return import("../messages/usernames.js").then((it) => it.withMembersMentioned(engine, thread, text)).catch(() => text);
  }

  return {
    ...listHandlers(engine),
    ...onDemand(BOTS, async () => (await engine.loadBots()).handlers),
    ...onDemand(DEVICES, async () => (await import("../devices/handlers.js")).deviceHandlers(engine)),
    ...onDemand(EMBEDS, async () => (await import("../messages/embeds.js")).embedHandlers(engine)),
    ...onDemand(LOOKUPS, async () => (await import("../messages/lookups.js")).lookupHandlers(engine)),
    ...onDemand(MANAGEMENT, async () => (await import("../threads/management.js")).managementHandlers(engine)),
    ...onDemand(MESSAGING, async () => (await import("../messages/messaging.js")).messagingHandlers(engine)),
    ...onDemand(WORKSPACE, async () => (await import("../workspace/handlers.js")).workspaceHandlers(engine)),

    syncThread: async ({ thread }) => (await engine.meet(thread), engine.flush(), null),
    history: ({ thread, before, downTo }) => historyOf(engine, thread, before, downTo),
    async message({ thread, id }) {
      const kept = await contents.message(thread, id);
      if (kept !== undefined) return engine.shown(kept);
      const wire = await api.get("/v1/messages/{message_id}", { path: { message_id: id } });
      const [taken] = await takeFetched(engine, thread, [wire]);
      return taken === undefined ? null : engine.shown(taken);
    },
    async send({ thread, key, text: typed, replyTo, files = [], extras = {}, keepDraft }) {
      const known = engine.threads.get(thread);
      const draft = known && draftOf(known, extras.rootId);
      core.typing.sent(thread);
      await intake.add(thread, prepared(thread, typed).then((text) => ({ key, text, replyTo, files, extras })));
      const before = engine.thread(thread);
      if (before.state === "requested") engine.set({ ...before, state: "accepted" });
      // The user may have started the next message in the meantime.
      if (!keepDraft && draftOf(before, extras.rootId) === draft) engine.set(withDraft(engine.thread(thread), { root: extras.rootId, text: "" }));
      await engine.save();
      return null;
    },
    // These three take their turn before their module is loaded, so that a later message cannot overtake them.
    forward: (args) => intake.add(args.to, import("../messages/messaging.js").then((it) => it.forwardOf(engine, args))).then(() => null),
    sendPoll: (args) => intake.add(args.thread, import("../messages/embeds.js").then((it) => it.pollOf(engine, args))).then(() => null),
    moveWaiting(args) {
      // The turn in `from` waits for the messages that are still being accepted there.
      const loading = intake.inTurn(args.from, import("../messages/messaging.js"), (it) => it);
      return intake.inTurn(args.to, loading, (it) => it.moveWaiting(engine, intake, args));
    },
    file: async (args) => (await engine.files()).file(args),
    part: async (args) => (await engine.files()).part(args),
    async edit({ thread, id, text: typed, reason }) {
      const text = await intake.inTurn(thread, prepared(thread, typed), (text) => text);
      const kept = await pending.track(contents.edit(thread, id, text, reason || undefined, true));
      if (kept !== null) await engine.took({ ...NOTHING, messages: [kept] });
      return null;
    },
    react: async (change) => (await engine.loadReactions()).add(change),
    async read({ thread, upTo }) {
      await engine.reading.read(thread, (await contents.readUpTo(thread, upTo)) ?? "", upTo);
      return null;
    },
    typing: ({ thread, stop }) => (core.typing[stop ? "stopped" : "typed"](thread), null),
    async draft({ thread, ...change }) {
      engine.set(withDraft(engine.thread(thread), change));
      // A controlled text field displays the store again when the call returns.
      engine.flush();
      await engine.save();
      return null;
    },
    async savePosition({ thread, root = "", position }) {
      await engine.commit(withPosition(engine.thread(thread), root, position));
      engine.flush();
      return null;
    },
    prepareSignOut: async ({ send }) => (await import("../devices/sign-out.js")).prepareSignOut(engine, send),
  };
}
