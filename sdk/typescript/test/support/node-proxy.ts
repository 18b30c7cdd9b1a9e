/** An HTTP proxy that plays the node for one device: it records requests, and can change or answer them. It can also forge realtime frames. */
import { once } from "node:events";
import { createServer, request as httpRequest, type IncomingHttpHeaders, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import type { Duplex } from "node:stream";
import { buffer } from "node:stream/consumers";
import { relay, type SocketTap } from "./socket-relay.js";

export interface NodeRequest {
  readonly method: string;
  /** The path, without the query. */
  readonly path: string;
  readonly query: URLSearchParams;
  readonly headers: IncomingHttpHeaders;
  /** The JSON body, if there is one. */
  readonly body: unknown;
  /** The size of the body in bytes. */
  readonly size: number;
}

export interface NodeResponse {
  readonly status: number;
  readonly body: unknown;
  readonly headers?: IncomingHttpHeaders;
}

/** Sends a request to the real node, optionally with another body or query, or with some headers replaced. */
export type Forward = (body?: unknown, headers?: IncomingHttpHeaders, query?: URLSearchParams) => Promise<NodeResponse>;

/** Answers a request, or throws {@link ConnectionCut}. */
export type Interceptor = (request: NodeRequest, forward: Forward) => Promise<NodeResponse>;

/** Closes the client's connection without a response. It is also thrown if the node is unreachable. */
export class ConnectionCut extends Error {}

/** The headers of the node's response that an interceptor receives. */
const RESPONSE_HEADERS = ["retry-after", "idempotent-replayed"];

/** An error response. */
export function problem(status: number, code: string, fields: object = {}): NodeResponse {
  const common = { type: `urn:messenger:problem:${code}`, title: code, detail: "", instance: "/", trace_id: "0", errors: [] };
  return { status, body: { ...common, status, code, timestamp: new Date().toISOString(), ...fields } };
}

function jsonOf(message: IncomingMessage, bytes: Buffer): unknown {
  return bytes.length > 0 && message.headers["content-type"]?.includes("json") ? JSON.parse(bytes.toString()) : undefined;
}

function cut(cause: unknown): never {
  throw new ConnectionCut("the connection was lost", { cause });
}

export class NodeProxy {
  /** Unless `tap` is set, this includes each `send` frame as a POST, so that assertions cover both transports. */
  readonly requests: NodeRequest[] = [];
  /** Applies only to HTTP requests. While this is undefined, the proxy is honest. */
  intercept: Interceptor | undefined;
  /** Changes the node's frames. */
  rewrite: ((frame: Record<string, unknown>) => object) | undefined;
  /** Like `rewrite`, with full control over both directions of each connection. */
  tap: (() => SocketTap) | undefined;
  readonly #target: URL;
  readonly #sockets = new Set<Duplex>();
  readonly #server = createServer((request, response) => {
    this.#serve(request, response).catch((error: unknown) => {
      if (error instanceof ConnectionCut) {
        response.destroy();
        return;
      }
      // A client does not retry this status, so a mistake in an interceptor fails the test at once.
      const { status, body } = problem(400, "proxy_failed", { detail: String(error) });
      response.writeHead(status).end(JSON.stringify(body));
    });
  });

  constructor(target: string) {
    this.#target = new URL(target);
    this.#server.on("upgrade", (request, socket, head) => {
      this.#sockets.add(socket);
      relay(this.#target, request, socket, head, this.tap?.() ?? this.#recordingTap());
    });
  }

  /** Starts the proxy and returns its URL. */
  async listen(): Promise<string> {
    await once(this.#server.listen(0, "127.0.0.1"), "listening");
    return `http://127.0.0.1:${String((this.#server.address() as AddressInfo).port)}`;
  }

  close(): void {
    for (const socket of this.#sockets) socket.destroy();
    this.#server.close();
    this.#server.closeAllConnections();
  }

  async #serve(incoming: IncomingMessage, response: ServerResponse): Promise<void> {
    const bytes = await buffer(incoming).catch(cut);
    const { pathname: path, searchParams: query } = new URL(incoming.url ?? "/", this.#target);
    const request = { method: incoming.method ?? "GET", path, query, headers: incoming.headers, body: jsonOf(incoming, bytes), size: bytes.length };
    this.requests.push(request);
    if (!this.intercept) {
      const real = await this.#forward(incoming, bytes);
      real.pipe(response.writeHead(real.statusCode ?? 502, real.headers));
      return;
    }
    const { status, body, headers } = await this.intercept(request, async (changed, replaced, otherQuery) => {
      const url = otherQuery ? `${path}?${otherQuery.toString()}` : incoming.url;
      const real = await this.#forward(incoming, changed === undefined ? bytes : Buffer.from(JSON.stringify(changed)), replaced, url);
      const kept = Object.fromEntries(Object.entries(real.headers).filter(([name]) => RESPONSE_HEADERS.includes(name)));
      return { status: real.statusCode ?? 502, body: jsonOf(real, await buffer(real).catch(cut)), headers: kept };
    });
    response.writeHead(status, { ...headers, "Content-Type": "application/json" }).end(body === undefined ? "" : JSON.stringify(body));
  }

  async #forward(incoming: IncomingMessage, body: Buffer, replaced: IncomingHttpHeaders = {}, url = incoming.url): Promise<IncomingMessage> {
    const { method, headers } = incoming;
    const changed = { ...headers, ...replaced, "content-length": String(body.length), "accept-encoding": "identity" };
    const request = httpRequest(new URL(url ?? "/", this.#target), { method, headers: changed, agent: false }).end(body);
    // An error after the response has begun also fails the response's stream.
    request.on("error", () => undefined);
    const [response] = (await once(request, "response").catch(cut)) as [IncomingMessage];
    return response;
  }

  #recordingTap(): SocketTap {
    return {
      fromClient: (frame, link) => {
        if (frame["t"] === "send") {
          const [path, size] = [`/v1/threads/${String(frame["thread_id"])}/messages`, Buffer.byteLength(JSON.stringify(frame))];
          this.requests.push({ method: "POST", path, query: new URLSearchParams(), headers: {}, body: frame, size });
        }
        link.toNode(frame);
      },
      fromNode: (frame, link) => {
        link.toClient(this.rewrite?.(frame) ?? frame);
      },
    };
  }
}
