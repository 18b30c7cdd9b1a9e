/** Invite links of groups and channels, and requests to join. */
import type { Api } from "../api.js";
import type { CreatedThreadInvite as CreatedInvite, JoinRequest, Thread, ThreadInvite as Invite, ThreadInvitePreview as InvitePreview } from "../generated/schema.js";
import { call, route } from "./json-calls.js";

/** The limits of a new invite. By default, it has none. */
export interface InviteOptions {
  readonly expires_in_seconds?: number | undefined;
  readonly max_uses?: number | undefined;
  readonly requires_approval?: boolean | undefined;
}

export type { CreatedInvite, Invite, InvitePreview, JoinRequest };

export type AcceptedInvite =
  | { readonly status: "joined"; readonly thread_id: string; readonly thread: Thread }
  | { readonly status: "pending"; readonly thread_id: string; readonly thread: null };

/** The link that opens an invite in the web client. The code is in the fragment, which a browser does not send to servers. */
export function inviteLink(origin: string, code: string): string {
  return new URL(`/#invite=${encodeURIComponent(code)}`, origin).href;
}

/** The code in an invite link, or the text itself if it is a code. */
export function inviteCode(linkOrCode: string): string | undefined {
  return /(?:^|#invite=)(ti_[\w-]{48}(?:\.[\w-]{43})?)$/.exec(linkOrCode.trim())?.[1];
}

/** The code of a signed group ends with a secret, which the server must not receive. */
const withoutSecret = (code: string): string => code.replace(/\..*/, "");

export class Invites {
  readonly #api: Api;

  constructor(api: Api) {
    this.#api = api;
  }

  /** Only this call returns the `code`. */
  create(threadId: string, options: InviteOptions = {}): Promise<CreatedInvite> {
    return call(this.#api, "POST", route`/v1/threads/${threadId}/invites`, options);
  }

  /** The user's invites for a thread, or all of them for an admin. */
  async list(threadId: string): Promise<Invite[]> {
    return (await call<{ invites: Invite[] }>(this.#api, "GET", route`/v1/threads/${threadId}/invites`)).invites;
  }

  /** Revokes an invite and deletes its pending requests. */
  revoke(threadId: string, inviteId: string): Promise<void> {
    return call(this.#api, "DELETE", route`/v1/threads/${threadId}/invites/${inviteId}`);
  }

  /** Describes the thread without joining it. Rejects with `invalid_invitation` or `banned`. */
  preview(code: string): Promise<InvitePreview> {
    return call(this.#api, "POST", "/v1/invites/preview", { code: withoutSecret(code) });
  }

  /** Joins the thread, or requests to join it if the invite requires approval. */
  accept(code: string): Promise<AcceptedInvite> {
    return call(this.#api, "POST", "/v1/invites/accept", { code: this.#api.isSigning ? code : withoutSecret(code) });
  }

  /** The pending requests to join, for an admin. */
  async requests(threadId: string): Promise<JoinRequest[]> {
    return (await call<{ join_requests: JoinRequest[] }>(this.#api, "GET", route`/v1/threads/${threadId}/join-requests`)).join_requests;
  }

  approve(threadId: string, userId: string): Promise<void> {
    return call(this.#api, "POST", route`/v1/threads/${threadId}/join-requests/${userId}/approve`);
  }

  decline(threadId: string, userId: string): Promise<void> {
    return call(this.#api, "DELETE", route`/v1/threads/${threadId}/join-requests/${userId}`);
  }

  /** Withdraws the user's own request. */
  withdraw(threadId: string, ownUserId: string): Promise<void> {
    return this.decline(threadId, ownUserId);
  }
}
