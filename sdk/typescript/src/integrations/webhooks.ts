/** Management of webhooks and their deliveries. */
import type { Answer, Api, CallOptions } from "../api.js";
import type { Webhook, WebhookDelivery } from "../generated/schema.js";
import type { BodyOf, QueryOf } from "./request.js";

type DeliveriesQuery = QueryOf<"/v1/webhooks/{webhook_id}/deliveries">;

/** Requires an admin's token, or an API key with the scope `webhooks`. */
export class Webhooks {
  readonly #api: Api;

  constructor(api: Api) {
    this.#api = api;
  }

  /** Creates a webhook. Store its `secret`: only this call and {@link rotateSecret} return one. */
  async create(webhook: BodyOf<"post", "/v1/webhooks">, options: CallOptions = {}): Promise<Webhook & { secret: string }> {
    return (await this.#api.post("/v1/webhooks", { ...options, body: webhook })) as Webhook & { secret: string };
  }

  async list(): Promise<Webhook[]> {
    return (await this.#api.get("/v1/webhooks")).webhooks;
  }

  /** Returns a webhook with the `status` of its queue. */
  get(id: string): Promise<Webhook> {
    return this.#api.get("/v1/webhooks/{webhook_id}", { path: { webhook_id: id } });
  }

  /** Changes the given settings. */
  update(id: string, changes: BodyOf<"patch", "/v1/webhooks/{webhook_id}">): Promise<Webhook> {
    return this.#api.patch("/v1/webhooks/{webhook_id}", { path: { webhook_id: id }, body: changes });
  }

  async delete(id: string): Promise<void> {
    await this.#api.delete("/v1/webhooks/{webhook_id}", { path: { webhook_id: id } });
  }

  /** Replaces the secret. For 24 hours, requests are signed with both. */
  async rotateSecret(id: string, options: CallOptions = {}): Promise<Webhook & { secret: string }> {
    return (await this.#api.post("/v1/webhooks/{webhook_id}/rotate-secret", { ...options, path: { webhook_id: id } })) as Webhook & { secret: string };
  }

  /** Queues a `webhook.test` event. */
  test(id: string): Promise<Answer<"post", "/v1/webhooks/{webhook_id}/test">> {
    return this.#api.post("/v1/webhooks/{webhook_id}/test", { path: { webhook_id: id } });
  }

  /** Iterates over the delivery log, and fetches pages as needed. `{ state: "dead" }` selects the dead letters, and `"missed"` the missed events. */
  async *deliveries(id: string, query: DeliveriesQuery = {}): AsyncGenerator<WebhookDelivery, void, undefined> {
    for (let next = query; ; ) {
      const page = await this.#api.get("/v1/webhooks/{webhook_id}/deliveries", { path: { webhook_id: id }, query: next });
      yield* page.deliveries;
      if (page.next_cursor === null) return;
      next = { ...query, cursor: page.next_cursor };
    }
  }

  delivery(id: string, deliveryId: string): Promise<WebhookDelivery> {
    return this.#api.get("/v1/webhooks/{webhook_id}/deliveries/{delivery_id}", { path: { webhook_id: id, delivery_id: deliveryId } });
  }

  /** Queues a delivery's event again. */
  resend(id: string, deliveryId: string): Promise<Answer<"post", "/v1/webhooks/{webhook_id}/deliveries/{delivery_id}/resend">> {
    return this.#api.post("/v1/webhooks/{webhook_id}/deliveries/{delivery_id}/resend", { path: { webhook_id: id, delivery_id: deliveryId } });
  }

  /** Queues up to 100 dead letters again, and returns a result for each. */
  replay(id: string, deliveryIds: readonly string[]): Promise<Answer<"post", "/v1/webhooks/{webhook_id}/dead-letters/replay">> {
    return this.#api.post("/v1/webhooks/{webhook_id}/dead-letters/replay", { path: { webhook_id: id }, body: { delivery_ids: [...deliveryIds] } });
  }

  /**
   * Delivers the events that the webhook missed while it was disabled, and optionally its dead letters. Enable the webhook first.
   * The replay continues in the background until `status.is_replaying` is false.
   */
  replayEvents(id: string, selection: BodyOf<"post", "/v1/webhooks/{webhook_id}/replay"> = {}): Promise<Webhook> {
    return this.#api.post("/v1/webhooks/{webhook_id}/replay", { path: { webhook_id: id }, body: selection });
  }
}
