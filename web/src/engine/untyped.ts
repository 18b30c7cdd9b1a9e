// Sends a JSON request whose response type the caller declares.

import type { Api } from "messenger-sdk";

export type Method = "GET" | "POST" | "PUT" | "PATCH" | "DELETE";

export interface RequestOptions {
  /** Replaces each `{name}` in the route. */
  path?: object;
  query?: object;
  body?: unknown;
  key?: string;
  signal?: AbortSignal;
}

export function request<T = undefined>(api: Api, method: Method, route: string, options: RequestOptions = {}): Promise<T> {
  const send = api[method.toLowerCase() as Lowercase<Method>] as unknown as (route: string, options: RequestOptions) => Promise<T>;
  return send.call(api, route, options);
}
