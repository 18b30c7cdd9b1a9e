// What a provider's page says by the address that it sends the browser back to. Pure.

/** A sign-in at a provider that is under way, as the tab keeps it. */
export interface Attempt {
  provider: string;
  /** What people call the provider. */
  name: string;
  session: string;
  /** For somebody new; empty without one. */
  invitation: string;
  /** The value that the `iss` parameter must have (RFC 9207). */
  issuer: string;
  isIssuerRequired: boolean;
  /** The device id to sign in with, or `null` for a new one. Set only if an earlier attempt used the wrong one. */
  device?: string | null;
  /** The account of this browser to which the identity is linked, instead of signing in. */
  account?: string;
}

export type Returned =
  | { attempt: Attempt; code: string; state: string }
  /** Why it leads nowhere, as an error code. */
  | { attempt: Attempt | null; refused: "sign_in_cancelled" | "provider_unavailable" | "invalid_sign_in" | "invalid_response" };

/** Members of a query that come from a provider. */
const MEMBERS = ["code", "state", "error", "error_description", "error_uri", "error_reason", "error_code", "error_message", "iss", "session_state", "scope", "authuser", "prompt", "hd"];

/** `null` for an address that no provider made. `kept` is what the tab kept. */
export function readReturn(query: string, kept: string | null): Returned | null {
  const members = new URLSearchParams(query);
  const [code, state, error] = [members.get("code"), members.get("state"), members.get("error")];
  if (error === null && (code === null || state === null)) return null;
  const attempt = kept === null ? null : (JSON.parse(kept) as Attempt);
  // What the address says in words could be anybody's.
  if (attempt === null) return { attempt, refused: "invalid_sign_in" };
  const issuer = members.get("iss");
  const isForeign = issuer === null ? attempt.isIssuerRequired : issuer !== attempt.issuer;
  if (isForeign) return { attempt, refused: "invalid_sign_in" };
  if (error === "invalid_response") return { attempt, refused: error };
  if (error !== null) return { attempt, refused: error === "access_denied" ? "sign_in_cancelled" : "provider_unavailable" };
  return { attempt, code: code ?? "", state: state ?? "" };
}

/** The query without what a provider added. */
export function withoutReturn(query: string): string {
  const members = new URLSearchParams(query);
  for (const name of MEMBERS) members.delete(name);
  const rest = members.toString();
  return rest === "" ? "" : `?${rest}`;
}
