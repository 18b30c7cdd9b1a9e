// Offers to restore or start a backup, above the conversations.

import type { JSX } from "preact";
import { t } from "../../i18n";
import { td } from "../../i18n/dialogs";
import type { Offer } from "messenger-sdk/chat";
import { attempt } from "../../state/store";
import { openPage } from "../open-page";
import { Icon, IconButton } from "#react/shared/icons";

export function OfferBanner({ offered }: { offered: Exclude<Offer, "new" | null> }): JSX.Element {
  return (
    <div class="offer" role="status">
      <Icon name="install" />
      <span class="lines">
        <span class="small">{td().offers[offered]}</span>
        {offered === "suggested" && <button type="button" class="link" onClick={() => openPage(({ BackupPage }) => <BackupPage />)}>{td().protect}</button>}
        {offered !== "ended" && offered !== "suggested" && <button type="button" class="link" onClick={() => openPage(({ GetMessages }) => <GetMessages />)}>{td().getThem}</button>}
      </span>
      <IconButton icon="close" label={t().close} onClick={() => void attempt("decline", {})} />
    </div>
  );
}
