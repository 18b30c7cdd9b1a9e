// The banner of a conversation. If the code of a warning fails to load, a general warning takes its place.
//
// Owns: the priority of all banners.
// Invariant: at most one is displayed.

import { useLayoutEffect, useRef, useState, type ReactElement, type ReactNode } from "react";
import { extrasChunk, membershipChunk } from "../chunks.js";
import { paneOf } from "../conversation/pane.js";
import { useStore } from "../hooks/store.js";
import { useUi } from "../shared/context.js";
import { Icon } from "../shared/icons.js";
import { useLazy } from "../shared/lazy.js";
import { replaceable, type ThreadProps } from "../shared/parts.js";
import { wordsOf } from "../strings/words.js";
import type { GroupBanners } from "./membership.js";

export const StorageWarning = /* @__PURE__ */ replaceable("StorageWarning", function StorageWarning() {
  const extras = useLazy(extrasChunk);
  return (
    <p className="warning small" role="note">
      <Icon name="alert" />
      <span className="grow">{wordsOf(useUi().t).notStored}</span>
      {extras && <extras.OpenBackup />}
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
  return <Banner thread={thread} />;
}

/** A separate composer displays the banner if no list does. */
export function ComposerWarnings({ thread }: ThreadProps): ReactElement | null {
  const { chat } = useUi();
  return useStore(paneOf(chat, thread.id).warned) === 0 ? <Banner thread={thread} /> : null;
}

/** Displays the first candidate that renders anything. An application may have replaced one with nothing, which only the DOM shows. */
function First({ of: [candidate, ...rest] }: { of: readonly ReactNode[] }): ReactElement {
  const slot = useRef<HTMLDivElement>(null);
  const [isEmpty, setEmpty] = useState(!candidate);
  useLayoutEffect(() => {
    const check = (): void => setEmpty(!slot.current?.hasChildNodes());
    const observer = new MutationObserver(check);
    if (slot.current) observer.observe(slot.current, { childList: true });
    check();
    return () => observer.disconnect();
  }, [!candidate]);
  return (
    <>
      {candidate && (
        <div ref={slot} className="banner">
          {candidate}
        </div>
      )}
      {isEmpty && rest.length > 0 && <First of={rest} />}
    </>
  );
}

function Banner({ thread }: ThreadProps): ReactElement | null {
  const { chat, t } = useUi();
  const news = useStore(chat.keyNews).filter(({ user }) => thread.members.some(({ id }) => id === user));
  const hasDevices = useStore(chat.unverified).length > 0;
  const isAsked = useStore(chat.asking).length > 0;
  const durability = useStore(chat.durability);
  const offer = useStore(chat.offer);
  const isUrgent = hasDevices || news.length > 0;
  const membership = useLazy(membershipChunk, thread.group && !thread.readable);
  const extras = useLazy(extrasChunk, !thread.readable && (isUrgent || isAsked || offer !== null));
  if (thread.readable) return null;
  const alert = (text: string): ReactElement => (
    <p className="warning small" role="alert">
      <Icon name="alert" />
      {text}
    </p>
  );
  const backup = extras && offer !== null && <extras.BackupNotice offer={offer} />;
  const choose = (group: GroupBanners): ReactElement => (
    <First
      of={[
        // An unknown device may be reading.
        isUrgent && extras === null && alert(t.warningNotLoaded),
        extras && hasDevices && <extras.DeviceWarning />,
        extras && news.length > 0 && <extras.KeyWarning news={news} />,
        // Messages do not reach their readers.
        group.unverified,
        extras && isAsked && <extras.LinkNotice />,
        offer !== "suggested" && backup,
        group.invalid,
        group.withheld,
        group.stuck,
        // These states can be permanent, so they must not hide a problem that the user can resolve.
        thread.disputed && alert(wordsOf(t).disputed),
        (durability === "memory" || durability === "insecure") && <StorageWarning />,
        offer === "suggested" && backup,
      ]}
    />
  );
  return membership && thread.group ? <membership.WithGroupBanners thread={thread}>{choose}</membership.WithGroupBanners> : choose({});
}
