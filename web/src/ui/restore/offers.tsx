// Decides which banners appear above the conversations. Their code is loaded when the first one does.

import type { JSX } from "preact";
import { useEffect } from "preact/hooks";
import { preference } from "../../state/preferences";
import { asking, durability, offer, threads } from "../../state/store";
import { openPage } from "../open-page";
import { useLoaded } from "../shared/loaded";

function Loaded({ draw }: { draw(pages: typeof import("../pages")): JSX.Element }): JSX.Element | null {
  const pages = useLoaded(() => import("../pages"));
  return pages && draw(pages);
}

/** Only WebKit deletes a site's data after seven days without a visit. Other browsers do so only when the disk is almost full. */
export const isWebKit = (): boolean => navigator.vendor.startsWith("Apple");

export function Banners(): JSX.Element {
  // A suggestion appears in the encrypted conversations instead.
  const offered = offer.value === "suggested" ? null : offer.value;
  const kind = durability.value;
  useEffect(() => void (offered === "new" && openPage(({ OfferedRestore }) => <OfferedRestore />)), [offered]);
  // Most browsers deny persistent storage to a site that is new to them, and a new user has nothing to lose yet.
  // An offer above the storage warning already leads to the backup.
  const isNeedless = kind === "evictable" && (!isWebKit() || threads.value.size === 0 || offered !== null);
  return (
    <>
      <div role="status">{asking.value.length > 0 && <Loaded draw={({ LinkNotice }) => <LinkNotice />} />}</div>
      {offered !== null && offered !== "new" && <Loaded draw={({ BackupNotice }) => <BackupNotice offer={offered} />} />}
      {kind !== "durable" && !isNeedless && !preference.dismissed.value.includes(kind) && <Loaded draw={({ StorageWarning }) => <StorageWarning kind={kind} />} />}
    </>
  );
}
