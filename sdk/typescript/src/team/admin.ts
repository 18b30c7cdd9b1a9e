/** Administration of a cluster: accounts, invites, reports, channels, API keys and storage. */
import type { Api } from "../api.js";
import type { ReportContext } from "../generated/schema.js";
import { call, pageOf, route } from "./json-calls.js";

export type { ReportContext };

export type ServerRole = "user" | "moderator" | "admin";
export type GrantedScope = "chat.read" | "chat.write" | "webhooks" | "moderation" | "system" | "scim";
/** A system that provisions accounts. */
export type DirectorySource = "scim" | "ldap" | "saml";

/** A page can be short or empty without being the last. Pass `next` as the cursor of the following request. */
export interface AdminPage<T> {
  readonly items: readonly T[];
  readonly next: string | null;
}

export interface AdminOverview {
  readonly role: ServerRole;
  readonly sends_mail: boolean;
  readonly stores_files: boolean;
  /** The results of recent email. Only admins of a cluster that has used a mail server receive it. */
  readonly mail?: {
    /** This and `rejected` count about the last 24 hours. */
    readonly accepted: number;
    readonly rejected: number;
    readonly last_rejection: string | null;
    /** Since when every attempt has failed. Such emails are retried. */
    readonly failing_since: string | null;
    readonly error: string | null;
  };
}

/** The progress of an invitation's email. */
export interface InviteMail {
  /** `sent` means that the mail server has accepted it. */
  readonly status: "queued" | "retrying" | "sent" | "failed";
  readonly since: string;
  readonly error: string | null;
}

/** An API key, an outgoing webhook or a Slack app that stops with an admin's password, session, role or account. */
export interface Integration {
  readonly id: string;
  readonly kind: "scim_key" | "bot_key" | "personal_key" | "webhook" | "slack_app";
  readonly name: string | null;
  /** The user as whom it acts. */
  readonly user_id: string;
  /** The admins on whom it depends. They may know its secret. */
  readonly admin_ids: readonly string[];
  /** The devices on which they set it up. Revoking one of them stops it. */
  readonly admin_device_ids: readonly string[];
  readonly scopes: readonly string[];
  /** The URLs to which it sends events. A takeover approves them. */
  readonly urls: readonly string[];
  readonly is_stopped: boolean;
  readonly can_keep_secret: boolean;
  readonly last_used_at: string | null;
}

/** The result of a takeover. Its secrets cannot be retrieved again. */
export interface IntegrationTakeover {
  /** A new key has a new id. */
  readonly id: string;
  readonly user_id: string | null;
  /** The new API key, or the new signing secret of a webhook. */
  readonly secret: string | null;
  readonly slack_credentials: { readonly bot_token: string; readonly app_token: string; readonly signing_secret: string } | null;
}

export interface ManagedAccount {
  readonly user_id: string;
  readonly username: string | null;
  readonly display_name: string | null;
  readonly email: string | null;
  readonly email_verified: boolean;
  readonly role: ServerRole;
  readonly suspended: boolean;
  readonly created_at: string;
  readonly sign_in_methods: readonly ("password" | "provider" | "two_factor")[];
  /** Null in a list. */
  readonly files_bytes: number | null;
  readonly deactivated_at?: string | null;
  readonly directories?: readonly DirectorySource[];
  readonly is_bot?: boolean;
  readonly is_service?: boolean;
  readonly is_guest?: boolean;
  readonly guest_expires_at?: string | null;
}

export interface AccountSearch {
  /** The start of each word of a name, a part of an email address, or a user id. */
  readonly q?: string | undefined;
  readonly role?: ServerRole | undefined;
  readonly suspended?: boolean | undefined;
  readonly deactivated?: boolean | undefined;
  readonly guest?: boolean | undefined;
  readonly directory?: DirectorySource | undefined;
}

/** What an invite for guests grants. */
export interface GuestInvitation {
  /** The 1 to 20 threads that the guest joins. */
  readonly thread_ids: readonly string[];
  /** When the guest's account is deactivated. Default: never. */
  readonly expires_at?: string | null;
}

export interface AccountInviteOptions {
  /** Default: seven days. */
  readonly expires_in_seconds?: number;
  /** Default: 1, which is also the limit with `email` or a role other than `user`. */
  readonly max_uses?: number;
  readonly role?: ServerRole;
  /** Sends the link to this address. Requires `origin`. */
  readonly email?: string;
  /** The origin of the web client, such as `https://chat.example.org`. */
  readonly origin?: string;
  /** Creates guests instead of members. It cannot be combined with `role`. */
  readonly guest?: GuestInvitation;
}

export interface AccountInvite {
  readonly id: string;
  readonly created_by: string;
  readonly created_at: string;
  readonly expires_at: string;
  readonly role: ServerRole;
  readonly max_uses: number;
  readonly uses: number;
  readonly email: string | null;
  readonly mail?: InviteMail;
  /** False if no uses are left, or if the creator is suspended or is no longer an admin. */
  readonly active: boolean;
  readonly guest?: GuestInvitation;
}

/** Who wrote a message. */
export interface MessageAuthor {
  readonly type: "user" | "system" | "incoming_webhook";
  /** The id of the user or the incoming webhook. For a system message, the owner of the API key. */
  readonly id: string;
  /** The name of the incoming webhook, if it is known. */
  readonly name?: string | null;
  /** The user who created the incoming webhook. */
  readonly created_by?: string | null;
}

export interface AbuseReport {
  readonly report_id: string;
  readonly at: string;
  readonly reporter: string;
  readonly reason: "spam" | "abuse" | "illegal" | "other";
  readonly note: string | null;
  readonly message_id?: string;
  readonly author?: MessageAuthor;
  /** The user who is accountable for the message: its author, or the owner of the webhook or API key that posted it. */
  readonly sender_id?: string;
  readonly sent_at?: string;
  readonly thread_id?: string;
  readonly thread_created_by?: string;
  readonly user_id?: string;
  readonly resolved_by?: string;
  readonly resolved_at?: string;
}

export interface ManagedChannel {
  readonly id: string;
  readonly title: string;
  readonly description: string | null;
  readonly visibility: "public" | "private";
  /** Whether new accounts join it. */
  readonly default: boolean;
  readonly archived: boolean;
  readonly member_count: number;
  readonly joined: boolean;
}

export interface ManagedApiKey {
  readonly user_id: string;
  readonly device_id: string;
  readonly name: string | null;
  readonly scopes: readonly string[];
  readonly networks: readonly string[];
  readonly created_at: string;
  readonly expires_at: string | null;
  readonly last_used_at: string | null;
}

export interface ApiKeyOptions {
  /** Your own id, or a bot's. */
  readonly user_id: string;
  readonly scopes: readonly GrantedScope[];
  readonly name?: string;
  readonly expires_in_seconds?: number;
}

export interface StorageUse {
  readonly total_bytes: number;
  readonly users_with_files: number;
  /** Null if file storage is not configured. */
  readonly user_quota_bytes: number | null;
  readonly top_users: readonly { readonly user_id: string; readonly bytes: number }[];
  /** Whether a very large cluster was counted only in part. */
  readonly partial: boolean;
}

/** The link that opens the web client's registration form with an invite. */
export function joinLink(origin: string, code: string): string {
  return `${new URL(origin).origin}/#join=${encodeURIComponent(code)}`;
}

/** Requires an admin's own session, unless a method states that moderators or API keys can call it. */
export class Administration {
  readonly #api: Api;

  constructor(api: Api) {
    this.#api = api;
  }

  #page<T>(path: string, member: string, cursor: string | null, filters: object = {}): Promise<AdminPage<T>> {
    return pageOf(this.#api, path, member, { ...filters, cursor, page_size: 100 });
  }

  /** Returns your current role. Rejects with `forbidden` unless you are an admin or a moderator. */
  overview(): Promise<AdminOverview> {
    return call(this.#api, "GET", "/v1/admin");
  }

  /** Searches all accounts, in no particular order. Moderators can call it. */
  users(search: AccountSearch = {}, cursor: string | null = null): Promise<AdminPage<ManagedAccount>> {
    return this.#page("/v1/admin/users", "users", cursor, search);
  }

  /** Moderators can call it. */
  user(user: string): Promise<ManagedAccount> {
    return call(this.#api, "GET", route`/v1/admin/users/${user}`);
  }

  /** You cannot change your own role. */
  setRole(user: string, role: ServerRole): Promise<undefined> {
    return call(this.#api, "PUT", route`/v1/admin/users/${user}/role`, { role });
  }

  /** Moderators can call it. The user's role must be lower than yours. */
  setSuspended(user: string, suspended: boolean): Promise<undefined> {
    return call(this.#api, suspended ? "PUT" : "DELETE", route`/v1/moderation/suspensions/${user}`);
  }

  /** Deactivation ends all of a user's credentials and keeps their history. Reactivation does not restore the credentials. */
  setDeactivated(user: string, deactivated: boolean): Promise<ManagedAccount> {
    return call(this.#api, deactivated ? "PUT" : "DELETE", route`/v1/admin/users/${user}/deactivation`);
  }

  /** The new threads of a service account are not message requests, and it can be in 1,000,000 threads. A guest cannot be one. */
  setServiceAccount(user: string, isService: boolean): Promise<undefined> {
    return call(this.#api, isService ? "PUT" : "DELETE", route`/v1/admin/users/${user}/service-account`);
  }

  /** Makes a member a guest, or replaces a guest's expiry. `null` means that the account does not expire. */
  makeGuest(user: string, expiresAt: string | null = null): Promise<undefined> {
    return call(this.#api, "PUT", route`/v1/admin/users/${user}/guest`, { expires_at: expiresAt });
  }

  /** Makes a guest a full member. */
  makeMember(user: string): Promise<undefined> {
    return call(this.#api, "DELETE", route`/v1/admin/users/${user}/guest`);
  }

  /** Returns a one-time code with which the user sets a new password. */
  resetPassword(user: string): Promise<{ readonly code: string; readonly expires_at: string }> {
    return call(this.#api, "POST", route`/v1/admin/users/${user}/password-reset`);
  }

  /** Removes all second factors, and signs the user out. */
  resetTwoFactor(user: string): Promise<undefined> {
    return call(this.#api, "DELETE", route`/v1/admin/users/${user}/two-factor`);
  }

  /** Deletes an account permanently. An admin must be demoted first. */
  deleteUser(user: string, { eraseMessages = false }: { readonly eraseMessages?: boolean } = {}): Promise<undefined> {
    return call(this.#api, "DELETE", route`/v1/admin/users/${user}?erase_messages=${String(eraseMessages)}`);
  }

  /** Only this call returns the `code`; see {@link joinLink}. */
  createInvite(options: AccountInviteOptions = {}): Promise<AccountInvite & { readonly code: string }> {
    return call(this.#api, "POST", "/v1/admin/invites", options);
  }

  invites(cursor: string | null = null): Promise<AdminPage<AccountInvite>> {
    return this.#page("/v1/admin/invites", "invites", cursor);
  }

  revokeInvite({ created_by, id }: Pick<AccountInvite, "created_by" | "id">): Promise<undefined> {
    return call(this.#api, "DELETE", route`/v1/admin/invites/${created_by}/${id}`);
  }

  /** Lists reports, oldest first. Moderators and API keys with the `moderation` scope can call it. */
  reports(status?: "open" | "resolved", cursor: string | null = null): Promise<AdminPage<AbuseReport>> {
    return this.#page("/v1/moderation/reports", "reports", cursor, { status });
  }

  /** Returns the reported thread, and the message if the server can read it. API keys cannot call it. Each request is audited. */
  reportContext({ reporter, report_id }: Pick<AbuseReport, "reporter" | "report_id">): Promise<ReportContext> {
    return call(this.#api, "GET", route`/v1/admin/reports/${reporter}/${report_id}/context`);
  }

  /** Downloads an attachment of the message that `reportContext` returns. */
  reportedFile({ reporter, report_id }: Pick<AbuseReport, "reporter" | "report_id">, fileId: string): Promise<Blob> {
    const path = { user_id: reporter, report_id, asset_id: fileId };
    return this.#api.download("/v1/admin/reports/{user_id}/{report_id}/files/{asset_id}", { path });
  }

  /** Names the workspace. Every user can read the name with `GET /v1/workspace`. */
  setWorkspaceName(name: string | null): Promise<undefined> {
    return call(this.#api, "PUT", "/v1/admin/workspace", { name });
  }

  /** Moderators and API keys with the `moderation` scope can call it. */
  setResolved({ reporter, report_id }: Pick<AbuseReport, "reporter" | "report_id">, resolved: boolean): Promise<undefined> {
    return call(this.#api, resolved ? "PUT" : "DELETE", route`/v1/admin/reports/${reporter}/${report_id}/resolution`);
  }

  /** Deletes a message in any thread. Moderators and API keys with the `moderation` scope can call it. */
  deleteMessage(message: string): Promise<undefined> {
    return call(this.#api, "DELETE", route`/v1/moderation/messages/${message}`);
  }

  /** Revokes an incoming webhook of any thread. Moderators and API keys with the `moderation` scope can call it. */
  revokeIncomingWebhook(thread: string, webhook: string): Promise<undefined> {
    return call(this.#api, "DELETE", route`/v1/moderation/threads/${thread}/incoming-webhooks/${webhook}`);
  }

  /** Lists all channels, including private and archived ones. Create and change them with `Channels`. */
  channels(q = "", cursor: string | null = null): Promise<AdminPage<ManagedChannel>> {
    return this.#page("/v1/admin/channels", "channels", cursor, { q });
  }

  /** Joins any channel as one of its admins. */
  async joinChannel(channel: string): Promise<void> {
    await call(this.#api, "POST", route`/v1/admin/channels/${channel}/join`);
  }

  keys(cursor: string | null = null): Promise<AdminPage<ManagedApiKey>> {
    return this.#page("/v1/admin/keys", "keys", cursor);
  }

  /** Creates an account that has no password and can own API keys. */
  createBot(names: { readonly username: string; readonly display_name?: string }): Promise<ManagedAccount> {
    return call(this.#api, "POST", "/v1/admin/bots", names);
  }

  /** Only this call returns the `key`. */
  createKey(options: ApiKeyOptions): Promise<{ readonly user_id: string; readonly device_id: string; readonly key: string }> {
    return call(this.#api, "POST", "/v1/admin/keys", options);
  }

  revokeKey({ user_id, device_id }: Pick<ManagedApiKey, "user_id" | "device_id">): Promise<undefined> {
    return call(this.#api, "DELETE", route`/v1/admin/keys/${user_id}/${device_id}`);
  }

  /** Lists up to 1,000 integrations that depend on an admin, or on any admin. The stopped ones come first. */
  async integrations(admin?: string): Promise<readonly Integration[]> {
    return (await this.#page<Integration>("/v1/admin/integrations", "integrations", null, { admin_id: admin })).items;
  }

  /** Makes an integration depend on your session. It gets a new secret, unless you keep the one that the previous admin may know. */
  takeOver(integration: string, options: { readonly keep_secret?: boolean } = {}): Promise<IntegrationTakeover> {
    return call(this.#api, "POST", "/v1/admin/integrations/takeover", { id: integration, ...options });
  }

  storage(): Promise<StorageUse> {
    return call(this.#api, "GET", "/v1/admin/storage");
  }
}
