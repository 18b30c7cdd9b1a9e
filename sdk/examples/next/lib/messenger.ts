// The backend's access to the cluster. The defaults match `make run`.

import { SignJWT } from "jose";
import { Api, tokensOf } from "messenger-sdk";
import { secret } from "./secret";
import type { User } from "./users";

const {
  CHAT_SERVERS = "http://127.0.0.1:7401,http://127.0.0.1:7402,http://127.0.0.1:7403",
  CHAT_ISSUER = "messenger-dev",
  CHAT_AUDIENCE = "messenger",
  CHAT_KEY_ID = "dev",
} = process.env;

export const servers = CHAT_SERVERS.split(",");

export function chatToken(user: User, device: string): Promise<string> {
  return new SignJWT({ iss: CHAT_ISSUER, aud: CHAT_AUDIENCE, sub: user.id, did: device, scope: "chat.read chat.write" })
    .setProtectedHeader({ alg: "HS256", kid: CHAT_KEY_ID })
    .setIssuedAt()
    .setExpirationTime("1h")
    .sign(secret("CHAT_SECRET"));
}

/** Copies a user's name to the cluster. Otherwise the components display the user id. */
export async function saveProfile(user: User): Promise<void> {
  const api = new Api({ servers, tokens: tokensOf(() => chatToken(user, "backend")) });
  await api.patch("/v1/users/me", { body: { display_name: user.name } });
}
