// The user groups that the user belongs to, which determine whether a group mention is addressed to them.
//
// Invariants: they are requested only when a message mentions a group; a failed request does not fail the message.

import type { Api, KeptMessage } from "../../index.js";

/** No frame announces a change of membership, so the groups are requested again for a new mention after this time. */
const FRESH_MS = 10_000;
const HISTORY_FRESH_MS = 600_000;
/** How long a message waits for the groups. */
const PATIENCE_MS = 2_000;

export class OwnGroups {
  #ids = new Set<string>();
  #loadedAt = -Infinity;
  #isLoaded = false;
  #loading: Promise<void> | undefined;

  constructor(
    private readonly api: Api,
    private readonly user: string,
    private readonly isGuest: () => boolean | undefined,
  ) {}

  has({ id }: { id: string }): boolean {
    return this.#ids.has(id);
  }

  /** Loads the groups if one of these earlier messages needs them. */
  async prepare(messages: readonly KeptMessage[]): Promise<void> {
    if (messages.some(({ groupMentions }) => groupMentions)) await this.refresh(this.#isLoaded ? HISTORY_FRESH_MS : FRESH_MS);
  }

  /** Loads the groups, unless they were loaded within `maxAge` milliseconds. */
  async refresh(maxAge = FRESH_MS): Promise<void> {
    if (Date.now() - this.#loadedAt > maxAge && !this.isGuest()) {
      this.#loadedAt = Date.now();
      this.#loading = this.#load().catch(() => undefined);
    }
    await this.#loading;
  }

  async #load(): Promise<void> {
    const signal = AbortSignal.timeout(PATIENCE_MS);
    const ids = new Set<string>();
    let cursor: string | null = null;
    do {
      const query: { user_id: string; page_size: number; cursor?: string } = {
        user_id: this.user,
        page_size: 100,
        ...(cursor && { cursor }),
      };
      const page = await this.api.get("/v1/user-groups", { query, signal });
      for (const { id } of page.user_groups) ids.add(id);
      cursor = page.next_cursor;
    } while (cursor !== null);
    this.#ids = ids;
    this.#isLoaded = true;
  }
}
