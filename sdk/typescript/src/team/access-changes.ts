/** Relinks and other changes to who can sign in to an account: their history, their review, and undoing them. */
import type { Api } from "../api.js";
import type { AccessChange, AccountAccess, UndoReport } from "../generated/schema.js";
import { call, items, route } from "./json-calls.js";

type ChangeRef = Pick<AccessChange, "user_id" | "change_id">;

/** Requires a person's own session. All methods except {@link own} and {@link undoOwn} require the admin role. */
export class AccessChanges {
  readonly #api: Api;

  constructor(api: Api) {
    this.#api = api;
  }

  /** Your links, and what admins and operators have changed. */
  own(): Promise<AccountAccess> {
    return call(this.#api, "GET", "/v1/users/me/access");
  }

  /** Undoes a relink of your account, and signs out all your devices, including this one. */
  undoOwn({ change_id }: Pick<AccessChange, "change_id">): Promise<UndoReport> {
    return call(this.#api, "POST", "/v1/users/me/access/undo", { change_id });
  }

  of(user: string): Promise<AccountAccess> {
    return call(this.#api, "GET", route`/v1/admin/users/${user}/access`);
  }

  /** Yields the changes whose admin's role has ended, and those that an owner has undone. */
  async *pending(): AsyncGenerator<AccessChange, void> {
    for await (const change of items<AccessChange>(this.#api, "/v1/admin/access-changes", "changes")) {
      if (change.needs_review) yield change;
    }
  }

  /** Marks a change as reviewed, and leaves the account unchanged. */
  keep({ user_id, change_id }: ChangeRef): Promise<undefined> {
    return call(this.#api, "POST", route`/v1/admin/users/${user_id}/access/keep`, { change_id });
  }

  /** Restores the former links and address, and signs the user out. */
  undo({ user_id, change_id }: ChangeRef): Promise<UndoReport> {
    return call(this.#api, "POST", route`/v1/admin/users/${user_id}/access/undo`, { change_id });
  }
}
