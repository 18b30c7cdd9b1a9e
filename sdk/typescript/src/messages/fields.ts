/** The request fields that follow from a message's text and options, such as its root and its mentions. */
import type { ClusterCall, MessageExtras, QueuedMessage } from "../encryption/types.js";
import { mentionsOf } from "./mentions.js";

/** Returns the request fields of a message. Of an encrypted one, the server receives only its root and whom to notify. */
export function fieldsOf(
  { text, rootId, forwarded, ignoresMentions, metadata, ttlSeconds }: Pick<QueuedMessage, "text" | "ttlSeconds"> & MessageExtras,
  isReadable: boolean,
): object {
  const { mentions, groupMentions, mentionAll } = forwarded || ignoresMentions ? {} : mentionsOf(text);
  const fields = {
    root_id: rootId,
    mentions,
    group_mentions: groupMentions?.map(({ id }) => id),
    mention_all: mentionAll,
    ttl_seconds: ttlSeconds,
    ...(isReadable ? { forwarded, metadata } : {}),
  };
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined && value !== false));
}

/** Adds {@link fieldsOf} to the requests of the encryption module. The fields follow from the queued text, so every attempt has the same. */
export class SendFields {
  readonly #fields = new Map<number, string>();

  /** Runs `deliver` for a queued message that was passed through `unmarked`. */
  async during<T>(message: QueuedMessage, deliver: () => Promise<T>): Promise<T> {
    const fields = JSON.stringify(fieldsOf(message, false)).slice(1, -1);
    if (fields !== "") this.#fields.set(message.clientSeq, fields);
    try {
      return await deliver();
    } finally {
      this.#fields.delete(message.clientSeq);
    }
  }

  /** Returns the request to send in place of one that the encryption module made. */
  call(call: ClusterCall): ClusterCall {
    if (this.#fields.size === 0 || call.method !== "POST" || !/\/messages(\?|$)/.test(call.path) || call.body === undefined) return call;
    const fields = this.#fields.get((JSON.parse(call.body) as { client_seq: number }).client_seq);
    return fields === undefined ? call : { ...call, body: `{${fields},${call.body.slice(1)}` };
  }
}
