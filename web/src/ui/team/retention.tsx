// The maximum age of a chat's messages, and for server admins the server's maximum age and legal holds.
//
// Owns: those pages, and the confirmation before anything is erased.
// Must not know: how erasure works.
// Invariant: a change that can erase existing messages is sent only after the user confirms it.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { duration, t } from "../../i18n";
import { dateTime, tt } from "../../i18n/team";
import type { Thread } from "messenger-sdk/chat";
import type { ClusterRetention, PendingRetention, RetentionPreview } from "messenger-sdk/team";
import { nameOf, say } from "../../state/store";
import { ask, Dialog, openDialog } from "../shared/dialog";
import { Entry } from "../shared/entries";
import { typed, useForm, Wrong } from "../shared/form";
import { Icon } from "#react/shared/icons";
import { moreIcons } from "#react/shared/more-icons";
import { perform, Progress, useThreadChanges, useValue } from "./loading";
import { isAdminOf } from "./members";
import { PreservedLink } from "./preserved";
import { holds, isServerAdmin, retention, type AgeRequests, type LegalHold } from "./requests";

const DAY = 86_400;
const YEAR = 365 * DAY;
const AGES = [DAY, 7 * DAY, 30 * DAY, 90 * DAY, YEAR, 3 * YEAR, 7 * YEAR];
/** The server allows 512 bytes, and a UTF-16 code unit takes up to three. */
export const REASON_MAX = 170;

function ageOf(seconds: number | null): string {
  if (seconds === null) return tt().noLimit;
  return seconds % YEAR === 0 ? tt().years(seconds / YEAR) : duration(seconds);
}

const pendingText = ({ max_age_seconds, effective_at }: PendingRetention): string => tt().pendingAge(dateTime(Date.parse(effective_at)), ageOf(max_age_seconds));

function consequences({ message_count, complete, effective_at }: RetentionPreview, warning: string): string {
  const count = complete ? tt().eraseCount(message_count) : message_count > 0 ? tt().eraseAtLeast(message_count) : tt().eraseUnknown;
  return `${count} ${effective_at === null ? warning : tt().eraseDelayed(dateTime(Date.parse(effective_at)))}`;
}

interface AgeFormProps {
  label: string;
  setting: ClusterRetention;
  /** Shown if the change takes effect immediately. */
  warning: string;
  requests: AgeRequests;
  onSaved(): void;
}

/** A maximum age and its pending change. */
export function AgeForm(props: AgeFormProps): JSX.Element {
  const { setting: { max_age_seconds: current, pending }, requests, onSaved } = props;
  const save = (seconds: number | null): void => perform(requests.set(seconds).then(() => say(tt().saved)), onSaved);
  return (
    <>
      <AgeChoice key={[current, pending?.max_age_seconds].join()} {...props} save={save} />
      {pending && (
        <p class="offer inside">
          <Icon name="clock" />
          <span class="lines">
            <span>{pendingText(pending)}</span>
            <span><button type="button" class="link" onClick={() => save(current)}>{tt().cancelAge}</button></span>
          </span>
        </p>
      )}
    </>
  );
}

function AgeChoice({ label, setting: { max_age_seconds: current }, warning, requests, save }: AgeFormProps & { save(seconds: number | null): void }): JSX.Element {
  const [chosen, setChosen] = useState(current);
  const { submit, busy } = useForm(async () => {
    if (chosen === null || chosen >= (current ?? Infinity)) return save(chosen);
    // A preview that fails or times out must not prevent the change.
    const preview = await requests.preview(chosen).catch(() => ({ message_count: 0, complete: false, effective_at: null }));
    ask(tt().eraseAsk(ageOf(chosen)), consequences(preview, warning), tt().erase, () => save(chosen));
  });
  const ages = [...new Set([...AGES, current ?? DAY])].sort((a, b) => a - b);
  return (
    <form class="beside" onSubmit={submit}>
      <label class="field grow">
        <span>{label}</span>
        <select class="input" value={chosen ?? 0} onChange={(event) => setChosen(Number(event.currentTarget.value) || null)}>
          {[0, ...ages].map((seconds) => <option key={seconds} value={seconds}>{ageOf(seconds || null)}</option>)}
        </select>
      </label>
      <button class="button main" disabled={busy || chosen === current}>{t().save}</button>
    </form>
  );
}

export function release(hold: LegalHold, then: () => void): void {
  ask(tt().releaseAsk, `${tt().releaseHint} ${tt().otherHoldsStay}`, tt().release, () => perform(holds.release(hold.thread_id), then));
}

export const originOf = (hold: Pick<LegalHold, "placed_by" | "created_at">): string => tt().holdBy(nameOf(hold.placed_by), dateTime(Date.parse(hold.created_at)));

export function Hold({ id }: { id: string }): JSX.Element {
  const hold = useValue(() => holds.of(id));
  const form = useForm((data) => holds.place(id, typed(data, "reason").trim()).then(hold.reload));
  const { value } = hold;
  return (
    <section class="stack">
      <h3 class="part">{tt().legalHold}</h3>
      <p class="quiet small">{tt().holdHint}</p>
      <Progress of={hold} />
      {value != null && (
        <p class="offer inside">
          <Icon name={moreIcons.shield} />
          <span class="lines">
            <strong>{tt().held}</strong>
            {value.reason !== null && <bdi class="description">{value.reason}</bdi>}
            <span class="small">{originOf(value)}</span>
            <PreservedLink id={id} />
            <span><button type="button" class="link" onClick={() => release(value, hold.reload)}>{tt().release}</button></span>
          </span>
        </p>
      )}
      {value === null && (
        <form class="beside" onSubmit={form.submit}>
          <label class="field grow"><span>{tt().holdReason}</span><input class="input" name="reason" dir="auto" maxLength={REASON_MAX} autocomplete="off" {...form.mark("reason")} /></label>
          <button class="button" disabled={form.busy}>{tt().placeHold}</button>
        </form>
      )}
      <Wrong form={form} />
    </section>
  );
}

/** The server's maximum age. Only a server admin can load it. */
export function ServerRetention(): JSX.Element {
  const age = useValue(retention.ofServer);
  return (
    <div class="stack">
      <p class="quiet">{tt().serverAgeHint}</p>
      <Progress of={age} />
      {age.value !== undefined && <AgeForm label={tt().serverAge} setting={age.value} warning={tt().eraseServerHint} requests={retention.forServer()} onSaved={age.reload} />}
    </div>
  );
}

function RetentionPage({ thread, onChange }: { thread: Thread; onChange(): void }): JSX.Element {
  const loaded = useValue(() => Promise.all([retention.get(thread.id), isServerAdmin()]));
  useThreadChanges(thread.id, loaded.reload);
  const [ages, isStaff = false] = loaded.value ?? [];
  const canChange = isStaff || (isAdminOf(thread) && ages?.locked !== true);
  const saved = (): void => {
    loaded.reload();
    onChange();
  };
  return (
    <Dialog title={tt().retention}>
      <div class="stack">
        <Progress of={loaded} />
        {ages && <p>{ages.effective_max_age_seconds === null ? tt().keptForever : tt().keptFor(ageOf(ages.effective_max_age_seconds))}</p>}
        {ages?.cluster_max_age_seconds != null && <p class="quiet small">{tt().serverLimit(ageOf(ages.cluster_max_age_seconds))}</p>}
        {ages?.cluster_pending && <p class="quiet small">{tt().serverRetention}: {pendingText(ages.cluster_pending)}</p>}
        {ages?.locked === true && <p class="quiet small">{tt().ageLocked}</p>}
        {ages?.pending && !canChange && <p>{pendingText(ages.pending)}</p>}
        {ages && canChange && (
          <AgeForm label={tt().maxAge} setting={ages} warning={tt().eraseHint} requests={retention.forThread(thread.id, isStaff)} onSaved={saved} />
        )}
        {isStaff && <Hold id={thread.id} />}
      </div>
    </Dialog>
  );
}

export function RetentionEntry({ thread }: { thread: Thread }): JSX.Element {
  const { value, reload } = useValue(() => retention.get(thread.id));
  useThreadChanges(thread.id, reload);
  return <Entry icon="clock" label={tt().retention} value={value ? ageOf(value.effective_max_age_seconds) : ""} open={() => openDialog(<RetentionPage thread={thread} onChange={reload} />)} />;
}
