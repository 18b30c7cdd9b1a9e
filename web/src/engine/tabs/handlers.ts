// Answers what pages ask of the engine.

import { draftOf, successor, type Mark } from "../../model";
import { CallError, type CallName, type Handlers, type RecipientInfo } from "./calls";
import type { Engine } from "../engine";
import { failureOf } from "../failure";
import { Sends } from "../messages/sends";
import type { Stores } from "../storage/stores";
import { withDraft, withMark, withSettings } from "../threads/threads";

/** No end, as the API has it. */
export const FOREVER = Date.parse("9999-12-31T23:59:59Z");

export interface Device {
  typing(thread: string, isOver: boolean): void;
  presence(status: "online" | "away"): void;
  signOut(): Promise<void>;
  /** Ends the session if this request to delete the account succeeds. */
  deleting(request: Promise<unknown>): Promise<void>;
}

/** Calls that few visits make: what answers them is loaded with the first. */
const ACCOUNT = [
  "sessions", "endSession", "changePassword", "account", "changeEmail", "verifyEmail", "apps", "endApp", "export", "exportState", "exported",
  "deleteAccount", "privacy", "savePrivacy", "blocks", "block", "report", "safety", "verified", "saveProfile", "rename", "wake", "wanted", "want", "copies",
  "removeDevice", "approveDevice", "hasAccountKey", "resetAccountKey",
] as const satisfies readonly CallName[];
export type AccountCall = (typeof ACCOUNT)[number];

const LOOKUPS = ["kinds", "findMessages", "searchServer", "versions", "reactions"] as const satisfies readonly CallName[];
export type LookupCall = (typeof LOOKUPS)[number];

const MANAGEMENT = [
  "direct", "group", "addMembers", "removeMember", "leave", "disappear", "findPeople", "sendAgain", "dismissKeys", "backup", "beginBackup", "endBackup", "restore",
  "decline", "askForMessages", "asked", "confirmLink", "asking", "offerMessages", "isShown", "giveMessages",
] as const satisfies readonly CallName[];
export type ManagementCall = (typeof MANAGEMENT)[number];

const INTEGRATIONS = ["commands", "exportChat", "chatExport", "cancelExport", "webhooks", "createWebhook", "revokeWebhook"] as const satisfies readonly CallName[];
export type IntegrationCall = (typeof INTEGRATIONS)[number];

const MESSAGING = ["forward", "deleteForMe", "markUnread", "replyThread", "replies", "media"] as const satisfies readonly CallName[];
export type MessagingCall = (typeof MESSAGING)[number];

/** Returns handlers that load their implementation when they are called. */
function onDemand<N extends CallName>(names: readonly N[], load: () => Promise<Pick<Handlers, N>>): Pick<Handlers, N> {
  const handlers = names.map((name) => [name, async (args: never): Promise<unknown> => ((await load())[name] as (args: never) => unknown)(args)]);
  return Object.fromEntries(handlers) as Pick<Handlers, N>;
}

export function handlersOf(engine: Engine, device: Device, stores: Stores): Handlers {
  const { api, keep, people, outbox, user } = engine;

  const handlers: Handlers = {
    ...onDemand(ACCOUNT, async () => (await import("../users/account")).accountHandlers(engine, device)),
    ...onDemand(LOOKUPS, async () => (await import("../messages/lookups")).lookupHandlers(engine, stores)),
    ...onDemand(MANAGEMENT, async () => (await import("../threads/management")).managementHandlers(engine)),
    ...onDemand(INTEGRATIONS, async () => (await import("../threads/integrations")).integrationHandlers(engine)),
    ...onDemand(MESSAGING, async () => (await import("../messages/messaging")).messagingHandlers(engine, stores, sends)),
    snapshot: () => engine.snapshot(),
    async request(call) {
      // The path is appended to a server's origin, and the token must not be sent anywhere else.
      if (!call.path.startsWith("/v1/")) throw new CallError("invalid_request", "the path must start with /v1/");
      // A feature that awaits `cluster finalize` does not become available within the deadline.
      const { headers, ...response } = await api.answer({ ...call, isFinal: (error) => failureOf(error).code === "not_activated" });
      return { ...response, headers: [...headers] };
    },
    syncThread: async ({ thread }) => (await engine.meet(thread), null),
    wantPeople: ({ users }) => (people.want(users), null),
    async unconfirmedEmail() {
      const { email, verified, can_verify } = await api.get("/v1/auth/email");
      return can_verify && !verified ? email : null;
    },
    history: ({ thread, before, downTo }) => engine.history(thread, before, downTo),
    async message({ thread, id }) {
      const [kept] = (await keep.history(thread, 1, successor(id))).filter((message) => message.id === id);
      if (kept !== undefined) return engine.shown(kept);
      const wire = await api.get("/v1/messages/{message_id}", { path: { message_id: id } });
      const [taken] = await engine.takeFetched(thread, [wire]);
      return taken === undefined ? null : engine.shown(taken);
    },
    async send({ thread, key, text: typed, replyTo, files = [], extras = {} }) {
      const draft = draftOf(engine.thread(thread), extras.rootId);
      const text = await withMentions(thread, typed);
      await stores.confirm(thread);
      if (files.length === 0) await sends.once({ key, thread, text }, () => outbox.add(thread, text, replyTo, {}, extras));
      else await (await engine.files()).send({ thread, key, text, replyTo, files, extras });
      const before = engine.thread(thread);
      if (before.state === "requested") engine.set({ ...before, state: "accepted" });
      // The user may have started the next message in the meantime.
      if (draftOf(before, extras.rootId) === draft) engine.set(withDraft(engine.thread(thread), extras.rootId, ""));
      await engine.save();
      return null;
    },
    file: async (args) => (await engine.files()).file(args),
    part: async (args) => (await engine.files()).part(args),
    async resend({ thread, id }) {
      const queued = outbox.find(thread, id);
      const lacksFiles = queued?.error === "not_found" && queued.files.length > 0;
      if (queued === undefined || lacksFiles) await (await engine.files()).resend(id, queued);
      else outbox.resend(queued);
      return null;
    },
    async discard({ thread, id }) {
      if (!(await outbox.discard(thread, id))) await (await engine.files()).discard(id);
      return null;
    },
    async edit({ thread, id, text: typed, reason }) {
      const text = await withMentions(thread, typed);
      await stores.confirm(thread);
      const kept = await keep.edit(thread, id, text, await engine.recipients(thread), reason || undefined);
      if (kept !== null) await engine.took({ messages: [kept], removed: [], recover: false });
      return null;
    },
    async remove({ thread, id }) {
      await api.delete("/v1/messages/{message_id}", { path: { message_id: id } });
      await engine.took(await keep.take({ t: "del", thread_id: thread, id, reason: "sender", seq: 0 }));
      return null;
    },
    async react({ thread, id, emoji, on }) {
      const frame = { t: "reaction", thread_id: thread, id, emoji, by: user, op: on ? "added" : "removed", seq: 0 };
      if (on) await api.post("/v1/messages/{message_id}/reactions", { path: { message_id: id }, body: { emoji } });
      else await api.delete("/v1/messages/{message_id}/reactions/{emoji}", { path: { message_id: id, emoji } });
      await engine.took(await keep.take(frame));
      return null;
    },
    async pin({ thread, id, on }) {
      if (on) await api.post("/v1/threads/{thread_id}/pins", { path: { thread_id: thread }, body: { message_id: id } });
      else await api.delete("/v1/threads/{thread_id}/pins/{message_id}", { path: { thread_id: thread, message_id: id } });
      const before = engine.thread(thread);
      const others = before.pins.filter((pin) => pin !== id);
      engine.set({ ...before, pins: on ? [...others, id] : others });
      return null;
    },
    async read({ thread, upTo }) {
      await engine.read(thread, (await keep.readUpTo(thread, upTo)) ?? "", upTo);
      return null;
    },
    typing: ({ thread, stop }) => (device.typing(thread, stop), null),
    active: ({ on }) => (device.presence(on ? "online" : "away"), null),
    async draft({ thread, root, text }) {
      engine.set(withDraft(engine.thread(thread), root, text));
      await engine.save();
      return null;
    },
    async settings({ thread, change }) {
      const { mutedUntil, ...rest } = change;
      const until = mutedUntil === undefined ? {} : { muted_until: mutedUntil === null ? null : new Date(mutedUntil).toISOString() };
      const me = await api.patch("/v1/threads/{thread_id}/me", { path: { thread_id: thread }, body: { ...rest, ...until } });
      engine.set(withSettings(engine.thread(thread), me));
      await engine.save();
      return null;
    },
    async members({ thread }) {
      // Marks and pins that this device did not hear of, as one that is new.
      const before = engine.thread(thread);
      people.want(before.members.map((member) => member.id), !before.group);
      // No frame reports a block that was changed on another device.
      if (!before.group) void engine.loadBlocks().catch(() => undefined);
      if (before.left || before.state !== "accepted") return before.members;
      const { pins } = await api.get("/v1/threads/{thread_id}/pins", { path: { thread_id: thread } });
      engine.set({ ...engine.thread(thread), pins: pins.map((pin) => pin.message_id) });
      const own = (await keep.history(thread, 100)).findLast((message) => message.senderId === user && message.kind !== "deleted");
      const isKnown = (mark: Mark | undefined): boolean => mark !== undefined && mark.read >= (own?.id ?? "");
      if (own !== undefined && before.channel === undefined && !before.members.every((member) => member.id === user || isKnown(before.marks[member.id]))) await recipients(thread, own.id);
      await engine.save();
      return before.members;
    },
    recipients: ({ thread, id }) => recipients(thread, id),
    presence: ({ user: other }) => people.look(other),
    picture: async ({ id }) => (await engine.pictures()).picture(id),
    signOut: async () => (await device.signOut(), null),
  };

  const sends = new Sends(engine.database, keep, engine.device);

  /** The latest lookup in each thread. A message that needs none must not overtake one that is waiting for its own. */
  const lookups = new Map<string, Promise<string>>();

  /** Turns typed usernames into mentions. */
  function withMentions(thread: string, text: string): Promise<string> {
    const lookup = /@(?!\[)/.test(text) ? import("../messages/usernames").then((it) => it.withMembersMentioned(engine, thread, text)) : text;
    const done = Promise.all([Promise.resolve(lookup).catch(() => text), lookups.get(thread)]).then(([result]) => result);
    lookups.set(thread, done);
    void done.then(() => lookups.get(thread) === done && lookups.delete(thread));
    return done;
  }

  async function recipients(id: string, message: string): Promise<RecipientInfo[]> {
    const answer = await api.get("/v1/messages/{message_id}/recipients", { path: { message_id: message } });
    let thread = engine.thread(id);
    for (const recipient of answer.recipients) {
      if (recipient.state === "READ") thread = withMark(thread, recipient.recipient_id, "read", message);
      if (recipient.state === "DELIVERED") thread = withMark(thread, recipient.recipient_id, "delivered", message);
    }
    engine.set(thread);
    people.want(answer.recipients.map((recipient) => recipient.recipient_id));
    return answer.recipients.map((recipient) => {
      const at = recipient.read_at ?? recipient.delivered_at;
      return {
        user: recipient.recipient_id,
        state: recipient.state.toLowerCase() as RecipientInfo["state"],
        at: at === null ? null : Date.parse(at),
      };
    });
  }

  const guarded = Object.entries(handlers).map(([name, handler]) => [
    name,
    async (args: never): Promise<unknown> => {
      try {
        return await (handler as (args: never) => unknown)(args);
      } catch (error) {
        throw failureOf(error);
      }
    },
  ]);
  return Object.fromEntries(guarded) as Handlers;
}
