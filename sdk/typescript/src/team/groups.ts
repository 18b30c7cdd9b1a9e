/** Roles, rules and bans of groups and channels, and metadata. */
import type { Api } from "../api.js";
import type { Ban, Thread, ThreadRules, ThreadSummary, User } from "../generated/schema.js";
import { writeMetadata, type Metadata, type MetadataUpdate } from "../messages/metadata.js";
import { call, items, route } from "./json-calls.js";

export type ThreadRole = "admin" | "member";
export type Audience = "everyone" | "admins";

/** Who may do what. Admins may always do everything. */
export type Rules = Readonly<ThreadRules>;

export type { Ban, Metadata, MetadataUpdate };

export interface ThreadFilter {
  readonly type?: "1_TO_1" | "GROUP" | "CHANNEL";
  readonly metadata?: { readonly key: string; readonly value: string | number | boolean };
}

interface Ruled {
  readonly type: string;
  readonly rules?: Rules | undefined;
}

/** A thread's rules, or the defaults if the server sent none. */
export function rulesOf({ type, rules }: Ruled): Rules {
  return rules ?? { post: "everyone", add_members: "admins", pin: "everyone", edit_details: "admins", mention_all: type === "CHANNEL" ? "admins" : "everyone" };
}

/** Whether the rules allow an action to a participant with this role. A user without a role is not a participant. */
export function may(thread: Ruled, role: ThreadRole | undefined, action: keyof Rules): boolean {
  return role === "admin" || (role === "member" && rulesOf(thread)[action] === "everyone");
}

export class Groups {
  readonly #api: Api;

  constructor(api: Api) {
    this.#api = api;
  }

  /** Appoints or dismisses an admin. Rejects with `last_admin` if no admin would remain. */
  setRole(threadId: string, userId: string, role: ThreadRole): Promise<Thread> {
    return call(this.#api, "PATCH", route`/v1/threads/${threadId}/participants/${userId}`, { role });
  }

  /** Changes the given rules and keeps the others. */
  setRules(threadId: string, rules: Partial<Rules>): Promise<Thread> {
    return call(this.#api, "PATCH", route`/v1/threads/${threadId}/rules`, rules);
  }

  bans(threadId: string): AsyncGenerator<Ban, void> {
    return items(this.#api, route`/v1/threads/${threadId}/bans`, "bans");
  }

  /** Removes the user, who then cannot join or be added. */
  ban(threadId: string, userId: string): Promise<void> {
    return call(this.#api, "PUT", route`/v1/threads/${threadId}/bans/${userId}`);
  }

  unban(threadId: string, userId: string): Promise<void> {
    return call(this.#api, "DELETE", route`/v1/threads/${threadId}/bans/${userId}`);
  }

  /** Replaces a thread's metadata. */
  setMetadata(threadId: string, metadata: MetadataUpdate): Promise<Thread> {
    return writeMetadata(this.#api, route`/v1/threads/${threadId}`, metadata);
  }

  /** Replaces the metadata of the user's profile, which other users can read. */
  setProfileMetadata(metadata: MetadataUpdate): Promise<User> {
    return writeMetadata(this.#api, "/v1/users/me", metadata);
  }

  /** The user's threads that match the filter, by latest activity. `last_message` is not decrypted. */
  list({ type, metadata }: ThreadFilter = {}): AsyncGenerator<ThreadSummary, void> {
    const filters = { ...(type && { type }), ...(metadata && { metadata_key: metadata.key, metadata_value: String(metadata.value) }) };
    return items(this.#api, "/v1/threads", "threads", filters);
  }
}
