/** Reads refusals, as `application/problem+json` has them. */
import type { ErrorCode, Message } from "./generated/schema.js";
import { MessengerError, type DeviceMismatch, type ErrorDetails } from "./errors.js";

/** Codes of refusals that may pass by themselves. */
const PASSING: ReadonlySet<string> = new Set<ErrorCode>([
  "rate_limited",
  "overloaded",
  "unavailable",
  "outcome_unknown",
  "internal",
  "checksum_mismatch",
]);
/** A refusal that does not pass although its status says so. */
const LASTING: ReadonlySet<string> = new Set<ErrorCode>(["prekeys_exhausted"]);
/** Characters of a plain answer that are worth showing at most. */
const TEXT_MAX = 200;

type Members = Record<string, unknown>;

/** The error of an answer that is no success. */
export function problemOf(status: number, body: string, retryAfter?: string | null): MessengerError {
  const document = parse(body);
  const seconds = retryAfter ? Number(retryAfter) : NaN;
  const wait = Number.isFinite(seconds) && seconds >= 0 ? { retryAfter: seconds } : {};
  if (typeof document?.["code"] !== "string") {
    const text = body.trim();
    const isLine = text.length <= TEXT_MAX && !/^[<{[]/.test(text) && !text.includes("\n");
    const details = { code: `http_${String(status)}`, status, retryable: passes("", status), detail: isLine ? text : "" };
    return new MessengerError(`The server returned HTTP ${String(status)}`, { ...details, ...wait });
  }
  return problemFrom({ ...document, status }, wait);
}

/** The error of a problem document, as an `error` frame has it too. */
export function problemFrom(document: Members, more: Partial<ErrorDetails> = {}): MessengerError {
  const code = String(document["code"]);
  const status = Number(document["status"] ?? 0);
  const text = (name: string): string | undefined => (typeof document[name] === "string" ? document[name] : undefined);
  return new MessengerError(text("title") ?? "Request rejected", {
    code,
    status,
    retryable: passes(code, status),
    detail: text("detail") ?? "",
    fields: Array.isArray(document["errors"]) ? (document["errors"] as ErrorDetails["fields"] & object) : [],
    traceId: text("trace_id"),
    existing: code === "duplicate_client_seq" ? (document as unknown as Message) : undefined,
    mismatch: code === "device_mismatch" ? mismatchOf(document) : undefined,
    twoFactor: document["two_factor"],
    ...more,
  });
}

function passes(code: string, status: number): boolean {
  return PASSING.has(code) || (!LASTING.has(code) && (status === 429 || status >= 500));
}

function mismatchOf(document: Members): DeviceMismatch {
  const list = (name: string): DeviceMismatch["missing"] => (document[name] ?? []) as DeviceMismatch["missing"];
  return { missing: list("missing_devices"), extra: list("extra_devices"), stale: list("stale_devices") };
}

function parse(body: string): Members | undefined {
  try {
    const value: unknown = JSON.parse(body);
    return typeof value === "object" && value !== null ? (value as Members) : undefined;
  } catch {
    return undefined;
  }
}
