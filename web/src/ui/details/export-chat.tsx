// Exports a readable chat as a file.

import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { Task } from "messenger-sdk";
import { failureOf, type Thread } from "messenger-sdk/chat";
import { api } from "../../state/api";
import { t } from "../../i18n";
import { td } from "../../i18n/dialogs";
import { explain, titleOf } from "../../state/store";
import { Dialog } from "../shared/dialog";
import { Choices } from "../shared/entries";
import { useForm, Wrong } from "../shared/form";
import { saveFile } from "#react/shared/save-file";

type ExportFormat = "html" | "jsonl";
type ChatExport = Pick<Task, "id" | "state" | "progress"> & { error?: { detail?: string | null } | null };

const TASK = "/v1/tasks/{task_id}";
const POLL_MS = 500;
/** Errors after which the next poll may succeed. */
const TRANSIENT = ["offline", "overloaded", "rate_limited", "internal", "interrupted"];

export function ExportChat({ thread }: { thread: Thread }): JSX.Element {
  const [format, setFormat] = useState<ExportFormat>("html");
  const [task, setTask] = useState<ChatExport | null>(null);
  const isRunning = task?.state === "running";
  const form = useForm(async () => {
    if (task?.state !== "ready") return setTask(await api.post("/v1/threads/{thread_id}/exports", { path: { thread_id: thread.id }, body: { format } }));
    // The browser replaces characters that a file name cannot contain.
    saveFile(await api.download("/v1/exports/{task_id}", { path: { task_id: task.id } }), `${titleOf(thread)}.${format}`);
  }, { quota_exceeded: td().tooManyExports });

  useEffect(() => {
    if (!isRunning) return undefined;
    let isCurrent = true;
    const failed = (error: unknown): ChatExport => (TRANSIENT.includes(failureOf(error).code) ? { ...task } : { ...task, state: "failed", error: { detail: explain(error) } });
    const timer = setTimeout(() => void api.get(TASK, { path: { task_id: task.id } }).catch(failed).then((next) => isCurrent && setTask(next)), POLL_MS);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [task]);

  const cancel = (task_id: string): void => form.run(async () => {
    await api.delete(TASK, { path: { task_id } }).catch((error: unknown) => {
      // The export may have just ended.
      if (failureOf(error).code !== "conflict") throw error;
    });
    setTask(null);
  });
  const choose = (next: ExportFormat): void => {
    if (isRunning) void api.delete(TASK, { path: { task_id: task.id } }).catch(() => undefined);
    setTask(null);
    setFormat(next);
  };
  return (
    <Dialog title={td().exportChat}>
      <form class="stack" onSubmit={form.submit}>
        <p class="quiet">{td().exportChatHint}</p>
        <Choices label={td().exportFormat} value={format} options={[["html", td().exportFormats.html], ["jsonl", td().exportFormats.jsonl]]} onChange={(next) => form.busy || choose(next)} />
        <p role="status">{isRunning ? td().preparing(task.progress.done, null) : task?.state === "ready" && td().chatExportReady}</p>
        {isRunning && <progress aria-label={td().exportChat} {...(!task.progress.total ? {} : { value: task.progress.done, max: task.progress.total })} />}
        {task?.state === "failed" && <p class="wrong" role="alert">{td().exportFailed} {task.error?.detail}</p>}
        <Wrong form={form} />
        <button class="button main" disabled={form.busy || isRunning}>{task?.state !== "ready" ? td().prepare : form.busy ? t().downloading : t().download}</button>
        {isRunning && <button type="button" class="button" disabled={form.busy} onClick={() => cancel(task.id)}>{t().cancel}</button>}
      </form>
    </Dialog>
  );
}
