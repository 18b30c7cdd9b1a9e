// Prepares an export and downloads it, for as long as the server keeps it.
//
// Owns: the private data entries that remember the user's exports, because the API does not list tasks.
// Must not know: what is exported.
// Invariant: the form promises a later download only if the export was remembered.

import { saveFile } from "#react/shared/save-file";
import { readEntries, writeEntry } from "#sdk/chat/devices/entries";
import type { Task } from "messenger-sdk";
import { failureOf } from "messenger-sdk/chat";
import type { ComponentChildren, JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { locale, t } from "../../i18n";
import { td } from "../../i18n/dialogs";
import { api } from "../../state/api";
import { explain } from "../../state/store";
import { useForm, Wrong } from "./form";

const TASK = "/v1/tasks/{task_id}";
const PREFIX = "export.";
const POLL_MS = 500;
/** Errors after which the next poll may succeed. */
const TRANSIENT = ["offline", "overloaded", "rate_limited", "internal", "interrupted"];

interface Export {
  task: Task;
  format: string;
  isRemembered: boolean;
}

/** Each format of a subject has an entry. Its value is the task's id, its format and its expiry, separated by spaces. */
async function remember(subject: string, { id, expires_at }: Task, format: string): Promise<void> {
  for (const [name, value] of await readEntries(api, PREFIX)) {
    if (Date.parse(value.split(" ")[2] ?? "") < Date.now()) await writeEntry(api, name, undefined);
  }
  await writeEntry(api, `${PREFIX}${subject}.${format}`, `${id} ${format} ${expires_at}`);
}

const unlessNotFound = (error: unknown): null => {
  if (failureOf(error).code !== "not_found") throw error;
  return null;
};

/** Returns the exports of a subject, oldest first. */
async function recall(subject: string): Promise<Export[]> {
  const found: Export[] = [];
  for (const value of (await readEntries(api, `${PREFIX}${subject}.`)).values()) {
    const [id = "", format = ""] = value.split(" ");
    const task = await api.get(TASK, { path: { task_id: id } }).catch(unlessNotFound);
    if (task) found.push({ task, format, isRemembered: true });
  }
  return found.sort((a, b) => Date.parse(a.task.created_at) - Date.parse(b.task.created_at));
}

interface Props<F extends string> {
  /** Identifies what is exported. The latest export of each subject and format is remembered. */
  subject: string;
  formats: readonly [F, ...F[]];
  create(format: F): Promise<Task>;
  fileName(task: Task, format: F): string;
  /** The fields above the state. */
  children(format: F, choose: (format: F) => void): ComponentChildren;
}

export function ExportForm<F extends string>(props: Props<F>): JSX.Element {
  const { subject, formats } = props;
  const [chosen, choose] = useState<F>();
  const [all, setAll] = useState<readonly Export[]>([]);
  const format = chosen ?? formats.find((it) => it === all.at(-1)?.format) ?? formats[0];
  const latest = all.find((it) => it.format === format);
  const setLatest = (next: Export | null, of: string = format): void =>
    setAll((all) => all.filter((it) => it.format !== of).concat(next ?? []));
  const task = latest?.task;
  const isRunning = task?.state === "running";
  const isReady = task?.state === "ready";

  const stop = async (): Promise<void> => {
    const running = all.find((it) => it.task.state === "running");
    if (!running) return;
    await api.delete(TASK, { path: { task_id: running.task.id } }).then(
      () => setLatest(null, running.format),
      (error: unknown) => {
        // The export may have just ended.
        if (failureOf(error).code !== "conflict") throw error;
      },
    );
  };
  const prepare = async (): Promise<void> => {
    await stop();
    const task = await props.create(format);
    setLatest({
      task,
      format,
      isRemembered: await remember(subject, task, format).then(
        () => true,
        () => false,
      ),
    });
  };
  const download = async (task: Task): Promise<void> => {
    const file = await api.download("/v1/exports/{task_id}", { path: { task_id: task.id } }).catch((error: unknown) => {
      if (failureOf(error).code === "not_found") setLatest(null);
      throw error;
    });
    saveFile(file, props.fileName(task, format));
  };
  const form = useForm(() => (isReady ? download(task) : prepare()), { quota_exceeded: td().tooManyExports });
  useEffect(() => form.run(async () => setAll(await recall(subject))), [subject]);

  const [pollProblem, setPollProblem] = useState("");
  useEffect(() => {
    setPollProblem("");
    if (latest?.task.state !== "running") return undefined;
    let isCurrent = true;
    const poll = (): void =>
      void api
        .get(TASK, { path: { task_id: latest.task.id } })
        .catch(unlessNotFound)
        .then(
          (task) => isCurrent && setLatest(task && { ...latest, task }),
          (error: unknown) =>
            isCurrent && (TRANSIENT.includes(failureOf(error).code) ? setLatest({ ...latest }) : setPollProblem(explain(error))),
        );
    const timer = setTimeout(poll, POLL_MS);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [latest]);

  const moment = (time: string): string => new Date(time).toLocaleString(locale.value, { dateStyle: "medium", timeStyle: "short" });
  const { done = 0, total = null } = task?.progress ?? {};
  return (
    <form class="stack" onSubmit={form.submit}>
      {props.children(format, (next) => form.busy || choose(next))}
      <div class="stack" role="status">
        {isRunning && <p>{td().preparing(done, total)}</p>}
        {isReady && <p>{td().exportReady}</p>}
        {isReady && latest?.isRemembered && <p class="quiet small">{td().exportKept(moment(task.created_at), moment(task.expires_at))}</p>}
      </div>
      {isRunning && <progress aria-label={td().prepare} {...(total ? { value: done, max: total } : {})} />}
      {task?.state === "failed" && (
        <p class="wrong" role="alert">
          {td().exportFailed} {task.error?.detail}
        </p>
      )}
      {pollProblem !== "" && (
        <p class="wrong" role="alert">
          {pollProblem}
        </p>
      )}
      <Wrong form={form} />
      <button class="button main" disabled={form.busy || isRunning}>
        {isReady ? t().download : td().prepare}
      </button>
      {isReady && (
        <button type="button" class="button" disabled={form.busy} onClick={() => form.run(prepare)}>
          {td().prepareAgain}
        </button>
      )}
      {isRunning && (
        <button type="button" class="button" disabled={form.busy} onClick={() => form.run(stop)}>
          {t().cancel}
        </button>
      )}
    </form>
  );
}
