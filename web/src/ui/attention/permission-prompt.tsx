// Offers notifications once the user has sent a message, and so has a reply to wait for. Only a click opens the browser's own prompt.

import { Icon, IconButton } from "#react/shared/icons";
import { signal } from "@preact/signals";
import type { JSX } from "preact";
import { useEffect } from "preact/hooks";
import { tn } from "../../i18n/notifications";
import { browserState } from "../../push/permission";
import { preference } from "../../state/preferences";
import { chat } from "../../state/store";
import { moreIcons } from "#react/shared/more-icons";

const ID = "notifications";
const hasSent = signal(false);

function dismiss(): void {
  preference.dismissed.value = [...preference.dismissed.value, ID];
}

async function turnOn(): Promise<void> {
  preference.notify.value = (await Notification.requestPermission()) === "granted";
  dismiss();
}

export function PermissionPrompt(): JSX.Element | null {
  const current = chat.value;
  useEffect(() => current.onMessages((messages) => (hasSent.value ||= messages.some(({ outgoing }) => outgoing !== null))), [current]);
  if (!hasSent.value || preference.notify.value || preference.dismissed.value.includes(ID) || browserState().permission !== "default")
    return null;
  return (
    <div class="offer" role="note">
      <Icon name={moreIcons.bell} />
      <span class="lines">
        <span class="small">{tn().prompt}</span>
        <button type="button" class="link" onClick={() => void turnOn()}>
          {tn().turnOn}
        </button>
      </span>
      <IconButton icon="close" label={tn().dismiss} onClick={dismiss} />
    </div>
  );
}
