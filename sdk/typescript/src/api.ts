/** Typed calls of the cluster's REST API, with retries on the next server. */
import { APPROVAL_MS, watchForApproval } from "./approval.js";
import { Backoff, Pauses, USUAL_PAUSE, type Pause } from "./backoff.js";
import { MessengerError } from "./errors.js";
import type { paths } from "./generated/schema.js";
import { problemOf } from "./problem.js";
import { Servers } from "./servers.js";
import type { TokenSource } from "./token.js";

export type Method = "get" | "post" | "put" | "patch" | "delete";

/** The routes that support an HTTP method. */
export type PathOf<M extends Method> = {
  [P in keyof paths]: paths[P] extends Partial<Record<M, infer O>> ? ([NonNullable<O>] extends [never] ? never : P) : never;
}[keyof paths];

type Operation<M extends Method, P extends PathOf<M>> = NonNullable<paths[P][M]>;

type PathGiven<O> = O extends { parameters: { path: infer T } } ? { readonly path: T } : unknown;
type QueryGiven<O> = O extends { parameters: { query: infer T } }
  ? { readonly query: T }
  : O extends { parameters: { query?: infer T } }
    ? { readonly query?: T }
    : unknown;
type BodyGiven<O> = O extends { requestBody: { content: { "application/json": infer T } } }
  ? { readonly body: T }
  : O extends { requestBody?: { content: { "application/json": infer T } } }
    ? { readonly body?: T }
    : unknown;

/** Options accepted by every request. */
export interface CallOptions {
  /** The idempotency key. A retry with the same key returns the original response. Generated for every POST by default. */
  readonly key?: string;
  /** Aborts the request. The server may still have executed it. */
  readonly signal?: AbortSignal;
  /** Selects retryable errors that are thrown at once instead. */
  readonly isFinal?: (error: MessengerError) => boolean;
}

/** The options of a request to a route. */
export type Options<M extends Method, P extends PathOf<M>> = CallOptions &
  PathGiven<Operation<M, P>> &
  QueryGiven<Operation<M, P>> &
  BodyGiven<Operation<M, P>>;

/** The response body of a route, or `undefined` if it has none. */
export type Answer<M extends Method, P extends PathOf<M>> =
  Operation<M, P> extends { responses: infer R }
    ? { [S in keyof R]: R[S] extends { content: { "application/json": infer T } } ? T : undefined }[keyof R]
    : never;

type Given<O> = Partial<O> extends O ? [options?: O] : [options: O];

/** A raw HTTP request. */
export interface Call {
  readonly method: string;
  /** Path and query. */
  readonly path: string;
  readonly key?: string | undefined;
  /** Sent as JSON unless `headers` sets another `Content-Type`. */
  readonly body?: string | Blob | Uint8Array<ArrayBuffer> | undefined;
  readonly headers?: Readonly<Record<string, string>> | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Milliseconds added to the attempt timeout and the deadline, for example for a large body. */
  readonly extra?: number | undefined;
  /** Returns the response body as a `Blob` of any size. The timeout applies only until the headers arrive. */
  readonly isFile?: boolean | undefined;
  /** Like `isFile`, but returns the body as a stream. The caller must handle errors that interrupt the stream. */
  readonly isStream?: boolean | undefined;
  /** Selects retryable errors that are returned at once instead. */
  readonly isFinal?: ((error: MessengerError) => boolean) | undefined;
}

/** A raw HTTP response, with any status. */
export interface RawAnswer {
  readonly status: number;
  /** Empty if the body is returned in `file` or `stream`. */
  readonly body: string;
  /** The body, if the request set `isFile`. */
  readonly file?: Blob;
  /** The body, if the request set `isStream`. */
  readonly stream?: ReadableStream<Uint8Array> | null;
  readonly headers: Headers;
  readonly retryAfter: string | null;
}

export interface ApiOptions {
  readonly servers: string | readonly string[] | Servers;
  /** Supplies access tokens. Without it, only unauthenticated routes work. */
  readonly tokens?: TokenSource | undefined;
  /** Total timeout of a request in milliseconds, including retries. Default: 15,000. An LDAP password check has three minutes. */
  readonly deadline?: number | undefined;
  /** Timeout of one attempt in milliseconds, after which the next server is tried. Default: 5,000. */
  readonly attempt?: number | undefined;
  readonly pause?: Pause | undefined;
}

/**
 * A REST API client for one user:
 *
 *     const thread = await api.get("/v1/threads/{thread_id}", { path: { thread_id } });
 *
 * A request is retried on each server in turn, with the same `Idempotency-Key`, until it succeeds, fails permanently or reaches its
 * deadline. Failed requests reject with a {@link MessengerError}.
 */
export class Api {
  readonly servers: Servers;
  /** @internal Whether this client signs with the secret of an invite code, instead of sending it. */
  declare readonly isSigning?: boolean;
  /** @internal Once it is set, no further attempt is made. */
  declare isClosed?: boolean;
  /** @internal The pauses after attempts that received no response. Wake them when the network is back. */
  readonly retries = new Pauses();
  readonly #tokens: TokenSource | undefined;
  readonly #deadline: number;
  readonly #attempt: number;
  readonly #pause: Pause;

  constructor({ servers, tokens, deadline = 15_000, attempt = 5_000, pause = USUAL_PAUSE }: ApiOptions) {
    this.servers = servers instanceof Servers ? servers : new Servers(servers);
    this.#tokens = tokens;
    this.#deadline = deadline;
    this.#attempt = attempt;
    this.#pause = pause;
  }

  get<P extends PathOf<"get">>(path: P, ...given: Given<Options<"get", P>>): Promise<Answer<"get", P>> {
    return this.request("get", path, ...given);
  }

  post<P extends PathOf<"post">>(path: P, ...given: Given<Options<"post", P>>): Promise<Answer<"post", P>> {
    return this.request("post", path, ...given);
  }

  put<P extends PathOf<"put">>(path: P, ...given: Given<Options<"put", P>>): Promise<Answer<"put", P>> {
    return this.request("put", path, ...given);
  }

  patch<P extends PathOf<"patch">>(path: P, ...given: Given<Options<"patch", P>>): Promise<Answer<"patch", P>> {
    return this.request("patch", path, ...given);
  }

  delete<P extends PathOf<"delete">>(path: P, ...given: Given<Options<"delete", P>>): Promise<Answer<"delete", P>> {
    return this.request("delete", path, ...given);
  }

  /** Downloads the response body as a `Blob`. The timeout applies only until the headers arrive. */
  async download<P extends PathOf<"get">>(path: P, ...[given]: Given<Options<"get", P>>): Promise<Blob> {
    const options: CallOptions & { path?: object; query?: object } = given ?? {};
    const asked = expand(path, options.path ?? {}, options.query ?? {});
    const answer = await this.answer({ method: "GET", path: asked, signal: options.signal, isFinal: options.isFinal, isFile: true });
    if (answer.file === undefined) throw problemOf(answer.status, answer.body, answer.retryAfter);
    return answer.file;
  }

  /** Sends a request to any route. */
  async request<M extends Method, P extends PathOf<M>>(
    method: M,
    path: P,
    ...[given]: Given<Options<M, P>>
  ): Promise<Answer<M, P>> {
    const options: CallOptions & { path?: object; query?: object; body?: unknown } = given ?? {};
    const call = {
      method: method.toUpperCase(),
      path: expand(path, options.path ?? {}, options.query ?? {}),
      key: options.key ?? (method === "post" ? freshKey() : undefined),
      body: options.body === undefined ? undefined : JSON.stringify(options.body),
      signal: options.signal,
      isFinal: options.isFinal,
    };
    const answer = await this.answer(call);
    if (answer.status >= 300) throw problemOf(answer.status, answer.body, answer.retryAfter);
    if (answer.body === "") return undefined as Answer<M, P>;
    try {
      return JSON.parse(answer.body) as Answer<M, P>;
    } catch (cause) {
      throw new MessengerError("Invalid response", { code: "protocol", status: answer.status, cause });
    }
  }

  /** Sends a request with retries and returns the final response, even if its status is an error. Rejects if there is no response. */
  async answer(call: Call): Promise<RawAnswer> {
    const until = Date.now() + this.#deadline + (call.extra ?? 0);
    const backoff = new Backoff(this.#pause, this.servers.count);
    let token = await this.#tokens?.token();
    let isRenewed = false;
    /** The last attempt of a write that may have taken effect. */
    let uncertain: RawAnswer | MessengerError | undefined;
    for (;;) {
      const at = this.servers.favourite;
      // A retry of a request that has waited for a directory would ask the user for another approval.
      const directory = { hasWaited: false };
      const outcome = await this.#try(at, call, token, until, directory);
      if (!(outcome instanceof MessengerError)) {
        if (outcome.status < 300 || directory.hasWaited) return outcome;
        if (outcome.status === 401 && this.#tokens && !isRenewed) {
          isRenewed = true;
          const next = await this.#tokens.token(token);
          if (next === token) return outcome;
          token = next;
          continue;
        }
      }
      const error = outcome instanceof MessengerError ? outcome : problemOf(outcome.status, outcome.body, outcome.retryAfter);
      if (call.method !== "GET" && /^(outcome_unknown|internal|timed_out|unreachable|http_5)/.test(error.code)) uncertain = outcome;
      const result = (last = outcome): RawAnswer => {
        if (last instanceof MessengerError) throw last;
        return last;
      };
      // Slow mode can last for hours, and its caller displays the wait.
      if (!error.retryable || directory.hasWaited || error.code === "slow_mode" || call.isFinal?.(error)) return result();
      this.servers.moveOn(at);
      // Another server can be asked sooner than this one would like, but for a limit, which is the user's.
      const isAsked = this.servers.count === 1 || error.status === 429;
      const pause = Math.max(backoff.next(), isAsked ? (error.retryAfter ?? 0) * 1000 : 0);
      // These codes deny any effect, but describe only the last attempt. An inactive version rejects every attempt.
      const deniesEffect = /^(unavailable|overloaded)$/.test(error.code) && !error.detail.includes("cluster finalize");
      if (Date.now() + pause < until) {
        if (!call.signal?.aborted) await (error.status ? new Pauses() : this.retries).wait(pause, call.signal);
        if (call.signal?.aborted) throw aborted(call.signal);
        // A suspended tab can wake up long after the deadline.
        if (Date.now() < until) continue;
      }
      return result(deniesEffect ? uncertain : outcome);
    }
  }

  async #try(
    at: number,
    call: Call,
    token: string | undefined,
    until: number,
    directory: { hasWaited: boolean },
  ): Promise<RawAnswer | MessengerError> {
    const server = this.servers.at(at);
    if (call.signal?.aborted || this.isClosed) throw aborted(call.signal);
    let limit = Math.max(1, Math.min(this.#attempt + (call.extra ?? 0), until - Date.now()));
    const controller = new AbortController();
    const abort = (): void => {
      controller.abort();
    };
    let timer = setTimeout(abort, limit);
    const stopWatching = watchForApproval(server, call.path, limit, () => {
      directory.hasWaited = true;
      limit = APPROVAL_MS;
      clearTimeout(timer);
      timer = setTimeout(abort, limit);
    });
    call.signal?.addEventListener("abort", abort, { once: true });
    try {
      const answer = await fetch(server + call.path, {
        method: call.method,
        headers: {
          ...(token === undefined ? {} : { Authorization: `Bearer ${token}` }),
          ...(call.key === undefined ? {} : { "Idempotency-Key": call.key }),
          ...(call.body === undefined ? {} : { "Content-Type": "application/json" }),
          ...call.headers,
        },
        ...(call.body === undefined ? {} : { body: call.body }),
        credentials: "omit",
        redirect: "error",
        signal: controller.signal,
      });
      const { status, headers } = answer;
      const retryAfter = headers.get("Retry-After");
      if (answer.ok && call.isStream) return { status, body: "", stream: answer.body, headers, retryAfter };
      if (!call.isFile || !answer.ok) return { status, body: await answer.text(), headers, retryAfter };
      clearTimeout(timer);
      return { status, body: "", file: await answer.blob(), headers, retryAfter };
    } catch (cause) {
      if (call.signal?.aborted) throw aborted(call.signal);
      if (controller.signal.aborted) {
        const detail = `${server} did not respond within ${String(limit / 1000)} s`;
        return new MessengerError("Request timed out", { code: "timed_out", retryable: true, detail, cause });
      }
      return new MessengerError(`Cannot reach ${server}`, { code: "unreachable", retryable: true, detail: reasonOf(cause), cause });
    } finally {
      stopWatching?.();
      clearTimeout(timer);
      call.signal?.removeEventListener("abort", abort);
    }
  }
}

/** Generates an idempotency key: 128 random bits in hexadecimal. */
export function freshKey(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

/** Node's fetch says only "fetch failed", and why in its cause. */
function reasonOf(error: unknown): string {
  const reason = error instanceof Error && error.cause instanceof Error ? error.cause : error;
  return reason instanceof Error ? reason.message : String(reason);
}

function aborted(signal: AbortSignal | undefined): MessengerError {
  return new MessengerError("The request was aborted", { code: "aborted", cause: signal?.reason });
}

function expand(path: string, params: object, query: object): string {
  const values = params as Record<string, string | number>;
  const filled = path.replace(/\{(\w+)\}/g, (_, name: string) => {
    const value = values[name];
    if (value === undefined || value === "") throw new TypeError(`${path} requires the path parameter ${name}`);
    return encodeURIComponent(value);
  });
  const given = Object.entries(query as Record<string, unknown>).filter(([, value]) => value !== undefined && value !== null);
  const search = new URLSearchParams(given.map(([name, value]) => [name, String(value)])).toString();
  return search === "" ? filled : `${filled}?${search}`;
}
