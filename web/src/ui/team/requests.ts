// The REST requests of the pages that manage groups and channels.
//
// Owns: their routes and response types.
// Must not know: how responses are displayed.
// Invariant: after a request that changes a thread, the engine has the new state before the promise resolves.

import type { Message } from "messenger-sdk";
import type { ClusterRetention, PreservedMessage, RetentionPreview, ThreadRetention } from "messenger-sdk/team";
import type { Action, Kind, Member } from "messenger-sdk/chat";
import { api, rest } from "../../state/api";
import { call, isGuest } from "../../state/store";

export type Visibility = "public" | "private";
export type Audience = "everyone" | "admins";

export interface Page<T> {
  items: readonly T[];
  next: string | null;
}

export interface ChannelEntry {
  id: string;
  title: string;
  description: string | null;
  picture: string | null;
  visibility: Visibility;
  archived: boolean;
  member_count: number;
  joined: boolean;
}

export interface InviteOptions {
  expires_in_seconds?: number;
  max_uses?: number;
  requires_approval: boolean;
}

export interface Invite {
  id: string;
  created_by: string;
  created_at: string;
  expires_at: string | null;
  max_uses: number | null;
  uses: number;
  requires_approval: boolean;
}

export interface InvitePreview {
  thread_id: string;
  type: "GROUP" | "CHANNEL";
  encryption: Kind;
  title: string | null;
  description: string | null;
  member_count: number;
  invited_by: string;
  requires_approval: boolean;
  status: "none" | "pending" | "joined";
}

/** A join request or a ban. */
export interface UserRecord {
  user_id: string;
  created_at: string;
}

export interface DeletedThread {
  id: string;
  type: "1_TO_1" | "GROUP" | "CHANNEL";
  title: string | null;
  erase_at: string;
}

/** The requests that change one maximum age. */
export interface AgeRequests {
  preview(seconds: number): Promise<RetentionPreview>;
  /** Null means unlimited. */
  set(seconds: number | null): Promise<unknown>;
}

export interface LegalHold {
  thread_id: string;
  title: string | null;
  reason: string | null;
  placed_by: string;
  created_at: string;
}

const PAGE_SIZE = 50;
const PREVIEW_SIZE = 20;

/** Starts loading the profiles of users, who are displayed by id until then. */
function introduce(users: string[]): void {
  call("wantPeople", { users }).catch(() => undefined);
}

async function sync(thread: string): Promise<string> {
  await call("syncThread", { thread });
  return thread;
}

/** Adds one to a message id, which is a number in Crockford's base 32. */
function idAfter(id: string): string {
  const digits = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
  return id.replace(/[^Z]Z*$/, (end) => digits.charAt(digits.indexOf(end.charAt(0)) + 1).padEnd(end.length, "0"));
}

export const channels = {
  async canCreate(): Promise<boolean> {
    const { thread_types: types } = await rest<{ thread_types?: string[] }>("GET", "/v1/capabilities");
    return types?.includes("CHANNEL") === true;
  },
  async create(body: { title: string; description?: string; visibility: Visibility; default?: boolean; metadata?: object }, key: string): Promise<string> {
    return sync((await rest<{ id: string }>("POST", "/v1/threads", { body: { type: "CHANNEL", ...body }, key })).id);
  },
  async browse(text: string, archived: boolean, cursor: string | null, pageSize = PAGE_SIZE): Promise<Page<ChannelEntry>> {
    const query = { q: text || null, archived: archived || null, page_size: pageSize, cursor };
    const page = await rest<{ channels: ChannelEntry[]; next_cursor: string | null }>("GET", "/v1/channels", { query });
    return { items: page.channels, next: page.next_cursor };
  },
  get: (id: string) => rest<ChannelEntry>("GET", "/v1/channels/{id}", { path: { id } }),
  /** Returns the latest messages, oldest first. */
  async preview(id: string): Promise<Message[]> {
    const { messages } = await rest<{ messages: Message[] }>("GET", "/v1/channels/{id}/messages", { path: { id }, query: { page_size: PREVIEW_SIZE } });
    introduce(messages.map(({ sender_id }) => sender_id));
    return messages.filter(({ deleted }) => !deleted).reverse();
  },
  /** Returns a message of a public channel after those that precede it, or null if the user cannot find it. */
  async leadingTo(id: string, message: string): Promise<Message[] | null> {
    const query = { thread_id: id, until: idAfter(message), limit: PREVIEW_SIZE };
    const { results } = await rest<{ results: { message: Message }[] }>("GET", "/v1/search/messages", { query });
    const messages = results.map((result) => result.message);
    introduce(messages.map(({ sender_id }) => sender_id));
    return messages[0]?.id === message ? messages.reverse() : null;
  },
  async join(id: string): Promise<string> {
    await rest("POST", "/v1/channels/{id}/join", { path: { id } });
    return sync(id);
  },
  async update(id: string, body: { visibility?: Visibility; archived?: boolean; hide_members?: boolean }): Promise<void> {
    await rest("PATCH", "/v1/channels/{id}", { path: { id }, body });
    await sync(id);
  },
};

export const members = {
  /** `among` limits the result to those users. */
  async list(id: string, cursor: string | null, among?: readonly string[]): Promise<Page<Member>> {
    if (among?.length === 0) return { items: [], next: null };
    type Response = { participants: { user_id: string; role: string; joined_at: string }[]; next_cursor: string | null };
    const page = await rest<Response>("GET", "/v1/threads/{id}/participants", { path: { id }, query: { page_size: PAGE_SIZE, cursor, user_ids: among?.join(",") } });
    introduce(page.participants.map(({ user_id }) => user_id));
    return { items: page.participants.map(({ user_id, role, joined_at }) => ({ id: user_id, admin: role === "admin", joined: Date.parse(joined_at) })), next: page.next_cursor };
  },
  async setAdmin(id: string, user: string, isAdmin: boolean): Promise<void> {
    await rest("PATCH", "/v1/threads/{id}/participants/{user}", { path: { id, user }, body: { role: isAdmin ? "admin" : "member" } });
    await sync(id);
  },
  async setRule(id: string, action: Action, audience: Audience): Promise<void> {
    await rest("PATCH", "/v1/threads/{id}/rules", { path: { id }, body: { [action]: audience } });
    await sync(id);
  },
};

export const deletedThreads = {
  async list(cursor: string | null): Promise<Page<DeletedThread>> {
    const page = await rest<{ threads: DeletedThread[]; next_cursor: string | null }>("GET", "/v1/deleted-threads", { query: { page_size: PAGE_SIZE, cursor } });
    return { items: page.threads, next: page.next_cursor };
  },
  add: (id: string) => rest("DELETE", "/v1/threads/{id}", { path: { id } }),
  restore: (id: string) => rest("POST", "/v1/threads/{id}/restore", { path: { id } }),
};

export const bans = {
  async list(id: string, cursor: string | null): Promise<Page<UserRecord>> {
    const page = await rest<{ bans: UserRecord[]; next_cursor: string | null }>("GET", "/v1/threads/{id}/bans", { path: { id }, query: { page_size: PAGE_SIZE, cursor } });
    introduce(page.bans.map(({ user_id }) => user_id));
    return { items: page.bans, next: page.next_cursor };
  },
  async add(id: string, user: string): Promise<void> {
    await rest("PUT", "/v1/threads/{id}/bans/{user}", { path: { id, user } });
    await sync(id);
  },
  remove: (id: string, user: string) => rest("DELETE", "/v1/threads/{id}/bans/{user}", { path: { id, user } }),
};

export const invites = {
  create: (id: string, body: InviteOptions) => rest<Invite & { code: string }>("POST", "/v1/threads/{id}/invites", { path: { id }, body }),
  async list(id: string): Promise<Page<Invite>> {
    const page = await rest<{ invites: Invite[] }>("GET", "/v1/threads/{id}/invites", { path: { id } });
    introduce(page.invites.map(({ created_by }) => created_by));
    return { items: page.invites.toSorted((a, b) => Date.parse(b.created_at) - Date.parse(a.created_at)), next: null };
  },
  revoke: (id: string, invite: string) => rest("DELETE", "/v1/threads/{id}/invites/{invite}", { path: { id, invite } }),
  async preview(code: string): Promise<InvitePreview> {
    const preview = await rest<InvitePreview>("POST", "/v1/invites/preview", { body: { code } });
    introduce([preview.invited_by]);
    return preview;
  },
  /** Returns the thread's id, or null if an admin must approve the request first. */
  async accept(code: string): Promise<string | null> {
    const { status, thread_id } = await rest<{ status: "joined" | "pending"; thread_id: string }>("POST", "/v1/invites/accept", { body: { code } });
    return status === "joined" ? sync(thread_id) : null;
  },
};

export const joinRequests = {
  async list(id: string): Promise<Page<UserRecord>> {
    const page = await rest<{ join_requests: UserRecord[] }>("GET", "/v1/threads/{id}/join-requests", { path: { id } });
    introduce(page.join_requests.map(({ user_id }) => user_id));
    return { items: page.join_requests, next: null };
  },
  async approve(id: string, user: string): Promise<void> {
    await rest("POST", "/v1/threads/{id}/join-requests/{user}/approve", { path: { id, user } });
    await sync(id);
  },
  /** Declines a request, or withdraws the user's own. */
  remove: (id: string, user: string) => rest("DELETE", "/v1/threads/{id}/join-requests/{user}", { path: { id, user } }),
};

const PREVIEW_TIMEOUT_MS = 6000;
const threadAgeRoute = (asServerAdmin: boolean): string => (asServerAdmin ? "/v1/admin/retention/threads/{id}" : "/v1/threads/{id}/retention");

const ageRequests = (route: string, path: object): AgeRequests => ({
  preview: (seconds) => rest("GET", `${route}/preview`, { path, query: { max_age_seconds: seconds }, signal: AbortSignal.timeout(PREVIEW_TIMEOUT_MS) }),
  set: (seconds) => rest("PUT", route, { path, body: { max_age_seconds: seconds } }),
});

export const retention = {
  get: (id: string, asServerAdmin = false) => rest<ThreadRetention>("GET", threadAgeRoute(asServerAdmin), { path: { id } }),
  forThread: (id: string, asServerAdmin: boolean) => ageRequests(threadAgeRoute(asServerAdmin), { id }),
  ofServer: () => rest<ClusterRetention>("GET", "/v1/admin/retention"),
  forServer: () => ageRequests("/v1/admin/retention", {}),
};

export const holds = {
  async list(cursor: string | null): Promise<Page<LegalHold>> {
    const page = await rest<{ legal_holds: LegalHold[]; next_cursor: string | null }>("GET", "/v1/admin/legal-holds", { query: { page_size: 100, cursor } });
    introduce(page.legal_holds.map(({ placed_by }) => placed_by));
    return { items: page.legal_holds, next: page.next_cursor };
  },
  async of(id: string): Promise<LegalHold | null> {
    let cursor: string | null = null;
    do {
      const page: Page<LegalHold> = await holds.list(cursor);
      const hold = page.items.find(({ thread_id }) => thread_id === id);
      if (hold !== undefined) return hold;
      cursor = page.next;
    } while (cursor !== null);
    return null;
  },
  async preserved(id: string, cursor: string | null): Promise<Page<PreservedMessage>> {
    const page = await api.get("/v1/admin/legal-holds/{thread_id}/messages", { path: { thread_id: id }, query: { page_size: PAGE_SIZE, ...(cursor === null ? {} : { cursor }) } });
    introduce(page.versions.map(({ message }) => message.sender_id));
    return { items: page.versions, next: page.next_cursor };
  },
  file: (id: string, file: string) => api.download("/v1/admin/legal-holds/{thread_id}/files/{asset_id}", { path: { thread_id: id, asset_id: file } }),
  place: (id: string, reason: string) => rest("PUT", "/v1/admin/legal-holds/{id}", { path: { id }, body: reason === "" ? {} : { reason } }),
  release: (id: string) => rest("DELETE", "/v1/admin/legal-holds/{id}", { path: { id } }),
};

export async function isServerAdmin(): Promise<boolean> {
  return !isGuest.peek() && rest<{ role: string }>("GET", "/v1/admin").then(({ role }) => role === "admin", () => false);
}
