/** The audit log of a cluster. Only a server admin can search it. */
import type { Api } from "../api.js";
import type { AuditCategory, AuditOutcome, AuditRecord, AuditRecordPage } from "../generated/schema.js";

export type { AuditCategory, AuditOutcome, AuditRecord, AuditRecordPage };

export interface AuditFilter {
  category?: AuditCategory;
  outcome?: AuditOutcome;
  /** The user who made a request, or whom it concerns. */
  user_id?: string;
  thread_id?: string;
  message_id?: string;
  /** An RFC 3339 time, inclusive. */
  since?: string;
  /** An RFC 3339 time, exclusive. */
  until?: string;
}

export class AuditLog {
  readonly #api: Api;

  constructor(api: Api) {
    this.#api = api;
  }

  /** Returns records, newest first. A page can be empty without being the last, and lacks the records of `unavailable_nodes`. */
  page(filter: AuditFilter = {}, cursor: string | null = null): Promise<AuditRecordPage> {
    return this.#api.get("/v1/admin/audit", { query: { ...filter, page_size: 50, ...(cursor !== null && { cursor }) } });
  }
}
