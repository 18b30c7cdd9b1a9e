// The REST API for pages that load on demand.

import { Api, type Call, type CallOptions } from "messenger-sdk";
import { SERVERS } from "../account";
import { chat } from "./store";

/** An SDK client that is authenticated as the open account. */
export const api: Api = Object.assign(new Api({ servers: SERVERS }), { answer: (call: Call) => chat.peek().api.answer(call) });

type Method = "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
type RequestOptions = CallOptions & { path?: object; query?: object; body?: unknown };

/** Sends a JSON request. `{name}` in `route` is replaced by the encoded `path.name`. Rejects with an error that `explain` understands. */
export function rest<T = undefined>(method: Method, route: string, options: RequestOptions = {}): Promise<T> {
  const send = api.request as (method: string, route: string, options: RequestOptions) => Promise<T>;
  return send.call(api, method.toLowerCase(), route, options);
}
