// The REST API for pages that load on demand.
//
// Owns: forwarding a page's requests to the engine, which holds the account's tokens.
// Must not know: tokens, or what is requested.
// Invariant: a POST has its idempotency key before it leaves the tab, so a call that is repeated after an engine change runs once.

import { Api, type Call, type RawAnswer } from "messenger-sdk";
import { SERVERS } from "../engine";
import { request, type Method, type RequestOptions } from "../engine/untyped";
import { call } from "./store";

class ForwardedApi extends Api {
  /** A request cannot be aborted or streamed, because it may run in another tab. */
  override async answer({ method, path, key, body, headers, extra, isFile }: Call): Promise<RawAnswer> {
    const response = await call("request", { method, path, key, body, headers, extra, isFile });
    return { ...response, headers: new Headers(response.headers) };
  }
}

/** An SDK client that is authenticated as the open account. */
export const api: Api = new ForwardedApi({ servers: SERVERS });

/** Sends a JSON request. `{name}` in `route` is replaced by the encoded `path.name`. Rejects with an error that `explain` understands. */
export function rest<T = undefined>(method: Method, route: string, options: RequestOptions = {}): Promise<T> {
  return request(api, method, route, options);
}
