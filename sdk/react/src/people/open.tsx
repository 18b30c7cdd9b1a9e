// Opens profile cards, which are loaded on demand.

import { workspaceChunk } from "../chunks.js";
import { useUi } from "../shared/context.js";
import { withLazyMenu } from "../shared/lazy.js";
import type { MenuEvent } from "../shared/overlays.js";

/** Returns a function that opens a user's profile card at the target of a click. */
export function useProfileCard(): (event: MenuEvent, user: string) => void {
  const { nameOf, openMenu, fail } = useUi();
  return (event, user) =>
    withLazyMenu(
      workspaceChunk,
      event,
      ({ ProfileCard }, at) => openMenu(at, [], <ProfileCard key={user} user={user} />, nameOf(user)),
      fail,
    );
}
