// The switches of the privacy page, and their requests.

import { failureOf } from "messenger-sdk/chat";
import { api } from "../../state/api";

export interface Privacy extends Record<"lastSeen" | "onlineStatus" | "readReceipts" | "search", boolean> {
  contacts: "everyone" | "known" | "nobody";
}

export async function loadPrivacy(): Promise<Privacy> {
  const [stored, contacts] = await Promise.all([api.get("/v1/users/me/privacy"), api.get("/v1/users/me/contacts")]);
  // A node of an earlier release has only the combined `presence` setting.
  const { presence, search, last_seen = presence, online_status = presence, read_receipts }: Partial<typeof stored> = stored;
  return {
    lastSeen: last_seen !== "nobody",
    onlineStatus: online_status !== "nobody",
    readReceipts: read_receipts !== "nobody",
    search: search !== "nobody",
    contacts: contacts.from,
  };
}
/** Changes only the given settings. */
export async function savePrivacy({ lastSeen, onlineStatus, readReceipts, search, contacts }: Partial<Privacy>): Promise<void> {
  const changed = Object.entries({ last_seen: lastSeen, online_status: onlineStatus, read_receipts: readReceipts, search }).filter(
    ([, on]) => on !== undefined,
  );
  const put = (switches: typeof changed): Promise<unknown> =>
    api.put("/v1/users/me/privacy", { body: Object.fromEntries(switches.map(([name, on]) => [name, on ? "everyone" : "nobody"])) });
  const presence = lastSeen ?? onlineStatus;
  if (changed.length > 0) {
    await put(changed).catch((error: unknown) => {
      // Until version 8 is active, last seen and online status can only be changed together.
      if (presence === undefined || failureOf(error).code !== "not_activated") throw error;
      return put([["presence", presence]]);
    });
  }
  if (contacts !== undefined) await api.put("/v1/users/me/contacts", { body: { from: contacts } });
}
