// The application's own login session, in a signed cookie. The cluster never sees it.

import { jwtVerify, SignJWT } from "jose";
import { cookies, headers } from "next/headers";
import { secret } from "./secret";
import { findUser, type User } from "./users";

const COOKIE = "session";
const LIFETIME_SECONDS = 7 * 24 * 3600;

export async function startSession(user: User): Promise<void> {
  const value = await new SignJWT({ sub: user.id })
    .setProtectedHeader({ alg: "HS256" })
    .setExpirationTime(`${LIFETIME_SECONDS}s`)
    .sign(secret("SESSION_SECRET"));
  const secure = (await headers()).get("origin")?.startsWith("https:");
  (await cookies()).set(COOKIE, value, { httpOnly: true, sameSite: "lax", secure, maxAge: LIFETIME_SECONDS });
}

export async function endSession(): Promise<void> {
  (await cookies()).delete(COOKIE);
}

export async function currentUser(): Promise<User | undefined> {
  const value = (await cookies()).get(COOKIE)?.value ?? "";
  const session = await jwtVerify(value, secret("SESSION_SECRET"), { algorithms: ["HS256"] }).catch(() => undefined);
  return findUser(session?.payload.sub);
}
