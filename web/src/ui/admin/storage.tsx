// The use of file storage, and the server's retention settings.

import type { AdminOverview, StorageUse } from "messenger-sdk/team";
import type { JSX } from "preact";
import { language } from "../../i18n";
import { ta } from "../../i18n/admin";
import { tt } from "../../i18n/team";
import { nameOf } from "../../state/store";
import { Avatar } from "#react/shared/avatar";
import { Progress, useValue } from "../team/loading";
import { ServerRetention } from "../team/retention";
import { admin, loadNames, size } from "./parts";

function Use({ use }: { use: StorageUse }): JSX.Element {
  const figures = [
    [ta().total, size(use.total_bytes)],
    [ta().withFiles, use.users_with_files.toLocaleString(language.value)],
    [ta().quota, size(use.user_quota_bytes ?? 0)],
  ];
  return (
    <>
      <dl class="admin-fields">{figures.map(([term, value]) => <div key={term} class="admin-card figure"><dt class="quiet small">{term}</dt><dd>{value}</dd></div>)}</dl>
      {use.partial && <p class="quiet small">{ta().partial}</p>}
      <h3 class="part">{ta().topUsers}</h3>
      <ul class="people" aria-label={ta().topUsers}>
        {use.top_users.map(({ user_id, bytes }) => (
          <li key={user_id} class="person">
            <Avatar id={user_id} name={nameOf(user_id)} size="m" />
            <span class="lines">
              <bdi class="clip name">{nameOf(user_id)}</bdi>
              <progress aria-label={ta().quota} value={bytes} max={use.user_quota_bytes ?? bytes} />
            </span>
            <span class="small">{size(bytes)}</span>
          </li>
        ))}
      </ul>
      {use.top_users.length === 0 && <p class="none quiet">{ta().noFiles}</p>}
    </>
  );
}

export function Storage({ overview }: { overview: AdminOverview }): JSX.Element {
  const use = useValue(async () => {
    const found = await admin.storage();
    loadNames(found.top_users.map(({ user_id }) => user_id));
    return found;
  });
  return (
    <>
      <Progress of={use} />
      {use.value !== undefined && (overview.stores_files ? <Use use={use.value} /> : <p class="quiet">{ta().noStorage}</p>)}
      <h3 class="part">{tt().serverRetention}</h3>
      <ServerRetention />
    </>
  );
}
