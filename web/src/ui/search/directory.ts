// Lists the public channels that `in:` can name.
//
// Invariant: no request contains a typed name, which may be a misspelling of an encrypted conversation's name.

import { channels, type ChannelEntry, type Page } from "../team/requests";
import type { Named } from "./operators";

const CHANNELS_MAX = 5000;
const PAGE_SIZE = 100;

/** Returns the channels that the user has not joined, including archived ones. After a failure, it returns those listed so far. */
export async function unjoinedChannels(): Promise<Named[]> {
  const found: Named[] = [];
  let cursor: string | null = null;
  for (let listed = 0; listed < CHANNELS_MAX; listed += PAGE_SIZE) {
    const page: Page<ChannelEntry> = await channels.browse("", true, cursor, PAGE_SIZE).catch(() => ({ items: [], next: null }));
    for (const { id, title, joined } of page.items) if (!joined) found.push({ id, name: title, sign: "#" });
    cursor = page.next;
    if (cursor === null) break;
  }
  return found;
}
