// Whether another app has shared something that still needs a chat. The content is in `share/store.ts`.

import { signal } from "@preact/signals";
import { preference } from "./preferences";

const outcome = /^#share=(\w+)$/.exec(location.hash)?.[1];
if (outcome) history.replaceState(history.state, "", "#/");
if (outcome === "stored") preference.hasShares.value = true;

/** The outcome to display, or `null`. Tabs that were already open are not interrupted. */
export const sharing = signal(outcome ?? (preference.hasShares.peek() ? "stored" : null));

/** Deletes the expired shares, or all of them. */
export function deleteShares(which: "expired" | "all"): void {
  if (!preference.hasShares.peek()) return;
  const run = async (): Promise<void> => {
    const { loadShares, removeShares } = await import("../share/store");
    const shares = await loadShares();
    if (which === "all") await removeShares(shares);
  };
  run().catch(() => undefined);
  if (which === "all") sharing.value = null;
}
