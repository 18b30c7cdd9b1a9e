// Warns an admin of the integrations that a change to their own account will stop. Other users load nothing for it.

import type { JSX } from "preact";
import { api } from "../../state/api";
import { me } from "../../state/store";
import { useValue } from "../team/loading";
import { isServerAdmin } from "../team/requests";

const load = async (): Promise<typeof import("../admin") | null> => ((await isServerAdmin()) ? import("../admin") : null);

/** With `device`, lists only the integrations that depend on that device. */
export function OwnIntegrations({ sparesThisDevice = false, device }: { sparesThisDevice?: boolean; device?: string }): JSX.Element | null {
  const { value } = useValue(async () => {
    const pages = await load();
    const sessions = pages !== null && sparesThisDevice ? (await api.get("/v1/users/me/sessions")).sessions : [];
    return pages && { Stopping: pages.Stopping, spared: sessions.find(({ current }) => current)?.device_id };
  });
  if (!value || !me.value) return null;
  const isAffected = (other: string): boolean => (device === undefined ? other !== value.spared : other === device);
  return <value.Stopping user={me.value.id} ofDevice={sparesThisDevice || device !== undefined ? isAffected : undefined} />;
}
