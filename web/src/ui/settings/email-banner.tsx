// The reminder above the conversations to confirm an email address.

import type { JSX } from "preact";
import { td } from "../../i18n/dialogs";
import { preference } from "../../state/preferences";
import { openDialog } from "../shared/dialog";
import { Icon, IconButton } from "#react/shared/icons";
import { moreIcons } from "#react/shared/more-icons";
import { Email } from "./account";

/** `id` names the reminder among the dismissed ones. */
export function EmailBanner({ address, id }: { address: string; id: string }): JSX.Element {
  const info = { isOwn: true, providers: [], email: address, unconfirmed: address };
  return (
    <div class="offer" role="note">
      <Icon name={moreIcons.mail} />
      <span class="lines">
        <span class="small">{td().confirmEmailReminder}</span>
        <button type="button" class="link" onClick={() => openDialog(<Email info={info} isSure={false} />)}>{td().enterCode}</button>
      </span>
      <IconButton icon="close" label={td().dismiss} onClick={() => (preference.dismissed.value = [...preference.dismissed.value, id])} />
    </div>
  );
}
