// Starts compliance exports, follows their progress and downloads them.

import { wordsOf } from "#react/strings/words";
import { saveFile } from "#react/shared/save-file";
import type { ComplianceExportInfo, ComplianceTask } from "messenger-sdk/team";
import type { JSX } from "preact";
import { useRef, useState } from "preact/hooks";
import { locale, t } from "../../../i18n";
import { tlabel } from "../../../i18n/labels";
import { ta } from "../../../i18n/admin";
import { td } from "../../../i18n/dialogs";
import { to } from "../../../i18n/organization";
import { nameOf, threads } from "../../../state/store";
import { typed, useForm, Wrong } from "../../shared/form";
import { ListEnd, usePaged } from "../../team/loading";
import { act, dateOf, Facts, loadNames, size } from "../parts";
import { AccountsField, ChannelsField, type Chosen } from "./choosers";
import { periodOf } from "./days";
import { complianceExports, LAST_DATE, Outcome, usePolling } from "./parts";

const CHOSEN_MAX = 100;
/** The server accepts 512 bytes, and a UTF-16 code unit takes up to three. */
const REASON_MAX = 170;

function NewExport({ onCreated }: { onCreated(): void }): JSX.Element {
  const [users, setUsers] = useState<readonly Chosen[]>([]);
  const [channels, setChannels] = useState<readonly Chosen[]>([]);
  const [firstDay, setFirstDay] = useState("");
  const element = useRef<HTMLFormElement>(null);
  const words = to().exports;
  const form = useForm(
    async (data) => {
      await complianceExports.create({
        user_ids: users.map(({ id }) => id),
        thread_ids: channels.map(({ id }) => id),
        ...periodOf(firstDay, typed(data, "to")),
        reason: typed(data, "reason").trim() || null,
      });
      element.current?.reset();
      setUsers([]);
      setChannels([]);
      setFirstDay("");
      onCreated();
    },
    { ...ta().errors, quota_exceeded: td().tooManyExports },
  );
  const dates = { type: "date", class: "input", min: "1971-01-01", max: LAST_DATE } as const;
  return (
    <form ref={element} class="stack admin-card" onSubmit={form.submit}>
      <p class="quiet small">{words.hint}</p>
      <p class="quiet small">{words.holdHint}</p>
      <AccountsField chosen={users} most={CHOSEN_MAX} onChange={setUsers} />
      <ChannelsField chosen={channels} most={CHOSEN_MAX} withArchived onChange={setChannels} />
      <div class="admin-fields">
        <label class="field">
          <span>{words.firstDay}</span>
          <input {...dates} value={firstDay} onInput={(event) => setFirstDay(event.currentTarget.value)} />
        </label>
        <label class="field">
          <span>{words.lastDay}</span>
          <input {...dates} name="to" min={firstDay || dates.min} {...form.mark("to")} />
        </label>
      </div>
      <label class="field">
        <span>{words.reason}</span>
        <input class="input" name="reason" dir="auto" maxLength={REASON_MAX} autocomplete="off" {...form.mark("reason")} />
      </label>
      <Wrong form={form} />
      <button class="button main" disabled={form.busy || users.length + channels.length === 0}>
        {words.start}
      </button>
    </form>
  );
}

function Download({ id, part, parts }: { id: string; part: number; parts: number }): JSX.Element {
  const [isBusy, setBusy] = useState(false);
  const download = (): void => {
    setBusy(true);
    const saved = complianceExports.download(id, part).then((file) => saveFile(file, `compliance-export-${id}-part-${part}.zip`));
    act(saved, () => setBusy(false));
  };
  return (
    <button type="button" class="button main" disabled={isBusy} onClick={download}>
      {isBusy ? wordsOf(t()).downloading : parts === 1 ? t().download : to().exports.downloadPart(part, parts)}
    </button>
  );
}

function Result({ task: { id, result, expires_at } }: { task: ComplianceTask }): JSX.Element {
  const words = to().exports;
  const { parts = 1, encrypted_threads: encrypted = 0, skipped = 0 } = result ?? {};
  return (
    <>
      {result && <p>{words.totals(result.threads, result.messages, result.attachments, size(result.file_bytes))}</p>}
      {encrypted + skipped > 0 && (
        <Outcome ok={false}>
          {encrypted > 0 && <span>{words.encrypted(encrypted)}</span>}
          {skipped > 0 && <span>{words.skipped(skipped)}</span>}
          <span class="small">{words.seeManifest}</span>
        </Outcome>
      )}
      <div class="admin-actions">
        {Array.from({ length: parts }, (_, index) => (
          <Download key={index} id={id} part={index + 1} parts={parts} />
        ))}
      </div>
      <p class="quiet small">{ta().expires(dateOf(expires_at))}</p>
    </>
  );
}

function Export({ task, request, onChange }: ComplianceExportInfo & { onChange(): void }): JSX.Element {
  const words = to().exports;
  const { user_ids: users = [], thread_ids: channels = [], from, to: until, reason } = request;
  const day = (at: number): string => new Date(at).toLocaleDateString(locale.value, { dateStyle: "medium" });
  // The titles of channels that the admin has not joined are not known here.
  const titles = channels.flatMap((id) => threads.value.get(id)?.title ?? []);
  return (
    <li class="stack admin-card">
      <p class="row">
        <bdi class="grow name">{reason || dateOf(task.created_at)}</bdi>
        <span class={task.state === "failed" ? "badge bad" : "badge"} role="status">
          {words.states[task.state]}
        </span>
      </p>
      <Facts
        of={[
          Boolean(reason) && [ta().created, dateOf(task.created_at)],
          users.length > 0 && [t().people, users.map(nameOf).join(", ")],
          channels.length > 0 && [
            tlabel().channels,
            titles.length === channels.length ? titles.join(", ") : to().channelCount(channels.length),
          ],
          typeof from === "string" && [words.firstDay, day(Date.parse(from))],
          typeof until === "string" && [words.lastDay, day(Date.parse(until) - 1)],
        ]}
      />
      {task.state === "running" && (
        <>
          <progress aria-label={words.states.running} />
          <p class="row">
            <span class="grow quiet small">{words.progress(task.progress.done)}</span>
            <button type="button" class="button" onClick={() => act(complianceExports.cancel(task.id), onChange)}>
              {t().cancel}
            </button>
          </p>
        </>
      )}
      {task.state === "failed" && (
        <p class="wrong">
          {td().exportFailed} <bdi>{task.error?.detail}</bdi>
        </p>
      )}
      {task.state === "ready" && <Result task={task} />}
    </li>
  );
}

export function Exports(): JSX.Element {
  const list = usePaged(async (cursor) => {
    const page = await complianceExports.list(cursor);
    loadNames(page.items.flatMap(({ request }) => request.user_ids ?? []));
    return page;
  });
  usePolling(
    list,
    list.items.some(({ task }) => task.state === "running"),
  );
  return (
    <>
      <NewExport onCreated={list.reload} />
      <h3 class="part">{to().exports.yours}</h3>
      <ul class="stack" aria-label={to().exports.yours}>
        {list.items.map((item) => (
          <Export key={item.task.id} {...item} onChange={list.reload} />
        ))}
      </ul>
      <ListEnd list={list} empty={to().exports.none} />
    </>
  );
}
