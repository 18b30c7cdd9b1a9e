/** The bodies of webhook requests and task callbacks, in payload version `2026-12-26`. */
import type { InteractionData } from "../bots/interaction.js";
import type { Message, Task, Thread, User } from "../generated/schema.js";

/** The members that all events have. Later releases may add event types and members. */
export interface WebhookEnvelope<Type extends string, Data> {
  /** The same in every delivery of the event. Use it to drop duplicates. */
  readonly id: string;
  readonly type: Type;
  /** RFC 3339. */
  readonly created_at: string;
  /** Increases within a thread or a user. Deliveries can arrive out of order. */
  readonly sequence: number;
  readonly api_version: string;
  /** Absent outside tenants. User ids in `data` belong to this tenant. */
  readonly tenant?: string;
  readonly data: Data & {
    /** The user who caused the event, if known. */
    readonly actor_id?: string;
  };
}

export interface MessageEventData {
  readonly thread_id: string;
  readonly message_id: string;
  readonly seq: number;
  /** Only in a fat payload. It is the state at the time of delivery, or `null` if the message no longer exists. */
  readonly message?: Message | null;
}

export interface ThreadEventData {
  readonly thread_id: string;
  /** Only in a fat payload. */
  readonly thread?: Omit<Thread, "me"> | null;
}

export interface UserEventData {
  readonly user_id: string;
  /** Only in a fat payload. */
  readonly user?: Omit<User, "last_active_at"> | null;
}

export interface CommandEventData extends MessageEventData {
  readonly bot_id: string;
  /** The name without the slash, or `null` if the message no longer contains a command. */
  readonly command: string | null;
  /** The text after the name. Only in a fat payload. */
  readonly arguments?: string | null;
}

export interface ReportEventData {
  readonly report_id: string;
  /** The reporter. */
  readonly user_id: string;
  readonly thread_id?: string;
  /** Only in a fat payload. */
  readonly report?: { readonly report_id: string; readonly reporter: string; readonly reason: string; readonly note: string | null; readonly [member: string]: unknown } | null;
}

/** The `data` of each event type. */
export interface WebhookEventData {
  "message.created": MessageEventData;
  "message.updated": MessageEventData;
  "message.deleted": MessageEventData & { readonly reason: "sender" | "moderator" | "expired" };
  "message.pinned": MessageEventData;
  "message.unpinned": MessageEventData;
  /** `emoji` is null if the message has since been deleted or has expired. */
  "reaction.added": MessageEventData & { readonly emoji: string | null };
  "reaction.removed": MessageEventData & { readonly emoji: string | null };
  "thread.created": ThreadEventData;
  "thread.updated": ThreadEventData;
  "thread.deleted": ThreadEventData;
  "thread.restored": ThreadEventData;
  "member.added": ThreadEventData & { readonly user_id: string };
  "member.removed": ThreadEventData & { readonly user_id: string };
  "member.updated": ThreadEventData & { readonly user_id: string };
  "member.banned": ThreadEventData & { readonly user_id: string };
  "member.unbanned": ThreadEventData & { readonly user_id: string };
  "member.requested": ThreadEventData & { readonly user_id: string };
  "receipt.delivered": Omit<MessageEventData, "message">;
  "receipt.read": Omit<MessageEventData, "message">;
  "command.invoked": CommandEventData;
  /** Pass it to the constructor of `Interaction`. */
  "interaction.created": InteractionData;
  "user.created": UserEventData;
  "user.updated": UserEventData;
  "user.suspended": UserEventData;
  "user.unsuspended": UserEventData;
  "user.deleted": UserEventData;
  "report.created": ReportEventData;
  "webhook.test": { readonly webhook_id: string };
}

/** An event. Check `type` to narrow `data`. */
export type WebhookEvent = { [T in keyof WebhookEventData]: WebhookEnvelope<T, WebhookEventData[T]> }[keyof WebhookEventData];

/** The request that reports the end of a task to its `callback_url`. */
export interface TaskCallback {
  readonly id: string;
  readonly type: "task.ready" | "task.failed" | "task.cancelled";
  readonly created_at: string;
  /** Absent outside tenants. */
  readonly tenant?: string;
  readonly data: Task;
}
