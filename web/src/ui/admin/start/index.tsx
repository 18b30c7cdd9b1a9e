// The setup guide: an import, the workspace's name and default channel, and invitations.

import { freshKey } from "messenger-sdk";
import { Channels, type AdminOverview, type Channel } from "messenger-sdk/team";
import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { tg } from "../../../i18n/start";
import { tt } from "../../../i18n/team";
import { api } from "../../../state/api";
import { go } from "../../../state/route";
import { call } from "../../../state/store";
import { defaultChannels, NAME_KEY, workspaceName } from "../../../state/workspace";
import { typed, useForm, Wrong } from "../../shared/form";
import { Progress, useValue } from "../../team/loading";
import { channels } from "../../team/requests";
import { nameChannel, storeName } from "../../team/workspace-name";
import { Invites } from "../invites";
import { admin, Chips } from "../parts";
import { Import } from "./import";

const directory = new Channels(api);
/** The number of channels among which the largest is suggested. */
const COMPARED_MAX = 1_000;

async function findChannel(title: string): Promise<Channel | undefined> {
  const plain = (text: string | null): string =>
    (text ?? "")
      .normalize("NFKC")
      .replace(/^[#\s]+/, "")
      .toLowerCase();
  for await (const channel of directory.browse({ q: title })) if (plain(channel.title) === plain(title)) return channel;
  return undefined;
}

/** The public channel in which an imported team meets: `general`, or else the largest. */
async function mainChannel(): Promise<Channel | null> {
  const general = await findChannel("general");
  if (general) return general;
  const found: Channel[] = [];
  for await (const channel of directory.browse()) if (found.push(channel) === COMPARED_MAX) break;
  // In Mattermost, everyone is in Town Square, and usually in Off-Topic too.
  const rank = ({ title, member_count }: Channel): number => (title === "Town Square" ? Infinity : member_count);
  return found.sort((a, b) => rank(b) - rank(a))[0] ?? null;
}

/** Makes an existing channel the default. That step is the last, so that a failure leaves the form as it is. */
async function adopt({ id }: Channel, name: string, description: string): Promise<void> {
  await admin.joinChannel(id);
  if (description) await api.patch("/v1/threads/{thread_id}", { path: { thread_id: id }, body: { description } });
  await nameChannel(id, name);
  await directory.update(id, { default: true });
  await call("syncThread", { thread: id });
}

function Workspace({ onDone }: { onDone(): void }): JSX.Element {
  const [key] = useState(freshKey);
  const [channel] = defaultChannels.value;
  const suggested = useValue(() => mainChannel().catch(() => null));
  const form = useForm(
    async (data) => {
      const [name, title, description] = [typed(data, "name").trim(), typed(data, "title").trim(), typed(data, "description").trim()];
      const existing = channel ? undefined : await findChannel(title);
      if (channel) await nameChannel(channel.id, name);
      else if (existing) await adopt(existing, name, description);
      else
        await channels.create(
          { title, ...(description && { description }), visibility: "public", default: true, metadata: { [NAME_KEY]: name } },
          key,
        );
      await storeName(name);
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
      ) : suggested.isLoading ? (
        <Progress of={suggested} />
      ) : (
        <>
          <label class="field">
            <span>{tg().channel}</span>
            <input {...line} name="title" defaultValue={suggested.value?.title ?? tg().general} {...form.mark("title")} />
          </label>
          <label class="field">
            <span>{tt().optionalDescription}</span>
            <input class="input" name="description" dir="auto" maxLength={500} autocomplete="off" />
          </label>
          <p class="quiet small">
            {tg().channelHint} {suggested.value && tg().usesExisting} {tt().channelsReadable}
          </p>
        </>
      )}
      <Wrong form={form} />
      <button class="button main" disabled={form.busy || (!channel && suggested.isLoading)}>
        {tg().save}
      </button>
    </form>
  );
}

export function Start({ overview }: { overview: AdminOverview }): JSX.Element {
  const [step, setStep] = useState<"history" | "workspace" | "invite">(overview.stores_files ? "history" : "workspace");
  const [isImporting, setImporting] = useState(false);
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
      <Chips label={tg().title} value={step} options={{ history, workspace, invite }} onChange={setStep} />
      <div key={step} ref={content} class="stack">
        {step === "workspace" ? (
          <Workspace onDone={() => setStep("invite")} />
        ) : (
          <>
            {step === "invite" && <Invites overview={overview} />}
            {step === "history" && (overview.stores_files ? <Import onBusy={setImporting} /> : <p>{tg().needsStorage}</p>)}
            <div class="admin-next">
              <button
                type="button"
                class="button"
                disabled={step === "history" && isImporting}
                onClick={step === "history" ? () => setStep("workspace") : finish}
              >
                {step === "history" ? tg().next : tg().finish}
              </button>
            </div>
          </>
        )}
      </div>
    </>
  );
}
