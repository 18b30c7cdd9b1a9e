/** The threads of a tenant, as its backend manages them. `threadId` is the server's id, and `externalId` is the application's. */
import type { Api, CallOptions } from "../api.js";
import type { BackendThread, DeletedThread, Message, NewBackendThread, Participant, Thread, ThreadChange } from "../generated/schema.js";
import { itemsOf, type FilterOf } from "./request.js";

type Items<Item> = AsyncGenerator<Item, void, undefined>;

export class BackendThreads {
  readonly #api: Api;

  constructor(api: Api) {
    this.#api = api;
  }

  /** Creates a thread under your own id. If the tenant already has a thread with this id, it is returned unchanged. */
  create(externalId: string, thread: NewBackendThread, options: CallOptions = {}): Promise<BackendThread> {
    return this.#api.put("/v1/backend/threads/{external_id}", { ...options, path: { external_id: externalId }, body: thread });
  }

  byExternalId(externalId: string, options: CallOptions = {}): Promise<BackendThread> {
    return this.#api.get("/v1/backend/threads/{external_id}", { ...options, path: { external_id: externalId } });
  }

  get(threadId: string, options: CallOptions = {}): Promise<Thread> {
    return this.#api.get("/v1/threads/{thread_id}", { ...options, path: { thread_id: threadId } });
  }

  /** Iterates over the threads that match all filters, regardless of their creators. */
  list(filter: FilterOf<"/v1/backend/threads"> = {}, options: CallOptions = {}): Items<BackendThread> {
    return itemsOf("threads", (position) => this.#api.get("/v1/backend/threads", { ...options, query: { ...filter, ...position } }));
  }

  /** Changes the title, description, picture or metadata. */
  update(threadId: string, change: ThreadChange, options: CallOptions = {}): Promise<Thread> {
    return this.#api.patch("/v1/threads/{thread_id}", { ...options, path: { thread_id: threadId }, body: change });
  }

  /** Hides a thread at once. It can be restored for a day, and is then erased unless a legal hold applies. */
  delete(threadId: string, options: CallOptions = {}): Promise<void> {
    return this.#api.delete("/v1/threads/{thread_id}", { ...options, path: { thread_id: threadId } });
  }

  /** Restores a deleted thread with its members, their roles and its history. */
  restore(threadId: string, options: CallOptions = {}): Promise<void> {
    return this.#api.post("/v1/threads/{thread_id}/restore", { ...options, path: { thread_id: threadId } });
  }

  /** Restores a deleted thread by your own id. */
  restoreByExternalId(externalId: string, options: CallOptions = {}): Promise<void> {
    return this.#api.post("/v1/backend/threads/{external_id}/restore", { ...options, path: { external_id: externalId } });
  }

  /** Iterates over the threads that can be restored. */
  deleted(options: CallOptions = {}): Items<DeletedThread> {
    return itemsOf("threads", (query) => this.#api.get("/v1/deleted-threads", { ...options, query }));
  }

  members(threadId: string, options: CallOptions = {}): Items<Participant> {
    const path = { thread_id: threadId };
    return itemsOf("participants", (query) => this.#api.get("/v1/threads/{thread_id}/participants", { ...options, path, query }));
  }

  /** With `history`, the new members of a readable group can read its earlier messages. */
  addMembers(
    threadId: string,
    userIds: readonly string[],
    { history = false, ...options }: CallOptions & { readonly history?: boolean } = {},
  ): Promise<Thread> {
    const body = { user_ids: [...userIds], history };
    return this.#api.post("/v1/threads/{thread_id}/participants", { ...options, path: { thread_id: threadId }, body });
  }

  removeMember(threadId: string, userId: string, options: CallOptions = {}): Promise<void> {
    const path = { thread_id: threadId, user_id: userId };
    return this.#api.delete("/v1/threads/{thread_id}/participants/{user_id}", { ...options, path });
  }

  async setRole(threadId: string, userId: string, role: "admin" | "member", options: CallOptions = {}): Promise<void> {
    const path = { thread_id: threadId, user_id: userId };
    await this.#api.patch("/v1/threads/{thread_id}/participants/{user_id}", { ...options, path, body: { role } });
  }

  /** Iterates over the messages of a readable thread, newest first. */
  messages(threadId: string, filter: FilterOf<"/v1/threads/{thread_id}/messages"> = {}, options: CallOptions = {}): Items<Message> {
    const path = { thread_id: threadId };
    return itemsOf("messages", (position) =>
      this.#api.get("/v1/threads/{thread_id}/messages", { ...options, path, query: { ...filter, ...position } }),
    );
  }
}
