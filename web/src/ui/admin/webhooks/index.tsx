// Creates, lists and manages outgoing webhooks.
//
// Invariant: a signing secret is displayed once and is not stored.

import { IconButton } from "#react/shared/icons";
import { moreIcons } from "#react/shared/more-icons";
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { ta } from "../../../i18n/admin";
import { tv } from "../../../i18n/oversight";
import { nameOf } from "../../../state/store";
import { ask, openDialog, openMenu, type MenuItem } from "../../shared/dialog";
import { ListEnd, usePaged } from "../../team/loading";
import { refreshIntegrations } from "../integrations";
import { act, dateOf, Facts, loadNames, Secret } from "../parts";
import { Deliveries } from "./deliveries";
import { WebhookForm } from "./form";
import { webhooks, type Webhook } from "./requests";

interface CardProps {
  webhook: Webhook;
  secret: string | undefined;
  /** Receives the changed webhook if it has a new secret. */
  onChange(changed?: Webhook): void;
}

function menuOf({ webhook, onChange }: CardProps): (MenuItem | null)[] {
  const { id, enabled } = webhook;
  const reload = (): void => onChange();
  const setEnabled = (): void => act(webhooks.update(id, { enabled: !enabled }), reload);
  const rotate = (): void => act(webhooks.rotateSecret(id).then(onChange));
  const remove = (): void => act(webhooks.delete(id), reload);
  return [
    { icon: "edit", label: tv().editWebhook, run: () => openDialog(<WebhookForm webhook={webhook} onSaved={reload} />) },
    { icon: enabled ? moreIcons.pause : moreIcons.play, label: enabled ? tv().disable : tv().enable, run: setEnabled },
    { icon: moreIcons.key, label: tv().rotate, run: () => ask(tv().rotateAsk, tv().rotateHint, tv().rotate, rotate) },
    null,
    {
      icon: moreIcons.trash,
      label: tv().deleteWebhook,
      danger: true,
      run: () => ask(tv().deleteAsk, tv().deleteHint, ta().delete, remove),
    },
  ];
}

function Card(props: CardProps): JSX.Element {
  const { webhook, secret, onChange } = props;
  const { id, url, enabled, status, owner_id: owner, failing_since: failingSince } = webhook;
  const name = webhook.description || (url ?? id);
  const undelivered = (status?.dead_letters ?? 0) + (status?.missed ?? 0);
  // The server sets `failing_since` only after ten attempts.
  const isFailing = failingSince !== null || (Boolean(status?.recent_failures) && status?.recent_failures === status?.recent_attempts);
  const replay = (): void => act(webhooks.replayEvents(id, { dead_letters: true }), () => onChange());
  return (
    <li class="stack admin-card">
      <div class="row">
        <h3 class="grow">
          <bdi>{name}</bdi>
        </h3>
        <span class={enabled && !isFailing ? "badge" : "badge bad"}>
          {enabled ? (isFailing ? tv().failing : tv().active) : tv().disabled}
        </span>
        <IconButton icon="more" label={`${ta().manage}: ${name}`} onClick={(event) => openMenu(event, menuOf(props))} />
      </div>
      {secret !== undefined && <Secret label={tv().secret} value={secret} hint={ta().shownOnce} />}
      {!enabled && (
        <p class="small">
          {tv().disabledReasons[webhook.disabled_reason ?? ""] ?? ""} {tv().disabledHint}
        </p>
      )}
      {enabled && failingSince !== null && <p class="wrong">{tv().failingSince(dateOf(failingSince))}</p>}
      <Facts
        of={[
          url !== null && [tv().url, url],
          [tv().events, webhook.events.join(", ")],
          [ta().owner, owner === null ? tv().operator("") : nameOf(owner)],
          [tv().lastSuccess, status?.last_success_at ? dateOf(status.last_success_at) : ta().never],
          Boolean(status?.backlog) && [tv().states.pending, status?.backlog],
          Boolean(status?.dead_letters) && [tv().states.dead, status?.dead_letters],
          Boolean(status?.missed) && [tv().states.missed, status?.missed],
          Boolean(status?.dropped) && [tv().dropped, status?.dropped],
        ]}
      />
      {status?.is_complete === false && <p class="quiet small">{tv().countsPartial}</p>}
      <div class="admin-actions">
        <button type="button" class="button" onClick={() => openDialog(<Deliveries webhook={webhook} onClose={() => onChange()} />)}>
          {tv().deliveries}
        </button>
        {enabled && undelivered > 0 && (
          <button type="button" class="button" disabled={status?.is_replaying} onClick={replay}>
            {tv().replay}
          </button>
        )}
      </div>
    </li>
  );
}

export function Webhooks(): JSX.Element {
  const [secrets, setSecrets] = useState<Record<string, string>>({});
  const list = usePaged(async () => {
    const items = await webhooks.list();
    loadNames(items.map(({ owner_id }) => owner_id ?? undefined));
    return { items: items.toReversed(), next: null };
  });
  const changed = (webhook?: Webhook): void => {
    const secret = webhook?.secret;
    if (webhook && secret) setSecrets((shown) => ({ ...shown, [webhook.id]: secret }));
    refreshIntegrations();
    list.reload();
  };
  return (
    <>
      <p class="quiet small">{tv().webhooksHint}</p>
      <div class="admin-actions">
        <button type="button" class="button main" onClick={() => openDialog(<WebhookForm onSaved={changed} />)}>
          {tv().createWebhook}
        </button>
      </div>
      <ul class="stack" aria-label={ta().sections.webhooks}>
        {list.items.map((webhook) => (
          <Card key={webhook.id} webhook={webhook} secret={secrets[webhook.id]} onChange={changed} />
        ))}
      </ul>
      <ListEnd list={list} empty={tv().noWebhooks} />
    </>
  );
}
