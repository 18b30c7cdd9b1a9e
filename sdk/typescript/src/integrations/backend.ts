/**
 * Owns: the client of an application's backend, and the headers that select a tenant and a user.
 * Must not know: encryption, and which operations a backend may call.
 * Invariant: a client's tenant and user never change, so concurrent requests for different tenants can share one root client.
 */
import { Api, type ApiOptions, type Call, type CallOptions, type RawAnswer } from "../api.js";
import type { NewTenantErasure, Task, Tenant, TenantLimits, TenantLimitsChange, TenantUsage } from "../generated/schema.js";
import type { Servers } from "../servers.js";
import { tokensOf } from "../token.js";
import { BackendThreads } from "./backend-threads.js";
import { BackendUsers } from "./backend-users.js";
import { Integrations, type ImportOptions } from "./integrations.js";
import { itemsOf, type QueryOf } from "./request.js";
import { SystemMessages } from "./system-messages.js";
import { Tasks } from "./tasks.js";
import { Webhooks } from "./webhooks.js";

export interface BackendOptions extends Pick<ApiOptions, "deadline" | "attempt"> {
  /** URLs of one or more nodes of the same cluster. */
  readonly servers: string | readonly string[] | Servers;
  /** An API key with the `backend` scope. Never send it to a browser or an app. */
  readonly token: string;
  /** The tenant to act in. Default: the tenant of the key, if it has one. */
  readonly tenant?: string;
}

/** Adds headers to every request. Each must have a value, because a request without one would have a different authority. */
class ApiWithHeaders extends Api {
  readonly #headers: Readonly<Record<string, string>>;

  constructor({ token, ...options }: BackendOptions, headers: Readonly<Record<string, string | undefined>>) {
    super({ ...options, tokens: tokensOf(() => token) });
    for (const [name, value] of Object.entries(headers)) {
      if (typeof value !== "string" || !/^[!-~]+$/.test(value)) throw new TypeError(`${name} must be an id, not ${JSON.stringify(value)}`);
    }
    this.#headers = headers as Record<string, string>;
  }

  override answer(call: Call): Promise<RawAnswer> {
    return super.answer({ ...call, headers: { ...call.headers, ...this.#headers } });
  }
}

const tenantHeader = (options: BackendOptions): Record<string, string | undefined> =>
  "tenant" in options ? { "Messenger-Tenant": options.tenant } : {};

/**
 * A client for the server side of your application:
 *
 *     const backend = new Backend({ servers: "https://chat.example", token: apiKey });
 *     await backend.tenant("north").threads.create("visit-42", { type: "GROUP", participants: ["ann", "ben"] });
 */
export class Backend {
  /** A typed client for the full REST API, in this client's tenant. */
  readonly api: Api;
  readonly threads: BackendThreads;
  readonly users: BackendUsers;
  readonly systemMessages: SystemMessages;
  readonly webhooks: Webhooks;
  readonly tasks: Tasks;
  readonly #options: BackendOptions;

  constructor(options: BackendOptions) {
    this.api = new ApiWithHeaders(options, tenantHeader(options));
    // Derived clients share the knowledge of which node responds.
    this.#options = { ...options, servers: this.api.servers };
    this.threads = new BackendThreads(this.api);
    this.users = new BackendUsers(this.api);
    this.systemMessages = new SystemMessages(this.api);
    this.webhooks = new Webhooks(this.api);
    this.tasks = new Tasks(this.api);
  }

  /** Returns a client for a tenant. It makes no request, so you can call it for every operation. */
  tenant(tenant: string): Backend {
    return new Backend({ ...this.#options, tenant });
  }

  /** Returns a client whose requests are made as a user of this tenant, with that user's permissions. */
  actingFor(userId: string): Integrations {
    return new Integrations(new ApiWithHeaders(this.#options, { ...tenantHeader(this.#options), "Messenger-User": userId }));
  }

  /** Iterates over the tenants. Requires a key for all tenants. */
  tenants(options: CallOptions = {}): AsyncGenerator<Tenant, void, undefined> {
    return itemsOf("tenants", (query) => this.api.get("/v1/backend/tenants", { ...options, query }));
  }

  /** Counts the tenant's users, threads, events and bytes of files. */
  usage(options: CallOptions = {}): Promise<TenantUsage> {
    return this.api.get("/v1/backend/usage", options);
  }

  limits(options: CallOptions = {}): Promise<TenantLimits> {
    return this.api.get("/v1/backend/limits", options);
  }

  /** Omitted limits are unchanged, and `null` removes one. Requires a key for all tenants. */
  updateLimits(change: TenantLimitsChange, options: CallOptions = {}): Promise<TenantLimits> {
    return this.api.patch("/v1/backend/limits", { ...options, body: change });
  }

  /** Starts a task that exports the tenant. Use {@link tasks} to wait for it and download the archive. */
  exportTenant(query: QueryOf<"/v1/backend/exports", "post"> = {}, options: CallOptions = {}): Promise<Task> {
    return this.api.post("/v1/backend/exports", { ...options, query });
  }

  /** Starts a task that imports a tenant's export or an export from Stream, given as a file or as the id of an uploaded one. */
  importArchive(archive: Blob | string, options: ImportOptions = {}): Promise<Task> {
    return new Integrations(this.api).importArchive(archive, options);
  }

  /** Starts a task that permanently erases the tenant. `tenant` must repeat this client's tenant, as a confirmation. */
  eraseTenant(erasure: NewTenantErasure, options: CallOptions = {}): Promise<Task> {
    return this.api.post("/v1/backend/erasures", { ...options, body: erasure });
  }
}
