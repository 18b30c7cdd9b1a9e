/** System messages, which a back end posts into a readable thread without being a participant. They require a key with the `system` scope. */
import { freshKey, type Api, type CallOptions } from "../api.js";
import type { Message, MessageChange, NewMessage } from "../generated/schema.js";

/** The fields of a system message. Set `notify: "silent"` for one that should notify no one. */
export type SystemMessageInput = Pick<
  NewMessage,
  "content" | "card" | "attachments" | "metadata" | "notify" | "mentions" | "mention_all" | "reply_to_msg_id" | "root_id" | "ttl_seconds"
>;

export type SystemMessageChange = Pick<MessageChange, "content" | "card" | "edit_reason" | "metadata">;

export class SystemMessages {
  readonly #api: Api;

  constructor(api: Api) {
    this.#api = api;
  }

  /** Posts a message. Pass the id of the event that it reports as `key`, so that a repeated call within 24 hours posts nothing. */
  send(threadId: string, message: string | SystemMessageInput, { key = freshKey(), ...options }: CallOptions = {}): Promise<Message> {
    const fields = typeof message === "string" ? { content: message } : message;
    return this.#api.post("/v1/threads/{thread_id}/messages", {
      ...options,
      key,
      path: { thread_id: threadId },
      body: { ...fields, content_type: "system" },
    });
  }

  /** Replaces the text and the card of a system message that a key of the same user posted, its metadata, or both. */
  edit(messageId: string, change: string | SystemMessageChange, { key = freshKey(), ...options }: CallOptions = {}): Promise<Message> {
    const body = typeof change === "string" ? { content: change } : change;
    return this.#api.patch("/v1/messages/{message_id}", { ...options, key, path: { message_id: messageId }, body });
  }

  /** Deletes a system message that a key of the same user posted. */
  async delete(messageId: string, options: CallOptions = {}): Promise<void> {
    await this.#api.delete("/v1/messages/{message_id}", { ...options, path: { message_id: messageId } });
  }
}
