// Handles the calls that create and change conversations, and that find, block and report people. It also handles the device calls
// that must work without the key store. Loaded on demand.
//
// Owns: what a response to the creation of a thread may decide.
// Must not know: how messages are sent and received.
// Invariant: a thread that the user requested as encrypted is encrypted, regardless of the response.

import { MessengerError } from "../../errors.js";
import type { UserPage } from "../../index.js";
import { explainFullLog, membershipOf, SIGNED, signingApi } from "../../signed-groups.js";
import type { FoundPerson, Member } from "../model.js";
import { RESET_KEYS, type StoredThread } from "../storage/database.js";
import { CallError, type Handlers } from "../tabs/calls.js";
import type { Engine } from "../engine.js";
import type { ManagementCall } from "../tabs/handlers.js";
import { personOf } from "../users/people.js";
import { isSameMembership, threadOf } from "./threads.js";

/** The field is omitted for an encrypted thread, which is the API's default. */
const kindOf = (readable: boolean): { encryption?: "server" } => (readable ? { encryption: "server" } : {});

/** Returns `false` for a `not_found` error, and rethrows any other. */
function unlessNotFound(error: unknown): false {
  if (error instanceof MessengerError && error.code === "not_found") return false;
  throw error;
}

/** Applies a removal that this device requested. It has no effect if a frame has removed the member since, or added them again. */
function withoutMember(thread: StoredThread, member: Member | undefined, me: string): StoredThread {
  if (member === undefined || !thread.members.some((other) => isSameMembership(member, other))) return thread;
  const isOwn = member.id === me;
  const members = thread.members.filter(({ id }) => id !== member.id);
  return { ...thread, members, left: thread.left || isOwn, ended: [...(thread.ended ?? []), { ...member, isOwn }] };
}

export function managementHandlers(engine: Engine): Pick<Handlers, ManagementCall> {
  const { encryption, people, user } = engine;
  const api = signingApi({ api: engine.api, user, encryption, publish: () => engine.core.upkeep?.published() });

  /** What to change of a picture. */
  const pictured = async (picture: Blob | null | undefined): Promise<{ picture?: string | null }> => {
    if (picture === undefined) return {};
    return { picture: picture === null ? null : await (await engine.pictures()).upload(picture) };
  };

  async function remove(thread: string, removed: string): Promise<null> {
    const member = engine.thread(thread).members.find(({ id }) => id === removed);
    await api.delete("/v1/threads/{thread_id}/participants/{user_id}", { path: { thread_id: thread, user_id: removed } });
    return engine.commit(withoutMember(engine.thread(thread), member, user));
  }

  /** The server supplies these facts, so they do not apply to a user with whom this device has exchanged encrypted messages. */
  async function isBotWithoutKeys(other: string): Promise<boolean> {
    const path = { user_id: other };
    const { bot } = people.known.get(other) ?? (await api.get("/v1/users/{user_id}", { path }));
    const direct = [...engine.threads.values()].filter(({ group, members }) => !group && members.some(({ id }) => id === other));
    if (!bot || direct.some(({ readable, newest }) => !readable && newest !== "")) return false;
    const { devices } = await api.get("/v1/users/{user_id}/devices", { path });
    return !devices.some(({ has_keys }) => has_keys) && (await api.get("/v1/capabilities")).encryption.includes("server");
  }

  return {
    async direct({ user: other, readable: wanted }) {
      const readable = wanted === "auto" ? await isBotWithoutKeys(other) : wanted;
      if (!readable) engine.requireEncryption();
      const wire = await api.post("/v1/threads", { body: { type: "1_TO_1", participants: [other], ...kindOf(readable) } });
      // The user chose one person, whatever the response lists.
      const known = engine.threads.get(wire.id);
      if (known !== undefined && (known.group || known.members.some(({ id }) => id !== user && id !== other))) {
        throw new CallError("unexpected_recipient", "the server returned another conversation");
      }
      if (!readable) engine.sawEncrypted(wire.id);
      if (!readable || wire.encryption !== "server") await engine.encryption?.pinMembers(wire.id, [user, other], true);
      const participants = wire.participants.filter(({ user_id }) => user_id === user || user_id === other);
      engine.set(threadOf({ ...wire, type: "1_TO_1", participants }, known));
      people.want([other]);
      await engine.save();
      engine.flush();
      return { thread: wire.id };
    },
    async group({ key, title, members, readable, signed }) {
      if (!readable) engine.requireEncryption();
      const wire = await api.post("/v1/threads", { key, body: { type: "GROUP", participants: members, title, ...kindOf(readable), ...(signed === true && SIGNED) } });
      if (!readable) engine.sawEncrypted(wire.id);
      // The invited members come first, so that anyone else in the response is shown as added.
      const participants = wire.participants.filter(({ user_id }) => user_id === user || members.includes(user_id));
      if (participants.length < wire.participants.length) engine.set(threadOf({ ...wire, participants }, engine.threads.get(wire.id)));
      await engine.commit(threadOf(wire, engine.threads.get(wire.id)));
      return { thread: wire.id };
    },
    async addMembers({ thread, users, history }) {
      const body = { user_ids: users, ...(history && { history }) };
      const wire = await api.post("/v1/threads/{thread_id}/participants", { path: { thread_id: thread }, body });
      return engine.commit(threadOf(wire, engine.thread(thread)));
    },
    async membership({ thread, devices = false }) {
      const { encryption } = engine.requireEncryption();
      const membership = await membershipOf(encryption, thread, engine.thread(thread).members, devices);
      if (!membership.signed) return membership;
      const status = await encryption.groupStatus(thread);
      people.want([...(status?.absent ?? [])]);
      return { ...membership, ...status, isLinked: await encryption.hasAccountKey() };
    },
    continueGroup: async ({ thread }) => ({ thread: await (await import("./continuation.js")).continueGroup(engine, thread) }),
    async revokeGrant({ thread, user: other }) {
      const { encryption } = engine.requireEncryption();
      // The signature alone would withhold the keys from a user whom the group still lists.
      if (!(await encryption.groupStatus(thread))?.absent.includes(other)) throw new CallError("conflict", "the user is a member, or has no signed rights");
      await encryption.signMembership(thread, "remove", [other]).catch(explainFullLog);
      return null;
    },
    async approveMember({ thread, user: other, admin }) {
      await engine.requireEncryption().encryption.signMembership(thread, admin ? "promote" : "add", [other]).catch(explainFullLog);
      engine.pending.run();
      engine.trustChanged();
      return null;
    },
    removeMember: ({ thread, user: other }) => remove(thread, other),
    leave: ({ thread }) => remove(thread, user),
    async disappear({ thread, seconds }) {
      return engine.commit({ ...engine.thread(thread), ttl: seconds });
    },
    async findPeople({ query }) {
      const found: FoundPerson[] = [];
      let cursor: string | null = null;
      do {
        const page: UserPage = await api.get("/v1/users/search", { query: { q: query, page_size: 20, ...(cursor === null ? {} : { cursor }) } });
        found.push(...page.users.map((wire) => ({ ...personOf(wire), mutual: wire.mutual_contacts ?? 0 })));
        await people.keep(page.users.map(personOf));
        cursor = page.next_cursor;
      } while (cursor !== null && found.length < 20);
      return found.filter((person) => person.id !== user);
    },
    async saveProfile({ name, about, picture }) {
      const body = { ...(name !== undefined && { display_name: name || null }), ...(about !== undefined && { status_message: about || null }), ...(await pictured(picture)) };
      await people.keep([personOf(await api.patch("/v1/users/me", { body }))]);
      return null;
    },
    async rename({ thread, title, about, picture }) {
      const body = { title, description: about, ...(await pictured(picture)) };
      engine.set(threadOf(await api.patch("/v1/threads/{thread_id}", { path: { thread_id: thread }, body }), engine.thread(thread)));
      return null;
    },
    async removeDevice({ device: other }) {
      const path = { path: { device_id: other } };
      // A device with a token of another issuer has no session. If neither exists, the device was already removed.
      const isDeleted = await api.delete("/v1/users/me/sessions/{device_id}", path).then(() => true, unlessNotFound);
      if (!isDeleted) await api.delete("/v1/users/me/devices/{device_id}", path).catch(unlessNotFound);
      engine.ownDevices?.check();
      return null;
    },
    async reopenKeyStore({ reset }) {
      // Another tab may have repaired the store, and a working store must never be deleted.
      if (engine.keyStoreError === null) return null;
      // A store that another tab has open is intact.
      if (engine.keyStoreError !== "in_use") await engine.database.setValue(RESET_KEYS, reset || undefined);
      engine.push({ t: "restart" });
      return null;
    },
    async blocks() {
      const blocks = await engine.loadBlocks();
      people.want(blocks);
      return blocks;
    },
    async block({ user: other, on }) {
      const path = { path: { user_id: other } };
      await (on ? api.put("/v1/users/me/blocks/{user_id}", path) : api.delete("/v1/users/me/blocks/{user_id}", path));
      await engine.setBlocks([...engine.blocks.filter((user) => user !== other), ...(on ? [other] : [])]);
      return null;
    },
    async report({ user: other, thread, message, reason, note }) {
      const about = message !== null ? { message_id: message } : thread !== null ? { thread_id: thread } : { user_id: other };
      await api.post("/v1/reports", { body: { ...about, reason: reason as "spam", ...(note && { note }) } });
      return null;
    },
  };
}
