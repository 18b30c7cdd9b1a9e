// Checks whether anyone has changed who can sign in to the account. The notices are loaded on demand.

import type { AccountAccess } from "messenger-sdk";
import { keepLoaded } from "messenger-sdk/chat";
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { chat, me } from "../../state/store";
import { OnDemand } from "../shared/on-demand";

export function AccessCheck(): JSX.Element | null {
  const [found, setFound] = useState<{ user: string; access: AccountAccess }>();
  const user = me.value?.id;
  const current = chat.value;
  useEffect(() => {
    if (!user) return undefined;
    return keepLoaded(current, "account", async () => setFound({ user, access: await current.api.get("/v1/users/me/access") }));
  }, [current, user]);
  const access = found?.user === user ? found?.access : undefined;
  return access && (access.is_admin || access.changes.length > 0) ? (
    <OnDemand key={user} draw={({ AccessNotices }) => <AccessNotices access={access} />} />
  ) : null;
}
