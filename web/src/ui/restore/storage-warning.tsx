// Warns above the conversations that this browser may lose its messages.

import type { JSX } from "preact";
import { t } from "../../i18n";
import { td } from "../../i18n/dialogs";
import { preference } from "../../state/preferences";
import type { durability } from "../../state/store";
import { openPage } from "../open-page";
import { Icon, IconButton } from "#react/shared/icons";

export function StorageWarning({ kind }: { kind: Exclude<typeof durability.value, "durable"> }): JSX.Element {
  const isStored = kind === "evictable" || kind === "private";
  return (
    <div class="offer caution" role="note">
      <Icon name="alert" />
      <span class="lines">
        <span class="small">{t().durability[kind]}</span>
        <button type="button" class="link" onClick={() => openPage(({ BackupDialog }) => <BackupDialog />)}>{td().protect}</button>
      </span>
      {isStored && <IconButton icon="close" label={td().dismiss} onClick={() => (preference.dismissed.value = [...preference.dismissed.value, kind])} />}
    </div>
  );
}
