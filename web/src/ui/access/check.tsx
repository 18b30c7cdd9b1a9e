// Checks on each connection whether anyone has changed who can sign in to the account. The notices are loaded on demand.

import type { AccountAccess } from "messenger-sdk";
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { chat, connection, me } from "../../state/store";
import { OnDemand } from "../shared/on-demand";

export function AccessCheck(): JSX.Element | null {
  const [found, setFound] = useState<{ user: string; access: AccountAccess }>();
  const user = me.value?.id;
  const isOnline = connection.value === "online";
  useEffect(() => {
    if (user && isOnline)
      chat
        .peek()
        .api.get("/v1/users/me/access")
        .then(
          (access) => setFound({ user, access }),
          () => undefined,
        );
  }, [user, isOnline]);
  const access = found?.user === user ? found?.access : undefined;
  return access && (access.is_admin || access.changes.length > 0) ? (
    <OnDemand key={user} draw={({ AccessNotices }) => <AccessNotices access={access} />} />
  ) : null;
}
