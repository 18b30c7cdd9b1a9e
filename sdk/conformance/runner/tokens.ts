/**
 * Owns: signing tokens with the cluster's development key, and making a client's tokens expire.
 * Must not know: how tokens travel.
 * Invariant: the node decides that a token has expired. The proxy only substitutes an older token with the same claims.
 */
import { createHmac, randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Journal } from "./journal.js";

export class Signer {
  readonly #secret: Buffer;

  constructor(clusterFolder: string) {
    const { keys } = JSON.parse(readFileSync(join(clusterFolder, "keys/dev.json"), "utf8")) as { keys: [{ secret: string }] };
    this.#secret = Buffer.from(keys[0].secret, "base64");
  }

  /** Returns a token that is different from all earlier ones. With a negative lifetime, it has already expired. */
  token(user: string, device: string, lifetimeS = 3_600): string {
    const part = (value: object): string => Buffer.from(JSON.stringify(value)).toString("base64url");
    const now = Date.now() / 1000;
    const times = { iat: Math.min(now, now + 2 * lifetimeS), exp: now + lifetimeS };
    const claims = { iss: "messenger-dev", aud: "messenger", sub: user, did: device, scope: "chat.read chat.write", jti: randomUUID(), ...times };
    const signed = `${part({ alg: "HS256", kid: "dev" })}.${part(claims)}`;
    return `${signed}.${createHmac("sha256", this.#secret).update(signed).digest("base64url")}`;
  }
}

/** The tokens that one client has presented. */
export class TokenWatch {
  readonly #signer: Signer;
  readonly #journal: Journal;
  readonly #seen = new Set<string>();
  #expired = new Set<string>();

  constructor(signer: Signer, journal: Journal) {
    this.#signer = signer;
    this.#journal = journal;
  }

  get latest(): string | undefined {
    return [...this.#seen].at(-1);
  }

  /** Makes every token that the client has presented so far expire. */
  expire(): void {
    this.#expired = new Set(this.#seen);
  }

  /** Records a token, and returns the one to send to the node. */
  pass(token: string): string {
    if (this.#expired.has(token)) {
      const { sub, did } = JSON.parse(Buffer.from(token.split(".")[1] ?? "", "base64url").toString()) as { sub: string; did: string };
      return this.#signer.token(sub, did, -600);
    }
    if (!this.#seen.has(token)) this.#journal.observe("token_replaced");
    this.#seen.add(token);
    return token;
  }

  /** Like {@link pass}, for an `Authorization` header. */
  passHeader(header: string | undefined): string | undefined {
    return header?.replace(/(?<=^Bearer ).+/i, (token) => this.pass(token));
  }
}
