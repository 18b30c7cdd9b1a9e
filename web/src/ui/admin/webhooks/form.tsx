// The settings of a new or an existing webhook.

import { freshKey } from "messenger-sdk";
import type { JSX } from "preact";
import { useEffect, useId, useMemo, useRef, useState } from "preact/hooks";
import { t } from "../../../i18n";
import { ta } from "../../../i18n/admin";
import { tv } from "../../../i18n/oversight";
import { closeDialog, Dialog } from "../../shared/dialog";
import { typed, useForm, Wrong } from "../../shared/form";
import { webhooks, type Webhook } from "./requests";

type EventType = Parameters<typeof webhooks.create>[0]["events"][number];

/** A record, so that the compiler reports an event type that the API has gained. */
const OFFERED: Record<Exclude<EventType, `${string}*`>, true> = {
  "message.created": true,
  "message.updated": true,
  "message.deleted": true,
  "message.pinned": true,
  "message.unpinned": true,
  "reaction.added": true,
  "reaction.removed": true,
  "thread.created": true,
  "thread.updated": true,
  "thread.deleted": true,
  "thread.restored": true,
  "member.added": true,
  "member.removed": true,
  "member.updated": true,
  "member.banned": true,
  "member.unbanned": true,
  "member.requested": true,
  "user.created": true,
  "user.updated": true,
  "user.suspended": true,
  "user.unsuspended": true,
  "user.deleted": true,
  "report.created": true,
  "receipt.delivered": true,
  "receipt.read": true,
  "command.invoked": true,
  "interaction.created": true,
};

export function WebhookForm({ webhook, onSaved }: { webhook?: Webhook; onSaved(saved: Webhook): void }): JSX.Element {
  const [events, setEvents] = useState((webhook?.events ?? ["message.created"]) as EventType[]);
  // A retry with the same settings finds the webhook that the first request created.
  const keys = useMemo(() => new Map<string, string>(), []);
  const form = useForm(
    async (data) => {
      const url = typed(data, "url").trim();
      const settings = {
        events,
        description: typed(data, "description").trim(),
        payload: data.has("fat") ? ("fat" as const) : ("thin" as const),
      };
      const id = JSON.stringify([url, settings]);
      const key = keys.get(id) ?? freshKey();
      keys.set(id, key);
      // Only the owner can send a URL.
      const saved = await (webhook
        ? webhooks.update(webhook.id, { ...settings, ...(url !== (webhook.url ?? "") && { url }) })
        : webhooks.create({ ...settings, url }, { key }));
      closeDialog();
      onSaved(saved);
    },
    { ...ta().errors, ...(webhook && { forbidden: tv().onlyOwnerUrl }) },
  );
  const toggle = (type: EventType): void => setEvents(events.includes(type) ? events.filter((other) => other !== type) : [...events, type]);
  const formId = useId();
  const element = useRef<HTMLFormElement>(null);
  // The list of events can have scrolled the error out of view.
  useEffect(() => void (form.wrong && element.current?.scrollIntoView()), [form.wrong]);
  const footer = (
    <button form={formId} class="button main" disabled={form.busy || events.length === 0}>
      {webhook ? t().save : tv().createWebhook}
    </button>
  );
  return (
    <Dialog title={webhook ? tv().editWebhook : tv().createWebhook} footer={footer}>
      <form ref={element} id={formId} class="stack admin-dialog" onSubmit={form.submit}>
        <Wrong form={form.wrong?.field === "url" ? { ...form, wrong: { field: "url", text: tv().badUrl } } : form} />
        <label class="field">
          <span>{tv().url}</span>
          <input
            class="input"
            name="url"
            type="url"
            dir="ltr"
            // A listener has no URL.
            required={webhook?.url !== null}
            disabled={webhook?.url === null}
            maxLength={2048}
            autocomplete="off"
            placeholder="https://"
            defaultValue={webhook?.url ?? ""}
            {...form.mark("url")}
          />
        </label>
        <label class="field">
          <span>{tv().description}</span>
          <input
            class="input"
            name="description"
            dir="auto"
            maxLength={85}
            autocomplete="off"
            defaultValue={webhook?.description ?? ""}
            {...form.mark("description")}
          />
        </label>
        <label class="box">
          <input type="checkbox" name="fat" defaultChecked={webhook?.payload === "fat"} />
          {tv().includeContent}
        </label>
        <fieldset class="choices admin-events">
          <legend>{tv().events}</legend>
          {(Object.keys(OFFERED) as EventType[]).map((type) => (
            <label key={type}>
              <input type="checkbox" checked={events.includes(type)} onChange={() => toggle(type)} />
              <code>{type}</code>
            </label>
          ))}
        </fieldset>
      </form>
    </Dialog>
  );
}
