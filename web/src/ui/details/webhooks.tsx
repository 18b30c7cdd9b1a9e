// Lists, creates and revokes the incoming webhooks of a readable group.

import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { IncomingWebhook } from "messenger-sdk";
import { failureOf } from "messenger-sdk/chat";
import { api } from "../../state/api";
import { when } from "../../i18n";
import { tlabel } from "../../i18n/labels";
import { td } from "../../i18n/dialogs";
import { call, explain, nameOf, say, ui } from "../../state/store";
import { copy } from "#react/shared/copy";
import { ask, Dialog } from "../shared/dialog";
import { typed, useForm, Wrong } from "../shared/form";
import { IconButton } from "#react/shared/icons";
import { moreIcons } from "#react/shared/more-icons";

/** The server allows 128 bytes, and a UTF-16 code unit takes up to three. */
const NAME_MAX = 42;
const ROUTE = "/v1/threads/{thread_id}/incoming-webhooks";

export function Webhooks({ thread }: { thread: string }): JSX.Element {
  const [webhooks, setWebhooks] = useState<readonly IncomingWebhook[] | null>(null);
  const [created, setCreated] = useState<(IncomingWebhook & { url: string }) | null>(null);
  const path = { thread_id: thread };
  const load = async (): Promise<void> => {
    const { incoming_webhooks: all } = await api.get(ROUTE, { path });
    setWebhooks(all);
    await call("wantPeople", { users: all.map(({ sender_id }) => sender_id) });
  };
  const form = useForm(async (data) => {
    const webhook = await api.post(ROUTE, { path, body: { name: typed(data, "name").trim() } });
    setCreated({ ...webhook, url: api.servers.at(0) + webhook.url });
    await load();
  }, { quota_exceeded: td().tooManyWebhooks });
  useEffect(() => form.run(load), []);

  const revoke = async ({ id }: IncomingWebhook): Promise<void> => {
    try {
      await api.delete(`${ROUTE}/{incoming_webhook_id}`, { path: { ...path, incoming_webhook_id: id } });
    } catch (error) {
      if (failureOf(error).code !== "not_found") return say(explain(error));
    }
    setCreated((shown) => (shown?.id === id ? null : shown));
    setWebhooks((all) => all?.filter((other) => other.id !== id) ?? null);
  };
  return (
    <Dialog title={td().webhooks}>
      <form class="stack" onSubmit={form.submit}>
        <p class="quiet">{td().webhooksHint}</p>
        {created === null ? (
          <>
            <label class="field"><span>{td().webhookName}</span><input class="input" name="name" dir="auto" required pattern=".*\S.*" maxLength={NAME_MAX} autocomplete="off" {...form.mark("name")} /></label>
            <button class="button main" disabled={form.busy}>{td().createWebhook}</button>
          </>
        ) : (
          <>
            <div class="field">
              <span><label for="webhook-url">{td().webhookUrl}</label></span>
              <span class="with-button">
                <input id="webhook-url" class="input" readOnly value={created.url} aria-describedby="webhook-hint" ref={focusOnce} onFocus={(event) => event.currentTarget.select()} onKeyDown={(event) => event.key === "Enter" && event.preventDefault()} />
                <IconButton icon="copy" label={td().copyWebhookUrl} onClick={() => void copy(ui.value, created.url)} />
              </span>
              <span id="webhook-hint" class="hint">{td().webhookUrlHint}</span>
            </div>
            <button key="done" type="button" class="button" onClick={() => setCreated(null)}>{tlabel().done}</button>
          </>
        )}
        <Wrong form={form} />
      </form>
      {webhooks?.length === 0 && <p class="none quiet">{td().noWebhooks}</p>}
      <ul class="people webhooks">
        {webhooks?.map((webhook) => (
          <li key={webhook.id} class="person">
            <span class="lines">
              <bdi class="clip name">{webhook.name}</bdi>
              <span class="clip quiet small">{webhook.ended_by_password_change || webhook.active === false ? td().webhookEnded : td().webhookCreator(nameOf(webhook.sender_id))} · {when(Date.parse(webhook.created_at))}</span>
            </span>
            <IconButton icon={moreIcons.trash} label={`${td().revoke}: ${webhook.name}`} onClick={() => ask(td().revokeAsk(webhook.name), td().revokeHint, td().revoke, () => void revoke(webhook))} />
          </li>
        ))}
      </ul>
    </Dialog>
  );
}

/** A stable ref callback runs only when its element is added. */
function focusOnce(input: HTMLInputElement | null): void {
  input?.focus();
}
