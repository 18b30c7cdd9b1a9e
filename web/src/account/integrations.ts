// Handles incoming webhooks and the export of one conversation. Loaded on demand.
//
// Owns: their requests.
// Must not know: how they are displayed.
// Invariant: no request is sent for a thread that this device treats as encrypted.

import type { Engine } from "#sdk/chat/engine";
import type { HandlersOf } from "#sdk/chat/tabs/calls";
import { MessengerError, type IncomingWebhook, type Task } from "messenger-sdk";
import { CallError } from "messenger-sdk/chat";
import type { AccountCalls, ChatExport, WebhookInfo } from "./calls";

function exportOf({ id, state, progress, error }: Task): ChatExport {
  return { id, state, done: progress.done, of: progress.total, error: error?.detail ?? null };
}

function webhookOf({ id, name, sender_id, created_at, ended_by_password_change, active }: IncomingWebhook): WebhookInfo {
  return { id, name, sender: sender_id, created: Date.parse(created_at), ended: ended_by_password_change || active === false };
}

/** Ignores an error that has this code, and rethrows any other. */
const unless = (code: string) => (error: unknown): void => {
  if (!(error instanceof MessengerError && error.code === code)) throw error;
};

export function integrationHandlers(engine: Engine): Pick<HandlersOf<AccountCalls>, "exportChat" | "chatExport" | "cancelExport" | "webhooks" | "createWebhook" | "revokeWebhook"> {
  const { api, people } = engine;
  const pathOf = (thread: string): { thread_id: string } => {
    if (!engine.thread(thread).readable) throw new CallError("forbidden", "the conversation is encrypted");
    return { thread_id: thread };
  };
  return {
    exportChat: async ({ thread, format, key }) => exportOf(await api.post("/v1/threads/{thread_id}/exports", { path: pathOf(thread), body: { format }, key })),
    chatExport: async ({ id }) => exportOf(await api.get("/v1/tasks/{task_id}", { path: { task_id: id } })),
    async cancelExport({ id }) {
      // The export may have just ended.
      await api.delete("/v1/tasks/{task_id}", { path: { task_id: id } }).catch(unless("conflict"));
      return null;
    },
    async webhooks({ thread }) {
      const { incoming_webhooks } = await api.get("/v1/threads/{thread_id}/incoming-webhooks", { path: pathOf(thread) });
      people.want(incoming_webhooks.map(({ sender_id }) => sender_id));
      return incoming_webhooks.map(webhookOf);
    },
    async createWebhook({ thread, name, key }) {
      const created = await api.post("/v1/threads/{thread_id}/incoming-webhooks", { path: pathOf(thread), body: { name }, key });
      return { ...webhookOf(created), url: api.servers.at(0) + created.url };
    },
    async revokeWebhook({ thread, id }) {
      const path = { ...pathOf(thread), incoming_webhook_id: id };
      await api.delete("/v1/threads/{thread_id}/incoming-webhooks/{incoming_webhook_id}", { path }).catch(unless("not_found"));
      return null;
    },
  };
}
