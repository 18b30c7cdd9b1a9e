// Chooses the banner of an encrypted conversation.
//
// Owns: the priority of all banners.
// Invariant: at most one is displayed.

import type { KeyNews } from "messenger-sdk/chat";
import { useLayoutEffect, useRef, useState, type ReactElement, type ReactNode } from "react";
import { BackupNotice, LinkNotice, OpenBackup } from "../backup/notices.js";
import { membershipChunk } from "../chunks.js";
import { useStore } from "../hooks/store.js";
import { useUi } from "../shared/context.js";
import { Icon } from "../shared/icons.js";
import { useLazy } from "../shared/lazy.js";
import { replaceable, type ThreadProps } from "../shared/parts.js";
import { wordsOf } from "../strings/words.js";
import { DeviceWarning } from "./device-warning.js";
import { KeyWarning } from "./key-warning.js";
import type { GroupBanners } from "./membership.js";
import { Alert } from "./warnings.js";

const StorageWarning = /* @__PURE__ */ replaceable("StorageWarning", function StorageWarning() {
  return (
    <p className="warning small" role="note">
      <Icon name="alert" />
      <span className="grow">{wordsOf(useUi().t).notStored}</span>
      <OpenBackup />
    </p>
  );
});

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

interface FirstBannerProps extends ThreadProps {
  /** The warnings about the keys of this thread's members. */
  news: KeyNews[];
  /** Whether the user has unverified devices. */
  hasDevices: boolean;
  isNotStored: boolean;
}

export function FirstBanner({ thread, news, hasDevices, isNotStored }: FirstBannerProps): ReactElement {
  const { chat, t } = useUi();
  const isAsked = useStore(chat.asking).length > 0;
  const offer = useStore(chat.offer);
  const membership = useLazy(membershipChunk, thread.group);
  const backup = offer !== null && <BackupNotice offer={offer} />;
  const choose = (group: GroupBanners): ReactElement => (
    <First
      of={[
        // An unknown device may be reading.
        hasDevices && <DeviceWarning />,
        news.length > 0 && <KeyWarning news={news} />,
        // Messages do not reach their readers.
        group.unverified,
        thread.group && membership === null && <Alert text={t.warningNotLoaded} />,
        isAsked && <LinkNotice />,
        offer !== "suggested" && backup,
        group.invalid,
        group.withheld,
        group.stuck,
        // These states can be permanent, so they must not hide a problem that the user can resolve.
        thread.disputed && <Alert text={wordsOf(t).disputed} />,
        isNotStored && <StorageWarning />,
        offer === "suggested" && backup,
      ]}
    />
  );
  return membership && thread.group ? <membership.WithGroupBanners thread={thread}>{choose}</membership.WithGroupBanners> : choose({});
}
