// The setup guide: the workspace's name and default channel, invitations, and an import.

import { freshKey } from "messenger-sdk";
import type { AdminOverview } from "messenger-sdk/team";
import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { tg } from "../../../i18n/start";
import { tt } from "../../../i18n/team";
import { api } from "../../../state/api";
import { go } from "../../../state/route";
import { call } from "../../../state/store";
import { defaultChannels, NAME_KEY, workspaceName } from "../../../state/workspace";
import { typed, useForm, Wrong } from "../../shared/form";
import { channels } from "../../team/requests";
import { Invites } from "../invites";
import { Chips } from "../parts";
import { Import } from "./import";

/** A request replaces all metadata, so the other keys are read first. */
async function rename(thread: string, name: string): Promise<void> {
  const path = { thread_id: thread };
  const { metadata } = await api.get("/v1/threads/{thread_id}", { path });
  await api.patch("/v1/threads/{thread_id}", { path, body: { metadata: { ...metadata, [NAME_KEY]: name } } });
  await call("syncThread", { thread });
}

function Workspace({ onDone }: { onDone(): void }): JSX.Element {
  const [key] = useState(freshKey);
  const [channel] = defaultChannels.value;
  const form = useForm(
    async (data) => {
      const [name, title, description] = [typed(data, "name").trim(), typed(data, "title").trim(), typed(data, "description").trim()];
      if (channel) await rename(channel.id, name);
      else
        await channels.create(
          { title, ...(description && { description }), visibility: "public", default: true, metadata: { [NAME_KEY]: name } },
          key,
        );
      onDone();
    },
    { ...tt().errors, channel_name_taken: tg().channelExists, forbidden: channel ? tg().notChannelAdmin : tg().noChannels },
  );
  const line = { class: "input", dir: "auto", required: true, pattern: ".*\\S.*", maxLength: 80, autocomplete: "off" } as const;
  return (
    <form class="stack admin-card" onSubmit={form.submit}>
      <label class="field">
        <span>{tg().name}</span>
        <input {...line} name="name" defaultValue={workspaceName.value ?? ""} />
      </label>
      {channel ? (
        <p class="quiet small">{tg().landsIn(channel.title ?? "")}</p>
      ) : (
        <>
          <label class="field">
            <span>{tg().channel}</span>
            <input {...line} name="title" defaultValue={tg().general} {...form.mark("title")} />
          </label>
          <label class="field">
            <span>{tt().optionalDescription}</span>
            <input class="input" name="description" dir="auto" maxLength={500} autocomplete="off" />
          </label>
          <p class="quiet small">
            {tg().channelHint} {tt().channelsReadable}
          </p>
        </>
      )}
      <Wrong form={form} />
      <button class="button main" disabled={form.busy}>
        {tg().save}
      </button>
    </form>
  );
}

export function Start({ overview }: { overview: AdminOverview }): JSX.Element {
  const [step, setStep] = useState<"workspace" | "invite" | "history">("workspace");
  const { workspace, invite, history } = tg();
  // The button that had the focus is removed with its step.
  const content = useRef<HTMLDivElement>(null);
  useEffect(
    () => void (document.activeElement === document.body && content.current?.querySelector<HTMLElement>("input, button")?.focus()),
    [step],
  );
  const finish = (): void => {
    const [channel] = defaultChannels.value;
    go(channel ? { page: "thread", thread: channel.id } : { page: "list" });
  };
  return (
    <>
      <h3>{tg().title}</h3>
      <Chips label={tg().title} value={step} options={{ workspace, invite, history }} onChange={setStep} />
      <div key={step} ref={content} class="stack">
        {step === "workspace" ? (
          <Workspace onDone={() => setStep("invite")} />
        ) : (
          <>
            {step === "invite" ? <Invites overview={overview} /> : overview.stores_files ? <Import /> : <p>{tg().needsStorage}</p>}
            <div class="admin-next">
              <button type="button" class="button" onClick={step === "invite" ? () => setStep("history") : finish}>
                {step === "invite" ? tg().next : tg().finish}
              </button>
            </div>
          </>
        )}
      </div>
    </>
  );
}
