// The security warnings of a conversation. If their code fails to load, a general warning takes their place.

import { useLayoutEffect, type ReactElement } from "react";
import { extrasChunk, membershipChunk } from "../chunks.js";
import { paneOf } from "../conversation/pane.js";
import { useStore } from "../hooks/store.js";
import { useUi } from "../shared/context.js";
import { Icon } from "../shared/icons.js";
import { useLazy } from "../shared/lazy.js";
import { replaceable, type ThreadProps } from "../shared/parts.js";

export const StorageWarning = /* @__PURE__ */ replaceable("StorageWarning", function StorageWarning() {
  return (
    <p className="warning small" role="note">
      <Icon name="alert" />
      {useUi().t.notStored}
    </p>
  );
});

export function Warnings({ thread }: ThreadProps): ReactElement {
  const { chat } = useUi();
  const { warned } = paneOf(chat, thread.id);
  useLayoutEffect(() => {
    warned.value++;
    return () => void warned.value--;
  }, [warned]);
  return <AllWarnings thread={thread} />;
}

/** A separate composer displays the warnings if no list does. */
export function ComposerWarnings({ thread }: ThreadProps): ReactElement | null {
  const { chat } = useUi();
  return useStore(paneOf(chat, thread.id).warned) === 0 ? <AllWarnings thread={thread} /> : null;
}

function AllWarnings({ thread }: ThreadProps): ReactElement {
  const { chat, t } = useUi();
  const news = useStore(chat.keyNews).filter(({ user }) => !thread.readable && thread.members.some(({ id }) => id === user));
  const hasDevices = useStore(chat.unverified).length > 0 && !thread.readable;
  const durability = useStore(chat.durability);
  const isNeeded = hasDevices || news.length > 0;
  const offer = useStore(chat.offer);
  const hasNotices = (useStore(chat.asking).length > 0 || offer !== null) && !thread.readable;
  const membership = useLazy(membershipChunk, thread.group && !thread.readable);
  const extras = useLazy(extrasChunk, isNeeded || hasNotices);
  return (
    <>
      {thread.disputed && (
        <p className="warning small" role="alert">
          <Icon name="alert" />
          {t.disputed}
        </p>
      )}
      {isNeeded && extras === null && (
        <p className="warning account small" role="alert">
          {t.warningNotLoaded}
        </p>
      )}
      {!thread.readable && (durability === "memory" || durability === "insecure") && <StorageWarning />}
      {extras && hasDevices && <extras.DeviceWarning />}
      {membership && <membership.MembershipWarning thread={thread} />}
      {extras && news.length > 0 && <extras.KeyWarning news={news} />}
      {extras && hasNotices && <extras.BackupNotices />}
    </>
  );
}
