// The security warnings of a conversation. If their code fails to load, a general warning takes their place.

import { useState, type ReactElement } from "react";
import { extrasChunk } from "../chunks.js";
import { useStore } from "../hooks/store.js";
import { useUi } from "../shared/context.js";
import { Icon } from "../shared/icons.js";
import { useLazy } from "../shared/lazy.js";
import type { ThreadProps } from "../shared/parts.js";

export function Warnings({ thread }: ThreadProps): ReactElement {
  const { chat, t } = useUi();
  const news = useStore(chat.keyNews).filter(({ user }) => !thread.readable && thread.members.some(({ id }) => id === user));
  const hasDevices = useStore(chat.unverified).length > 0 && !thread.readable;
  const isNeeded = hasDevices || news.length > 0;
  const [hasFailed, setFailed] = useState(false);
  const extras = useLazy(extrasChunk, isNeeded, () => setFailed(true));
  return (
    <>
      {thread.disputed && (
        <p className="warning small" role="alert">
          <Icon name="alert" />
          {t.disputed}
        </p>
      )}
      {isNeeded && hasFailed && !extras && (
        <p className="warning account small" role="alert">
          {t.warningNotLoaded}
        </p>
      )}
      {extras && hasDevices && <extras.DeviceWarning />}
      {extras && news.length > 0 && <extras.KeyWarning news={news} />}
    </>
  );
}
