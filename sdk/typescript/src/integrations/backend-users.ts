/** The users of a tenant, as its backend manages them. Users with a built-in account cannot be changed. */
import type { Api, CallOptions } from "../api.js";
import type { BackendUser, BackendUserChange } from "../generated/schema.js";

export class BackendUsers {
  readonly #api: Api;

  constructor(api: Api) {
    this.#api = api;
  }

  get(userId: string, options: CallOptions = {}): Promise<BackendUser> {
    return this.#api.get("/v1/backend/users/{user_id}", { ...options, path: { user_id: userId } });
  }

  /** Creates or changes a user. Omitted fields are unchanged, and `null` removes a value. */
  upsert(userId: string, change: BackendUserChange = {}, options: CallOptions = {}): Promise<BackendUser> {
    return this.#api.patch("/v1/backend/users/{user_id}", { ...options, path: { user_id: userId }, body: change });
  }

  /** Deletes a user permanently. The id can never be used again in the tenant. By default, the user's messages are kept. */
  delete(userId: string, { messages = "keep", ...options }: CallOptions & { readonly messages?: "keep" | "erase" } = {}): Promise<void> {
    return this.#api.delete("/v1/backend/users/{user_id}", { ...options, path: { user_id: userId }, query: { messages } });
  }

  /** Rejects the user's tokens and closes the user's connections. Memberships and messages are kept. */
  ban(userId: string, options: CallOptions = {}): Promise<void> {
    return this.#api.put("/v1/backend/users/{user_id}/ban", { ...options, path: { user_id: userId } });
  }

  unban(userId: string, options: CallOptions = {}): Promise<void> {
    return this.#api.delete("/v1/backend/users/{user_id}/ban", { ...options, path: { user_id: userId } });
  }
}
