// The limits of a group or channel, and the form that the cluster's limits also use.

import { limitsOf, UNLIMITED_SECONDS, type Thread } from "messenger-sdk/chat";
import type { Limits } from "messenger-sdk";
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { duration, t, translated } from "../../i18n";
import { tlabel } from "../../i18n/labels";
import { td } from "../../i18n/dialogs";
import catalogue from "../../i18n/generated/limits";
import { api } from "../../state/api";
import { call, say } from "../../state/store";
import { closeDialog, Dialog, openDialog } from "../shared/dialog";
import { Entry } from "../shared/entries";
import { useForm, Wrong } from "../shared/form";
import { Progress, useValue } from "./loading";

export const tl = translated(catalogue);

type Name = keyof Limits;
/** `null` inherits the cluster's limit. The form has a field for each limit that is present. */
export type LimitValues = Partial<Record<Name, number | null>>;

const WINDOWS = [0, 60, 300, 900, 3600, 86_400, 604_800, UNLIMITED_SECONDS];
const CHOICES: Record<Name, number[]> = {
  edit_seconds: WINDOWS,
  delete_seconds: WINDOWS,
  max_pins: [0, 1, 3, 5, 10, 25, 50, 100],
  slow_mode_seconds: [0, 5, 10, 30, 60, 300, 900, 3600, 21_600],
};

function describe(name: Name, value: number): string {
  if (value === 0) return name === "slow_mode_seconds" ? tlabel().off : tl().never;
  if (name === "max_pins") return String(value);
  return value === UNLIMITED_SECONDS ? tl().unlimited : duration(value);
}

interface Props {
  values: LimitValues;
  /** A thread's effective limits. With them, the form offers to inherit. */
  effective?: Limits;
  save(changed: LimitValues): Promise<void>;
}

export function LimitsForm({ values, effective, save }: Props): JSX.Element {
  const [changed, setChanged] = useState<LimitValues>({});
  const form = useForm(() => save(changed));
  const field = (name: Name, label: string, hint?: string): JSX.Element | null => {
    const stored = values[name];
    if (stored === undefined) return null;
    // The API also accepts values that are not among the choices.
    const choices = [...new Set([...CHOICES[name], stored ?? 0])].sort((a, b) => a - b);
    const choose = (value: string): void => setChanged({ ...changed, [name]: value === "" ? null : Number(value) });
    return (
      <label class="field">
        <span>{label}</span>
        <select class="input" value={{ ...values, ...changed }[name] ?? ""} onChange={(event) => choose(event.currentTarget.value)}>
          {effective && name !== "slow_mode_seconds" && (
            <option value="">{stored === null ? tl().inheritWith(describe(name, effective[name])) : tl().inherit}</option>
          )}
          {choices.map((value) => (
            <option key={value} value={value}>
              {describe(name, value)}
            </option>
          ))}
        </select>
        {hint !== undefined && <span class="hint">{hint}</span>}
      </label>
    );
  };
  return (
    <form class="stack limits" onSubmit={form.submit}>
      {field("slow_mode_seconds", tl().slowMode, tl().slowModeHint)}
      {field("edit_seconds", tl().edit)}
      {field("delete_seconds", tl().delete, tl().deleteHint)}
      {field("max_pins", tl().pins)}
      <Wrong form={form} />
      <button class="button main" disabled={form.busy || Object.keys(changed).length === 0}>
        {t().save}
      </button>
    </form>
  );
}

const titleOf = (thread: Thread): string => (thread.channel ? tl().titleForChannel : tl().title);

function ThreadLimits({ thread }: { thread: Thread }): JSX.Element {
  const route = "/v1/threads/{thread_id}/limits";
  const path = { thread_id: thread.id };
  const limits = useValue(() => api.get(route, { path }));
  const save = async (body: LimitValues): Promise<void> => {
    await api.patch(route, { path, body });
    // The frame that reports the change may not have arrived yet.
    await call("loadLimits", { thread: thread.id }).catch(() => undefined);
    closeDialog();
    say(td().saved);
  };
  const { slow_mode_seconds: slowMode, ...own } = limits.value?.own ?? {};
  return (
    <Dialog title={titleOf(thread)}>
      <Progress of={limits} />
      {limits.value && (
        <LimitsForm
          values={{ ...own, ...(thread.channel && { slow_mode_seconds: slowMode ?? 0 }) }}
          effective={limits.value.effective}
          save={save}
        />
      )}
    </Dialog>
  );
}

/** Renders nothing if the server does not report limits. */
export function LimitsEntry({ thread }: { thread: Thread }): JSX.Element | null {
  if (thread.limits === undefined) return null;
  const { slowModeSeconds } = limitsOf(thread);
  const value = slowModeSeconds > 0 ? duration(slowModeSeconds) : "";
  return <Entry icon="clock" label={titleOf(thread)} value={value} open={() => openDialog(<ThreadLimits thread={thread} />)} />;
}
