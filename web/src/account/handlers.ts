// Handles the calls of the account settings. Loaded on demand.

import type { Engine } from "#sdk/chat/engine";
import type { Handlers, HandlersOf } from "#sdk/chat/tabs/calls";
import { MessengerError, type Task } from "messenger-sdk";
import { failureOf } from "messenger-sdk/chat";
import { setWoken } from "../push/subscription";
import type { AccountCalls, ExportInfo } from "./calls";
import { destroySecret } from "./escrow";
import { integrationHandlers } from "./integrations";

function exportOf(task: Task): ExportInfo {
  return { id: task.id, ready: task.state === "ready", done: task.progress.done, of: task.progress.total };
}

/** `deleting` ends the session if the request to delete the account succeeds. */
export function accountHandlers(engine: Engine, base: Pick<Handlers, "removeDevice">, deleting: (request: Promise<unknown>) => Promise<void>): Omit<HandlersOf<AccountCalls>, "unconfirmedEmail"> & typeof base {
  const { api } = engine;
  const { backup, encryption, ownDevices } = engine.requireEncryption();
  const deleted = async (other: string): Promise<null> => {
    ownDevices.check();
    // The device may be lost or stolen, so its messages must not be unlocked by a later sign-in there.
    await destroySecret(api, other).catch(() => undefined);
    return null;
  };

  return {
    ...integrationHandlers(engine),

    async sessions() {
      const { sessions } = await api.get("/v1/users/me/sessions");
      return sessions.map((session) => ({
        device: session.device_id,
        kind: session.kind,
        name: session.name,
        type: session.device_type,
        platform: session.platform,
        current: session.current,
        lastUsed: Date.parse(session.last_used_at),
      }));
    },
    async endSession({ device: other }) {
      await api.delete("/v1/users/me/sessions/{device_id}", { path: { device_id: other } });
      return deleted(other);
    },
    async removeDevice(args) {
      await base.removeDevice(args);
      return deleted(args.device);
    },

    async changePassword({ current, next }) {
      await api.post("/v1/auth/password", { body: { current_password: current, new_password: next } });
      return null;
    },
    async account() {
      try {
        const asked = [api.get("/v1/users/me/identities"), api.get("/v1/auth/providers"), api.get("/v1/auth/email")] as const;
        const [{ identities }, { providers }, { email, verified, next_email }] = await Promise.all(asked);
        const nameOf = (id: string | null): string | undefined => providers.find(({ provider }) => provider === id)?.name;
        const names = identities.map(({ provider, issuer }) => nameOf(provider) ?? issuer);
        return { isOwn: true, providers: names, email, unconfirmed: next_email ?? (verified ? null : email) };
      } catch (error) {
        if (error instanceof MessengerError && error.code === "not_found") return { isOwn: false, providers: [], email: null, unconfirmed: null };
        throw error;
      }
    },
    async changeEmail({ email, password }) {
      await api.post("/v1/auth/email", { body: { email, ...(password === "" ? {} : { password }) } });
      return null;
    },
    async verifyEmail({ code }) {
      await api.post("/v1/auth/email/verify", { body: { code } });
      return null;
    },
    async apps() {
      const { apps } = await api.get("/v1/users/me/apps");
      return apps.map((app) => ({ id: app.client_id, name: app.name ?? app.client_id, canWrite: app.scopes.includes("chat.write"), lastUsed: Date.parse(app.last_used_at) }));
    },
    async endApp({ id }) {
      await api.delete("/v1/users/me/apps/{client_id}", { path: { client_id: id } });
      return null;
    },
    export: async () => exportOf(await api.post("/v1/exports")),
    exportState: async ({ id }) => exportOf(await api.get("/v1/tasks/{task_id}", { path: { task_id: id } })),
    exported: ({ id }) => api.download("/v1/exports/{task_id}", { path: { task_id: id } }),
    async deleteAccount({ password, eraseMessages }) {
      const body = { messages: eraseMessages ? "erase" : "keep", ...(password === "" ? {} : { password }) } as const;
      const request = api.delete("/v1/users/me", { body }).catch((error: unknown) => {
        // The response to an earlier attempt was lost.
        if (!(error instanceof MessengerError) || error.code !== "account_deleted") throw error;
      });
      await deleting(request);
      return null;
    },
    wake: ({ on, language }) => setWoken(engine, on, language),
    wanted: () => api.get("/v1/notifications/preferences"),
    async want(preferences) {
      const wanted = await api.put("/v1/notifications/preferences", { body: preferences });
      engine.push({ t: "wanted", wanted });
      return null;
    },
    async privacy() {
      const [stored, contacts] = await Promise.all([api.get("/v1/users/me/privacy"), api.get("/v1/users/me/contacts")]);
      // A node of an earlier release has only the combined `presence` setting.
      const { presence, search, last_seen = presence, online_status = presence, read_receipts }: Partial<typeof stored> = stored;
      return { lastSeen: last_seen !== "nobody", onlineStatus: online_status !== "nobody", readReceipts: read_receipts !== "nobody", search: search !== "nobody", contacts: contacts.from };
    },
    async savePrivacy({ lastSeen, onlineStatus, readReceipts, search, contacts }) {
      const changed = Object.entries({ last_seen: lastSeen, online_status: onlineStatus, read_receipts: readReceipts, search }).filter(([, on]) => on !== undefined);
      const put = (switches: typeof changed): Promise<unknown> =>
        api.put("/v1/users/me/privacy", { body: Object.fromEntries(switches.map(([name, on]) => [name, on ? "everyone" : "nobody"])) });
      const presence = lastSeen ?? onlineStatus;
      if (changed.length > 0) {
        await put(changed).catch((error: unknown) => {
          // Until version 8 is active, last seen and online status can only be changed together.
          if (presence === undefined || failureOf(error).code !== "not_activated") throw error;
          return put([["presence", presence]]);
        });
      }
      if (contacts !== undefined) await api.put("/v1/users/me/contacts", { body: { from: contacts } });
      return null;
    },
    async copies() {
      const isBackedUp = await backup.flush().then(async () => (await encryption.backupState()).state === "own", () => false);
      if (isBackedUp) return "backup";
      const { devices } = await api.get("/v1/users/{user_id}/devices", { path: { user_id: engine.user } });
      // The devices of apps and API keys cannot hand messages over. A cluster without accounts lists no sessions.
      const sessions = await api.get("/v1/users/me/sessions").then((answer) => answer.sessions, () => []);
      const programs = sessions.filter(({ kind }) => kind === "app" || kind === "api_key").map(({ device_id }) => device_id);
      return devices.some(({ device_id, has_keys }) => has_keys && ![engine.device, ...programs].includes(device_id)) ? "devices" : "none";
    },
  };
}
