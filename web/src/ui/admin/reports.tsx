// The queue of abuse reports, oldest first.

import { signal } from "@preact/signals";
import actions from "#react/strings/generated/actions";
import { stringsOf } from "#react/strings/index";
import type { AbuseReport, AdminOverview, AdminPage, ReportContext, ServerRole } from "messenger-sdk/team";
import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { t } from "../../i18n";
import { ta } from "../../i18n/admin";
import { tv } from "../../i18n/oversight";
import { authorOf, nameOf } from "../../state/store";
import { ask } from "../shared/dialog";
import { ListEnd, Progress, usePaged, useValue } from "../team/loading";
import { act, admin, Chips, dateOf, loadNames } from "./parts";
import { Context } from "./report-context";
import { openAccount } from "./users";

/** The reported user, or the user who is accountable for the reported message or chat. */
const accountOf = (report: AbuseReport): string => report.sender_id ?? report.thread_created_by ?? report.user_id ?? "";

async function loadContext(report: AbuseReport): Promise<ReportContext> {
  if (report.thread_id === undefined) return {};
  const context = await admin.reportContext(report);
  loadNames(context.thread?.participant_ids ?? []);
  return context;
}

/** Whether an element has been on the screen. Each read of a message is audited, so a report is loaded only then. */
function useWasVisible(element: { current: Element | null }): boolean {
  const [wasVisible, setWasVisible] = useState(false);
  useEffect(() => {
    const observer = new IntersectionObserver((entries) => entries.some(({ isIntersecting }) => isIntersecting) && setWasVisible(true));
    if (element.current) observer.observe(element.current);
    return () => observer.disconnect();
  }, []);
  return wasVisible;
}

/** The messages that were deleted from this screen. Several reports can display the same one. */
const deleted = signal<readonly string[]>([]);

/** Resolves a report of a deleted message, and then the message's other open reports, including those on pages that are not loaded. */
async function resolveAll(report: AbuseReport): Promise<void> {
  await admin.setResolved(report, true);
  let cursor: string | null = null;
  do {
    const page: AdminPage<AbuseReport> = await admin.reports("open", cursor);
    for (const other of page.items) if (other.message_id === report.message_id) await admin.setResolved(other, true);
    cursor = page.next;
  } while (cursor !== null);
}

function Report({ report, role, onChange }: { report: AbuseReport; role: ServerRole; onChange(): void }): JSX.Element {
  const { message_id: message, thread_id: thread, author, resolved_by: resolver, resolved_at: resolvedAt } = report;
  const sender = accountOf(report);
  const webhook = author?.type === "incoming_webhook" ? { id: author.id, name: author.name ?? null } : undefined;
  const system = author?.type === "system";
  const name = authorOf({ sender, system, webhook });
  const revoke = (from: string, id: string): void => act(admin.revokeIncomingWebhook(from, id), onChange);
  const deleteAndResolve = async (id: string): Promise<void> => {
    await admin.deleteMessage(id);
    deleted.value = [...deleted.value, id];
    await resolveAll(report);
  };
  const deleteMessage = (id: string): void => act(deleteAndResolve(id), onChange);
  const isDeleted = message !== undefined && deleted.value.includes(message);
  const card = useRef<HTMLLIElement>(null);
  const wasVisible = useWasVisible(card);
  const context = useValue(() => (wasVisible ? loadContext(report) : Promise.resolve(undefined)), [wasVisible, isDeleted].join());
  // The server does not report whether an encrypted message still exists. Deleting one resolves its reports.
  const mayExist = message !== undefined && !isDeleted && (context.value?.thread?.encryption === "e2e" || context.error !== null);
  const canDelete = context.value?.message !== undefined || (mayExist && resolver === undefined);
  const isGone = isDeleted || (message !== undefined && context.value?.thread?.encryption === "server" && context.value.message === undefined);
  const toggle = (): void => act(isGone && resolver === undefined ? resolveAll(report) : admin.setResolved(report, resolver === undefined), onChange);
  return (
    <li ref={card} class="stack admin-card">
      <div class="row">
        <h3 class="grow"><bdi>{message !== undefined ? ta().ofMessage(name) : report.thread_id !== undefined ? ta().ofThread(name) : name}</bdi></h3>
        <span class="badge bad">{stringsOf(t(), actions).reasons[report.reason]}</span>
      </div>
      <Progress of={context} />
      {context.value !== undefined ? <Context report={report} context={context.value} /> : context.error !== null && <bdi class="description">{report.note}</bdi>}
      <p class="quiet small">
        {(webhook !== undefined || system) && <bdi class="block">{ta().authorOwner(nameOf(sender))}</bdi>}
        <bdi>{ta().reportedBy(nameOf(report.reporter), dateOf(report.at))}</bdi>
        {resolver !== undefined && resolvedAt !== undefined && <bdi class="block">{ta().resolvedBy(nameOf(resolver), dateOf(resolvedAt))}</bdi>}
        {mayExist && !canDelete && <span class="block">{tv().reopenToDelete}</span>}
      </p>
      <div class="admin-actions">
        <button type="button" class="button" onClick={toggle}>{resolver === undefined ? ta().resolve : ta().reopen}</button>
        <button type="button" class="button" onClick={() => openAccount(sender, role, onChange)}>{webhook !== undefined || system ? ta().viewOwner : ta().viewAccount}</button>
        {webhook !== undefined && thread !== undefined && (
          <button type="button" class="button danger" onClick={() => ask(ta().revokeWebhookAsk, ta().revokeWebhookHint, ta().revokeWebhook, () => revoke(thread, webhook.id))}>{ta().revokeWebhook}</button>
        )}
        {message !== undefined && canDelete && (
          <button type="button" class="button danger" onClick={() => ask(ta().deleteMessageAsk, ta().deleteMessageHint, ta().deleteMessage, () => deleteMessage(message))}>{ta().deleteMessage}</button>
        )}
      </div>
    </li>
  );
}

export function Reports({ overview }: { overview: AdminOverview }): JSX.Element {
  const [status, setStatus] = useState<"open" | "resolved">("open");
  const list = usePaged(async (cursor) => {
    const page = await admin.reports(status, cursor);
    loadNames(page.items.flatMap((report) => [report.reporter, accountOf(report), report.resolved_by]));
    return page;
  }, status);
  return (
    <>
      <p class="quiet small">{ta().reportsHint}</p>
      <Chips label={ta().show} value={status} options={{ open: ta().open, resolved: ta().resolved }} onChange={setStatus} />
      <ul class="stack" aria-label={ta().sections.reports}>
        {list.items.map((report) => <Report key={report.report_id} report={report} role={overview.role} onChange={list.reload} />)}
      </ul>
      <ListEnd list={list} empty={status === "open" ? ta().noOpenReports : ta().noResolvedReports} />
    </>
  );
}
