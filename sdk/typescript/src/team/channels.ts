/** Channels: creating, finding, previewing, joining and archiving them, and listing their members. */
import { freshKey, type Api } from "../api.js";
import type { Message, Participant, Thread } from "../generated/schema.js";
import { problemOf } from "../problem.js";
import type { ThreadRole } from "./groups.js";
import { call, items, route } from "./json-calls.js";

export type ChannelVisibility = "public" | "private";

export interface ChannelSettings {
  readonly visibility: ChannelVisibility;
  /** Whether new accounts join the channel. Only server admins can set it. */
  readonly default: boolean;
  /** Whether the channel is read-only. */
  readonly archived: boolean;
}

/** A channel as the directory shows it. */
export interface Channel extends ChannelSettings {
  /** The id of its thread. */
  readonly id: string;
  readonly title: string | null;
  readonly description: string | null;
  readonly picture: string | null;
  readonly member_count: number;
  readonly created_at: string;
  readonly created_by: string;
  readonly last_message_at: string | null;
  /** Whether the user is a member. */
  readonly joined: boolean;
}

/** The thread of a channel. Its `participants` are only the user and some admins. */
export type ChannelThread = Thread & { readonly member_count: number; readonly channel: ChannelSettings };

export interface NewChannel {
  readonly title: string;
  readonly description?: string | undefined;
  /** `private` if omitted. */
  readonly visibility?: ChannelVisibility | undefined;
  /** Up to 249 other users. */
  readonly participants?: readonly string[] | undefined;
  readonly default?: boolean | undefined;
}

export interface ChannelFilter {
  /** Words that must each occur in the title or the description. */
  readonly q?: string | undefined;
  /** Includes archived channels. */
  readonly archived?: boolean | undefined;
}

export interface MemberFilter {
  readonly role?: ThreadRole | undefined;
  /** Only these users, up to 100. */
  readonly userIds?: readonly string[] | undefined;
}

export class Channels {
  readonly #api: Api;

  constructor(api: Api) {
    this.#api = api;
  }

  /** Creates a channel with the user as its admin. Repeating the call with the same `key` returns the same channel. */
  async create(channel: NewChannel, key: string = freshKey()): Promise<ChannelThread> {
    const answer = await this.#api.answer({ method: "POST", path: "/v1/threads", body: JSON.stringify({ ...channel, type: "CHANNEL" }), key });
    if (answer.status >= 300) throw problemOf(answer.status, answer.body, answer.retryAfter);
    return JSON.parse(answer.body) as ChannelThread;
  }

  /** The public channels, sorted by title. */
  browse({ q, archived }: ChannelFilter = {}): AsyncGenerator<Channel, void> {
    return items(this.#api, "/v1/channels", "channels", { q: q ?? "", archived: String(archived ?? false) });
  }

  /** Rejects with `not_found` for a private channel of which the user is not a member. */
  get(id: string): Promise<Channel> {
    return call(this.#api, "GET", route`/v1/channels/${id}`);
  }

  /** Up to 100 of the newest messages, newest first, without joining. */
  async preview(id: string, count = 50): Promise<Message[]> {
    return (await call<{ messages: Message[] }>(this.#api, "GET", route`/v1/channels/${id}/messages?page_size=${String(count)}`)).messages;
  }

  /** Joins a public channel. Joining again has no effect. */
  join(id: string): Promise<ChannelThread> {
    return call(this.#api, "POST", route`/v1/channels/${id}/join`);
  }

  leave(id: string, ownUserId: string): Promise<void> {
    return call(this.#api, "DELETE", route`/v1/threads/${id}/participants/${ownUserId}`);
  }

  /** Requires an admin of the channel or a server admin. */
  update(id: string, changes: Partial<ChannelSettings>): Promise<Channel> {
    return call(this.#api, "PATCH", route`/v1/channels/${id}`, changes);
  }

  /** The members of a channel or of any other thread: admins first, and then in the order in which they joined. */
  async *members(id: string, { role, userIds }: MemberFilter = {}): AsyncGenerator<Participant, void> {
    if (userIds?.length === 0) return;
    const filters = { ...(role && { role }), ...(userIds && { user_ids: userIds.join(",") }) };
    yield* items<Participant>(this.#api, route`/v1/threads/${id}/participants`, "participants", filters);
  }
}
