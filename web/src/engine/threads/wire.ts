// Fields of the API's channels, rules and reply threads. A node of an earlier release omits them.

import type { Thread } from "../../model";

export interface ThreadFields {
  member_count?: number | null;
  channel?: { visibility: string; archived: boolean } | null;
  rules?: Thread["rules"] | null;
}

/** In an `updated` frame: an import has added history that the stream does not deliver. */
export interface ImportFields {
  imported?: { after_id: string | null; last_id: string };
}

export interface PersonalFields {
  marked_unread?: boolean;
  deleted_for_me?: number;
}

export interface MessageFields {
  id: string;
  thread_id: string;
  sender_id?: string;
  deleted?: boolean;
  root_id?: string | null;
  reply_number?: number | null;
  mentions?: readonly string[];
  mention_all?: boolean;
}

export interface ReplyThread {
  thread_id: string;
  root_id: string;
  following: boolean;
  last_read_id: string | null;
  /** Absent in a frame. */
  last_reply_id?: string | null;
  unread_count: number;
  unread_mentions: number;
}
