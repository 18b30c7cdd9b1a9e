// The banner of a conversation. If the code of a warning fails to load, a general warning takes its place.

import { useLayoutEffect, type ReactElement } from "react";
import { extrasChunk } from "../chunks.js";
import { paneOf } from "../conversation/pane.js";
import { useStore } from "../hooks/store.js";
import { useUi } from "../shared/context.js";
import { Icon } from "../shared/icons.js";
import { useLazy } from "../shared/lazy.js";
import type { ThreadProps } from "../shared/parts.js";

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

function Banner({ thread }: ThreadProps): ReactElement | null {
  const { chat, t } = useUi();
  const news = useStore(chat.keyNews).filter(({ user }) => thread.members.some(({ id }) => id === user));
  const hasDevices = useStore(chat.unverified).length > 0;
  const isNotStored = useStore(chat.durability, (durability) => durability === "memory" || durability === "insecure");
  const hasNotice = [useStore(chat.asking)[0], useStore(chat.offer), thread.group].some(Boolean);
  const hasWarning = hasDevices || news.length > 0 || thread.disputed || isNotStored;
  const extras = useLazy(extrasChunk, !thread.readable && (hasWarning || hasNotice));
  if (thread.readable) return null;
  if (extras) return <extras.FirstBanner thread={thread} news={news} hasDevices={hasDevices} isNotStored={isNotStored} />;
  // Only the code that failed to load can tell whether a group has a warning about its members.
  return extras === null && (hasWarning || thread.group) ? (
    <div className="banner">
      <Alert text={t.warningNotLoaded} />
    </div>
  ) : null;
}

export function Alert({ text }: { text: string }): ReactElement {
  return (
    <p className="warning small" role="alert">
      <Icon name="alert" />
      {text}
    </p>
  );
}
