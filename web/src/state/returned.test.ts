import { expect, test } from "vitest";
import { readReturn, withoutReturn } from "./returned";

const attempt = { provider: "google", name: "Google", session: "mso_1", invitation: "", issuer: "x", isIssuerRequired: false };
const kept = JSON.stringify(attempt);

test("the way back from a provider is told from other addresses", () => {
  for (const query of ["", "?", "?code=1", "?state=1", "?q=code"]) expect(readReturn(query, kept)).toBeNull();
  expect(readReturn("?code=a%2Fb&state=s&iss=x", kept)).toEqual({ attempt, code: "a/b", state: "s" });
});

test("a sign-in that leads nowhere says why", () => {
  expect(readReturn("?error=access_denied&state=s", kept)).toEqual({ attempt, refused: "sign_in_cancelled" });
  expect(readReturn("?error=invalid_response&state=s", kept)).toEqual({ attempt, refused: "invalid_response" });
  expect(readReturn("?error=server_error&error_description=Call+me", kept)).toEqual({ attempt, refused: "provider_unavailable" });
  expect(readReturn("?code=1&state=s", null)).toEqual({ attempt: null, refused: "invalid_sign_in" });
});

test("the parameters that Facebook adds to a cancelled sign-in are removed", () => {
  const query = "?error=access_denied&error_code=200&error_reason=user_denied&error_message=x&state=s&account=a";
  expect(readReturn(query, kept)).toEqual({ attempt, refused: "sign_in_cancelled" });
  expect(withoutReturn(query)).toBe("?account=a");
});

test("a redirect must name the provider's issuer", () => {
  const strict = { ...attempt, issuer: "https://id.example", isIssuerRequired: true };
  const read = (more: string, kept = strict) => readReturn(`?code=c&state=s${more}`, JSON.stringify(kept));
  expect(read("&iss=https%3A%2F%2Fid.example")).toHaveProperty("code", "c");
  for (const more of ["", "&iss=https%3A%2F%2Fevil.example"]) expect(read(more)).toHaveProperty("refused", "invalid_sign_in");
  expect(read("", { ...strict, isIssuerRequired: false })).toHaveProperty("code", "c");
});

test("nothing of a sign-in stays in the address", () => {
  expect(withoutReturn("?code=1&state=s&iss=x&session_state=y")).toBe("");
  expect(withoutReturn("?code=1&theme=dark&state=s")).toBe("?theme=dark");
});
