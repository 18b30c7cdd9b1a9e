// What went wrong in a call of the cluster or the encryption, as pages are told.

import { EncryptionError, MessengerError } from "../index.js";
import { CallError } from "./tabs/calls.js";

/** Nobody answered, or nobody who could say more. */
export const UNREACHED: ReadonlySet<string> = new Set([
  "unreachable",
  "timed_out",
  "aborted",
  "unavailable",
  "outcome_unknown",
  "history_changed",
]);

/** Whether a rejection is due to a deactivated account. The API uses existing codes for it, which released clients handle. */
export const isDeactivation = (detail: string): boolean => detail.includes("deactivated");

/** Whether the server has reported that this user can no longer read a thread. */
export function isOver(error: unknown): boolean {
  return error instanceof MessengerError && (error.code === "not_a_member" || error.code === "not_found");
}

export function failureOf(error: unknown): CallError {
  if (error instanceof CallError) return error;
  if (error instanceof MessengerError || error instanceof EncryptionError) {
    // The API has no separate code for a feature whose cluster version is not active.
    const detail = error instanceof MessengerError ? error.detail : error.message;
    if (error.code === "unavailable" && detail.includes("cluster finalize")) return new CallError("not_activated", detail);
    if (error.code === "quota_exceeded" && detail.includes("membership log is full")) return new CallError("log_full", detail);
    if (error.code === "suspended" && isDeactivation(detail)) return new CallError("account_deactivated", detail);
    const code = UNREACHED.has(error.code) ? "offline" : error.code === "encryption_mismatch" ? "kind_changed" : error.code;
    if (!(error instanceof MessengerError)) return new CallError(code, error.message);
    const [first] = error.fields;
    if (first !== undefined) return new CallError(code, `${first.field}: ${first.message}`, first.field);
    return new CallError(code, error.detail || error.message);
  }
  const { code = "internal" } = error as { code?: string };
  return new CallError(code, error instanceof Error ? error.message : String(error));
}

/** The server's explanation of why it rejected a message, such as the reason that the operator's hook gave. */
export function rejectionOf(error: unknown): string | undefined {
  const { code, message } = failureOf(error);
  return code === "forbidden" || code === "invalid_request" ? message.replace(/^content: /, "") : undefined;
}
