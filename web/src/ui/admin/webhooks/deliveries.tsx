// The delivery log of a webhook, with test events and resends.

import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { ta } from "../../../i18n/admin";
import { tv } from "../../../i18n/oversight";
import { api } from "../../../state/api";
import { Dialog } from "../../shared/dialog";
import { useForm, Wrong } from "../../shared/form";
import { ListEnd, usePaged } from "../../team/loading";
import { dateOf, Facts, Select } from "../parts";
import { webhooks, type Webhook, type WebhookDelivery } from "./requests";

const STATES = ["delivered", "pending", "retrying", "dead", "missed"] as const;
const POLL_MS = 1_500;
/** The number of reloads while a delivery is pending. */
const POLLS_MAX = 20;

function Delivery({ delivery, onResend }: { delivery: WebhookDelivery; onResend(): void }): JSX.Element {
  const { type, state, attempts, response, next_attempt_at: nextAt } = delivery;
  const last = attempts.at(-1);
  return (
    <li class="admin-record">
      <div class="row">
        <code class="grow">{type}</code>
        <span class={state === "dead" || state === "retrying" ? "badge bad" : "badge"}>{tv().states[state] ?? state}</span>
      </div>
      <Facts
        of={[
          [ta().created, dateOf(delivery.created_at)],
          last !== undefined && [tv().response, last.status === null ? last.error : `HTTP ${last.status}`],
          nextAt !== null && state === "retrying" && [tv().nextAttempt, dateOf(nextAt)],
        ]}
      />
      <details>
        <summary class="quiet small">{tv().technical}</summary>
        <div class="stack">
          <span class="small">{tv().request}</span>
          <pre class="admin-snippet" dir="ltr">
            {delivery.request.body}
          </pre>
          {response?.body && <span class="small">{tv().response}</span>}
          {response?.body && (
            <pre class="admin-snippet" dir="ltr">
              {response.body}
            </pre>
          )}
        </div>
      </details>
      {(state === "dead" || state === "delivered") && (
        <span class="small">
          <button type="button" class="link" onClick={onResend}>
            {tv().resend}
          </button>
        </span>
      )}
    </li>
  );
}

export function Deliveries({ webhook: { id, enabled }, onClose }: { webhook: Webhook; onClose(): void }): JSX.Element {
  const [state, setState] = useState<(typeof STATES)[number] | "">("");
  const [polls, setPolls] = useState(0);
  const list = usePaged(async (cursor) => {
    const query = { page_size: 20, ...(state && { state }), ...(cursor !== null && { cursor }) };
    const page = await api.get("/v1/webhooks/{webhook_id}/deliveries", { path: { webhook_id: id }, query });
    return { items: page.deliveries, next: page.next_cursor };
  }, state);
  const isWaiting = !list.isLoading && polls < POLLS_MAX && list.items.some((delivery) => delivery.state === "pending");
  useEffect(() => {
    if (!isWaiting) return;
    const timer = setTimeout(() => {
      setPolls(polls + 1);
      list.reload();
    }, POLL_MS);
    return () => clearTimeout(timer);
  }, [isWaiting, polls]);
  useEffect(() => onClose, []);
  const form = useForm(() => Promise.resolve(), ta().errors);
  const queue = (request: () => Promise<unknown>): void =>
    form.run(async () => {
      await request();
      setPolls(0);
      list.reload();
    });
  return (
    <Dialog title={tv().deliveries}>
      <div class="stack admin-dialog">
        <Select
          label={ta().show}
          value={state}
          options={[["", ta().filters.all], ...STATES.map((name) => [name, tv().states[name]] as const)]}
          onChange={setState}
        />
        <div class="admin-actions">
          <button type="button" class="button" disabled={form.busy || !enabled} onClick={() => queue(() => webhooks.test(id))}>
            {tv().sendTest}
          </button>
          <button type="button" class="button" aria-busy={list.isLoading} onClick={list.reload}>
            {tv().refresh}
          </button>
        </div>
        <Wrong form={form} />
        <ul>
          {list.items.map((delivery) => (
            <Delivery key={delivery.id} delivery={delivery} onResend={() => queue(() => webhooks.resend(id, delivery.id))} />
          ))}
        </ul>
      </div>
      <ListEnd list={list} empty={tv().noDeliveries} />
    </Dialog>
  );
}
