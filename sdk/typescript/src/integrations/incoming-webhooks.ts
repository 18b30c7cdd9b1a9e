/** Incoming webhooks, which post to one readable thread. */
import { Api, freshKey, type CallOptions } from "../api.js";
import type { CreatedIncomingWebhook, IncomingWebhook } from "../generated/schema.js";
import { problemOf } from "../problem.js";

export class IncomingWebhooks {
  readonly #api: Api;

  constructor(api: Api) {
    this.#api = api;
  }

  /** Creates a webhook that posts under `name`. Only this call returns its `secret` and its `url`, which is relative to the server. */
  create(threadId: string, name: string, options: CallOptions = {}): Promise<CreatedIncomingWebhook> {
    return this.#api.post("/v1/threads/{thread_id}/incoming-webhooks", { ...options, path: { thread_id: threadId }, body: { name } });
  }

  /** Lists the user's webhooks in a thread, or all of them for a group admin. */
  async list(threadId: string): Promise<IncomingWebhook[]> {
    return (await this.#api.get("/v1/threads/{thread_id}/incoming-webhooks", { path: { thread_id: threadId } })).incoming_webhooks;
  }

  async revoke(threadId: string, id: string): Promise<void> {
    await this.#api.delete("/v1/threads/{thread_id}/incoming-webhooks/{incoming_webhook_id}", { path: { thread_id: threadId, incoming_webhook_id: id } });
  }

  /** Posts a message. The secret is the only credential that is sent. */
  async post(secret: string, text: string, { key = freshKey(), signal }: CallOptions = {}): Promise<void> {
    const api = new Api({ servers: this.#api.servers, tokens: { token: () => Promise.resolve(secret) } });
    const answer = await api.answer({ method: "POST", path: "/v1/incoming-webhooks", body: JSON.stringify({ text }), key, signal });
    if (answer.status >= 300) throw problemOf(answer.status, answer.body, answer.retryAfter);
  }
}
