/**
 * Owns: converting reply threads, so that their root messages are decrypted or checked like any other message.
 * Must not know: who follows a reply thread.
 */
import { displayed, type Contents } from "./contents.js";
import type { KeptMessage } from "../encryption/types.js";
import type { ReplyThread } from "../generated/schema.js";

/** The replies under a root message, and the user's own state in them. */
export interface ReplyThreadState {
  readonly threadId: string;
  readonly rootId: string;
  /** Absent in events and in the results of changes, and if this device cannot display the root. */
  readonly root?: KeptMessage;
  /** The number of replies, without deleted ones. */
  readonly replyCount: number;
  readonly lastReplyId: string | null;
  /** RFC 3339. */
  readonly lastReplyAt: string | null;
  readonly following: boolean;
  readonly lastReadId: string | null;
  /** The number of unread replies, up to 100. It is 0 unless the user follows the reply thread. */
  readonly unreadCount: number;
  /** How many of the unread replies mention the user. */
  readonly unreadMentions: number;
}

export interface ReplyThreadList {
  readonly replyThreads: readonly ReplyThreadState[];
  /** The `before` option of the next page, or `null` on the last page. */
  readonly next: string | null;
}

export interface ReplyThreadListOptions {
  readonly before?: string;
  /** Up to 100. Default: 50. */
  readonly limit?: number;
}

export function queryOf({ before, limit }: ReplyThreadListOptions): { before?: string; page_size?: number } {
  return { ...(before === undefined ? {} : { before }), ...(limit === undefined ? {} : { page_size: limit }) };
}

export async function stateOf(contents: Contents, state: ReplyThread): Promise<ReplyThreadState> {
  const root = state.root && (await displayed(contents, state.root));
  return {
    threadId: state.thread_id,
    rootId: state.root_id,
    ...(root ? { root } : {}),
    replyCount: state.reply_count,
    lastReplyId: state.last_reply_id,
    lastReplyAt: state.last_reply_at,
    following: state.following,
    lastReadId: state.last_read_id,
    unreadCount: state.unread_count,
    unreadMentions: state.unread_mentions,
  };
}

/** `sortedBy` is the field by which the list is sorted and paged. */
export async function listOf(
  contents: Contents,
  page: { readonly reply_threads: readonly ReplyThread[]; readonly has_more: boolean },
  sortedBy: "rootId" | "lastReplyId",
): Promise<ReplyThreadList> {
  const replyThreads = await Promise.all(page.reply_threads.map((state) => stateOf(contents, state)));
  return { replyThreads, next: page.has_more ? (replyThreads.at(-1)?.[sortedBy] ?? null) : null };
}
