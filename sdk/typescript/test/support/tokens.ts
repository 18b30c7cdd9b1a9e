/** Tokens of a test cluster. */
import { createHmac } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";

/** Signs a token with the key of the cluster in `folder`. */
export function signToken(folder: string, userId: string, deviceId: string, scope = "chat.read chat.write"): string {
  const { keys } = JSON.parse(readFileSync(join(folder, "keys/dev.json"), "utf8")) as { keys: [{ secret: string }] };
  const part = (value: object): string => Buffer.from(JSON.stringify(value)).toString("base64url");
  // Tests replace `Date.now` to move the devices' clock.
  const iat = Math.floor(new Date().getTime() / 1000);
  const claims = { iss: "messenger-dev", aud: "messenger", sub: userId, did: deviceId, scope, iat, exp: iat + 3600 };
  const signed = `${part({ alg: "HS256", kid: "dev" })}.${part(claims)}`;
  return `${signed}.${createHmac("sha256", Buffer.from(keys[0].secret, "base64")).update(signed).digest("base64url")}`;
}
