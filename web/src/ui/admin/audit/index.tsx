// The audit log, newest first, with its filters.

import { AuditLog, type AuditCategory, type AuditFilter, type AuditOutcome, type AuditRecord } from "messenger-sdk/team";
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { ta } from "../../../i18n/admin";
import { tv } from "../../../i18n/oversight";
import { api } from "../../../state/api";
import { threads, titleOf } from "../../../state/store";
import { ListEnd, usePaged, useValue } from "../../team/loading";
import { chooseAccounts, chooseChannels, ChosenField, type Chosen } from "../organization/choosers";
import { periodOf } from "../organization/days";
import { admin, loadNames, Select } from "../parts";
import { RecordRow } from "./record";

const log = new AuditLog(api);
/** The number of requests for channel titles, each with up to 100. Further channels are displayed by id. */
const CHANNEL_PAGES_MAX = 20;
/** The number of empty pages that one click searches. */
const EMPTY_PAGES_MAX = 10;

async function channelTitles(): Promise<Map<string, string>> {
  const titles = new Map<string, string>();
  let cursor: string | null = null;
  for (let pages = 0; pages < CHANNEL_PAGES_MAX; pages++) {
    const page = await admin.channels("", cursor);
    for (const { id, title } of page.items) titles.set(id, `#${title}`);
    if ((cursor = page.next) === null) break;
  }
  return titles;
}

/** Loads the next records. `null` stands for a stretch of the log without a match, and keeps the list from requesting more. */
async function search(
  filter: AuditFilter,
  from: string | null,
): Promise<{ items: (AuditRecord | null)[]; next: string | null; problem: string }> {
  let page = await log.page(filter, from);
  for (
    let pages = 1;
    pages < EMPTY_PAGES_MAX && page.records.length === 0 && page.next_cursor !== null && page.unavailable_nodes.length === 0;
    pages++
  ) {
    page = await log.page(filter, page.next_cursor);
  }
  const { records, next_cursor: next, unavailable_nodes: nodes } = page;
  loadNames(
    records.flatMap(({ user_id, target_user_id, acted_by }) => [user_id ?? undefined, target_user_id ?? undefined, acted_by ?? undefined]),
  );
  const problem = nodes.length > 0 ? tv().nodesMissing(nodes.join(", ")) : page.enabled ? "" : tv().auditDisabled;
  return { items: records.length === 0 && next !== null ? [null] : records, next, problem };
}

export function Audit(): JSX.Element {
  const [category, setCategory] = useState<AuditCategory | "">("administration");
  const [outcome, setOutcome] = useState<AuditOutcome | "">("");
  const [[person], setPeople] = useState<readonly Chosen[]>([]);
  const [[chat], setChats] = useState<readonly Chosen[]>([]);
  const [[firstDay, lastDay], setDays] = useState<[string, string]>(["", ""]);
  const [problem, setProblem] = useState({ key: "", text: "" });
  const period = periodOf(firstDay, lastDay);
  const filter: AuditFilter = {
    ...(category && { category }),
    ...(outcome && { outcome }),
    ...(person && { user_id: person.id }),
    ...(chat && { thread_id: chat.id }),
    ...(period.from && { since: period.from }),
    ...(period.to && { until: period.to }),
  };
  const key = JSON.stringify(filter);
  const list = usePaged(async (cursor) => {
    const page = await search(filter, cursor);
    // A later page does not restore the records that an earlier one lacks.
    if (cursor === null || page.problem !== "") setProblem({ key, text: page.problem });
    return page;
  }, key);
  const titles = useValue(channelTitles);
  const chatName = (id: string): string => {
    const own = threads.value.get(id);
    return titles.value?.get(id) ?? (own ? titleOf(own) : id);
  };
  const all = ["", ta().filters.all] as const;
  const categories = (["administration", "deletions", "sign_ins", "access"] as const).map((name) => [name, tv().categories[name]] as const);
  return (
    <>
      <div class="stack admin-card" role="search" aria-label={ta().sections.audit}>
        <div class="admin-fields admin-filters">
          <Select label={tv().action} value={category} options={[all, ...categories]} onChange={setCategory} />
          <Select
            label={tv().outcome}
            value={outcome}
            options={[all, ["accepted", tv().accepted], ["rejected", tv().rejected]]}
            onChange={setOutcome}
          />
          <label class="field">
            <span>{tv().firstDay}</span>
            <input
              class="input"
              type="date"
              value={firstDay}
              max={lastDay}
              onChange={(event) => setDays([event.currentTarget.value, lastDay])}
            />
          </label>
          <label class="field">
            <span>{tv().lastDay}</span>
            <input
              class="input"
              type="date"
              value={lastDay}
              min={firstDay}
              onChange={(event) => setDays([firstDay, event.currentTarget.value])}
            />
          </label>
          <ChosenField
            label={tv().person}
            action={tv().choose}
            choose={chooseAccounts}
            chosen={person ? [person] : []}
            most={1}
            onChange={setPeople}
          />
          <ChosenField
            label={tv().chat}
            action={tv().choose}
            choose={(choice) => chooseChannels(choice, true)}
            chosen={chat ? [chat] : []}
            most={1}
            onChange={setChats}
          />
        </div>
      </div>
      <div class="row">
        <p class="grow quiet small">{tv().auditHint}</p>
        <button type="button" class="button" aria-busy={list.isLoading} onClick={list.reload}>
          {tv().refresh}
        </button>
      </div>
      {problem.key === key && problem.text !== "" && (
        <p class="wrong" role="alert">
          {problem.text}
        </p>
      )}
      <ul aria-label={ta().sections.audit} aria-busy={list.isLoading}>
        {list.items.map(
          (record, index) =>
            record && (
              <RecordRow
                key={`${record.trace_id ?? ""} ${record.at} ${index}`}
                record={record}
                chatName={chatName(record.thread_id ?? "")}
                onPerson={(chosen) => setPeople([chosen])}
                onChat={(chosen) => setChats([chosen])}
              />
            ),
        )}
      </ul>
      {list.items.at(-1) === null && <p class="quiet small">{tv().olderUnsearched}</p>}
      <ListEnd list={list} empty={tv().noRecords} />
    </>
  );
}
