// One record of the audit log.

import type { AuditRecord } from "messenger-sdk/team";
import type { JSX } from "preact";
import { tv } from "../../../i18n/oversight";
import { nameOf } from "../../../state/store";
import type { Chosen } from "../organization/choosers";
import { dateOf, Facts } from "../parts";
import { actionOf, isDeletion, requestOf } from "./actions";

interface Props {
  record: AuditRecord;
  /** The name of the record's chat, or its id if the admin cannot look it up. */
  chatName: string;
  onPerson(person: Chosen): void;
  onChat(chat: Chosen): void;
}

function Filter({ by, onChoose }: { by: Chosen; onChoose(chosen: Chosen): void }): JSX.Element {
  return (
    <button type="button" class="link" title={tv().filterBy(by.name)} onClick={() => onChoose(by)}>
      {by.name}
    </button>
  );
}

export function RecordRow({ record, chatName, onPerson, onChat }: Props): JSX.Element {
  const { user_id: actor, target_user_id: target, thread_id: thread, status, count } = record;
  const time = (
    <time class="quiet small" dateTime={record.at}>
      {dateOf(record.at)}
    </time>
  );
  if (count !== null) {
    return (
      <li class="admin-record">
        <span>{record.kind === "lost" ? tv().lostRecords(count) : tv().countedRejections(count)}</span>
        {time}
      </li>
    );
  }
  const person = (id: string): JSX.Element => <Filter by={{ id, name: nameOf(id) }} onChoose={onPerson} />;
  const ids = [record.message_id, record.report_id, record.webhook_id, record.target_device_id].filter((id) => id !== null);
  return (
    <li class="admin-record">
      <div class="row">
        <strong class="grow">{actionOf(record)}</strong>
        {status !== null && status >= 400 && <span class="badge bad">{tv().failed}</span>}
        {time}
      </div>
      <Facts
        of={[
          [
            tv().actor,
            actor !== null ? person(actor) : record.kind === "operator" ? tv().operator(record.operator ?? "") : tv().notSignedIn,
          ],
          record.acted_by !== null && [tv().through, person(record.acted_by)],
          target !== null && [isDeletion(record) ? tv().author : tv().person, person(target)],
          thread !== null && [tv().chat, <Filter by={{ id: thread, name: chatName }} onChoose={onChat} />],
          record.detail !== null && [tv().detail, record.detail],
        ]}
      />
      <details>
        <summary class="quiet small">{tv().technical}</summary>
        <Facts
          of={[
            [tv().request, <code dir="ltr">{requestOf(record)}</code>],
            [tv().outcome, status === null ? tv().unknownOutcome : `${status} ${record.code ?? ""}`],
            ["UTC", record.at],
            record.address !== null && [tv().address, record.address],
            record.device_id !== null && [tv().device, record.device_id],
            ids.length > 0 && ["ID", ids.join(", ")],
            record.trace_id !== null && [tv().trace, record.trace_id],
          ]}
        />
      </details>
    </li>
  );
}
