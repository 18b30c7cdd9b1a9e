/** The maximum age of messages, and legal holds. A maximum age also erases existing messages, permanently. */
import type { Api } from "../api.js";
import type {
  ClusterRetention,
  LegalHold,
  PendingRetention,
  PreservedMessage,
  RetentionPreview,
  ThreadRetention,
  UserHold,
  UserHoldThread,
} from "../generated/schema.js";
import { call, items, route } from "./json-calls.js";

export type {
  ClusterRetention,
  LegalHold,
  PendingRetention,
  PreservedMessage,
  RetentionPreview,
  ThreadRetention,
  UserHold,
  UserHoldThread,
};

export class Retention {
  readonly #api: Api;

  constructor(api: Api) {
    this.#api = api;
  }

  ofThread(threadId: string): Promise<ThreadRetention> {
    return call(this.#api, "GET", route`/v1/threads/${threadId}/retention`);
  }

  /** Counts the messages that `setForThread` would erase. */
  previewForThread(threadId: string, seconds: number): Promise<RetentionPreview> {
    return this.#preview(route`/v1/threads/${threadId}/retention`, seconds);
  }

  /** For an admin of the group or channel. `null` removes the maximum age. Setting the active age cancels a pending one. */
  setForThread(threadId: string, seconds: number | null): Promise<void> {
    return this.#set(route`/v1/threads/${threadId}/retention`, seconds);
  }

  /** This method and the following ones require a server admin. */
  ofCluster(): Promise<ClusterRetention> {
    return call(this.#api, "GET", "/v1/admin/retention");
  }

  previewForCluster(seconds: number): Promise<RetentionPreview> {
    return this.#preview("/v1/admin/retention", seconds);
  }

  setForCluster(seconds: number | null): Promise<void> {
    return this.#set("/v1/admin/retention", seconds);
  }

  ofAnyThread(threadId: string): Promise<ThreadRetention> {
    return call(this.#api, "GET", route`/v1/admin/retention/threads/${threadId}`);
  }

  previewForAnyThread(threadId: string, seconds: number): Promise<RetentionPreview> {
    return this.#preview(route`/v1/admin/retention/threads/${threadId}`, seconds);
  }

  /** Like `setForThread`, but also for a one-to-one thread and without being a participant. */
  setForAnyThread(threadId: string, seconds: number | null): Promise<void> {
    return this.#set(route`/v1/admin/retention/threads/${threadId}`, seconds);
  }

  holds(): AsyncGenerator<LegalHold, void> {
    return items(this.#api, "/v1/admin/legal-holds", "legal_holds");
  }

  /** Exempts a thread from every maximum age, and preserves the messages that are edited, deleted or expire. */
  placeHold(threadId: string, reason?: string): Promise<void> {
    return call(this.#api, "PUT", route`/v1/admin/legal-holds/${threadId}`, { reason });
  }

  /** The versions that were replaced or deleted in a held thread, in order of message and version. Each request is audited. */
  preserved(threadId: string): AsyncGenerator<PreservedMessage, void> {
    return items(this.#api, route`/v1/admin/legal-holds/${threadId}/messages`, "versions");
  }

  /** Downloads an attachment of a preserved message. */
  preservedFile(threadId: string, fileId: string): Promise<Blob> {
    return this.#api.download("/v1/admin/legal-holds/{thread_id}/files/{asset_id}", { path: { thread_id: threadId, asset_id: fileId } });
  }

  /** Also erases the preserved messages and their files. */
  releaseHold(threadId: string): Promise<void> {
    return call(this.#api, "DELETE", route`/v1/admin/legal-holds/${threadId}`);
  }

  userHolds(): AsyncGenerator<UserHold, void> {
    return items(this.#api, "/v1/admin/user-holds", "user_holds");
  }

  /** Holds every one-to-one thread that a user has or later gets, also after the account is deleted. */
  placeUserHold(userId: string, reason?: string): Promise<void> {
    return call(this.#api, "PUT", route`/v1/admin/user-holds/${userId}`, { reason });
  }

  /** The threads that a user's hold covers. Read each with `preserved`. */
  userHoldThreads(userId: string): AsyncGenerator<UserHoldThread, void> {
    return items(this.#api, route`/v1/admin/user-holds/${userId}/threads`, "threads");
  }

  /** Also erases the preserved messages of the threads that no other hold covers. */
  releaseUserHold(userId: string): Promise<void> {
    return call(this.#api, "DELETE", route`/v1/admin/user-holds/${userId}`);
  }

  #preview(path: string, seconds: number): Promise<RetentionPreview> {
    return call(this.#api, "GET", `${path}/preview?max_age_seconds=${String(seconds)}`);
  }

  async #set(path: string, seconds: number | null): Promise<void> {
    // JSON would turn NaN into null, which removes the maximum age.
    if (Number.isNaN(seconds)) throw new RangeError("The maximum age is not a number");
    await call(this.#api, "PUT", path, { max_age_seconds: seconds });
  }
}
