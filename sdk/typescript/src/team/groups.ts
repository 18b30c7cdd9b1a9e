/** Roles, rules and bans of groups and channels, and metadata. */
import type { Api } from "../api.js";
import type { Thread, ThreadSummary, User } from "../generated/schema.js";
import { call, items, route } from "./json-calls.js";

export type ThreadRole = "admin" | "member";
export type Audience = "everyone" | "admins";

/** Who may do what. Admins may always do everything. */
export interface Rules {
  readonly post: Audience;
  /** Also decides who may create invite links. */
  readonly add_members: Audience;
  readonly pin: Audience;
  /** The title, description, picture and metadata. */
  readonly edit_details: Audience;
  readonly mention_all: Audience;
}

/** Data that an application defines: up to 32 keys and 4,096 bytes. It is not encrypted. */
export type Metadata = Readonly<Record<string, unknown>>;

/** The members of a thread that its admins control. */
export interface ThreadPolicy {
  readonly rules?: Rules | undefined;
  readonly max_age_seconds?: number | undefined;
  readonly metadata?: Metadata | undefined;
}

export interface Ban {
  readonly user_id: string;
  readonly banned_by: string;
  readonly created_at: string;
}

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
  setRole(threadId: string, userId: string, role: ThreadRole): Promise<Thread & ThreadPolicy> {
    return call(this.#api, "PATCH", route`/v1/threads/${threadId}/participants/${userId}`, { role });
  }

  /** Changes the given rules and keeps the others. */
  setRules(threadId: string, rules: Partial<Rules>): Promise<Thread & ThreadPolicy> {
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

  /** Replaces a thread's metadata. `null` removes it. */
  setMetadata(threadId: string, metadata: Metadata | null): Promise<Thread & ThreadPolicy> {
    return call(this.#api, "PATCH", route`/v1/threads/${threadId}`, { metadata });
  }

  /** Replaces the metadata of the user's profile, which other users can read. `null` removes it. */
  setProfileMetadata(metadata: Metadata | null): Promise<User & { readonly metadata?: Metadata }> {
    return call(this.#api, "PATCH", "/v1/users/me", { metadata });
  }

  /** The user's threads that match the filter, by latest activity. `last_message` is not decrypted. */
  list({ type, metadata }: ThreadFilter = {}): AsyncGenerator<ThreadSummary & ThreadPolicy, void> {
    const filters = { ...(type && { type }), ...(metadata && { metadata_key: metadata.key, metadata_value: String(metadata.value) }) };
    return items(this.#api, "/v1/threads", "threads", filters);
  }
}
