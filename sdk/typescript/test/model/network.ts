/**
 * The network between the devices of the model and the node. It replaces `fetch` and the WebSocket, so it needs no proxy process.
 *
 * Each line has a made-up port, which only identifies it. All of its traffic goes to the node.
 */
import { once } from "node:events";
import { request, type IncomingMessage } from "node:http";
import { WebSocket } from "ws";
import type { OpenSocket, Socket } from "../../src/websocket.js";

const lines = new Map<string, Line>();
let lastPort = 1000;
/** The report of a failure has this many characters of each body. */
const BODY_MAX = 1500;

/** Sends a request with `node:http`, because the streams of `fetch` would take a quarter of the model's time. */
async function exchange(url: string, { method, headers, body }: RequestInit): Promise<Response> {
  const sent = body instanceof Blob ? Buffer.from(await body.arrayBuffer()) : (body as string | Uint8Array | undefined);
  const sending = request(url, { method, headers: headers as Record<string, string> }).end(sent);
  const [response] = (await once(sending, "response")) as [IncomingMessage];
  const chunks: Buffer[] = [];
  await once(
    response.on("data", (chunk: Buffer) => chunks.push(chunk)),
    "end",
  );
  const [status = 0, bytes] = [response.statusCode, Buffer.concat(chunks)];
  const readers = { text: () => Promise.resolve(bytes.toString()), blob: () => Promise.resolve(new Blob([bytes])) };
  return { status, ok: status < 300, headers: new Headers(response.headers as Record<string, string>), ...readers } as Response;
}

/** Holds deliveries back, in order, while it is closed. */
class Gate {
  #waiting: (() => void)[] | undefined;

  close(): void {
    this.#waiting ??= [];
  }

  open(): void {
    const waiting = this.#waiting ?? [];
    this.#waiting = undefined;
    for (const deliver of waiting) deliver();
  }

  pass(deliver: () => void): void {
    if (this.#waiting) this.#waiting.push(deliver);
    else deliver();
  }
}

/** One device's connection to the node. */
export class Line {
  readonly url: string;
  readonly responses = new Gate();
  readonly frames = new Gate();
  /** The requests and frames so far. */
  readonly traffic: string[] = [];
  /** The requests and handshakes that the node has not responded to. */
  inFlight = 0;
  activeAt = 0;
  #isCut = false;
  readonly #sockets = new Set<WebSocket>();

  constructor(
    private readonly node: string,
    /** Records an event for the report of a failure. */
    private readonly trace: (event: string) => void,
  ) {
    lastPort = lastPort === 65_535 ? 1001 : lastPort + 1;
    this.url = `http://127.0.0.1:${String(lastPort)}`;
    lines.set(String(lastPort), this);
  }

  /** Drops the connections. The responses that are being held are lost. */
  cut(): void {
    this.#isCut = true;
    for (const socket of this.#sockets) socket.terminate();
    this.responses.open();
    this.frames.open();
  }

  /** Ends all faults. */
  repair(): void {
    this.#isCut = false;
    this.responses.open();
    this.frames.open();
  }

  close(): void {
    this.cut();
    lines.delete(new URL(this.url).port);
  }

  async fetch(path: string, init: RequestInit): Promise<Response> {
    this.#requireOpen();
    this.inFlight++;
    const name = `${init.method ?? "GET"} ${path}`;
    this.trace(`-> ${name} ${typeof init.body === "string" ? init.body.slice(0, BODY_MAX) : ""}`);
    const response = await exchange(this.node + path, init).finally(() => {
      this.inFlight--;
      this.activeAt = Date.now();
    });
    const body = (await response.text()).slice(0, BODY_MAX);
    await new Promise<void>((resolve) => {
      this.responses.pass(resolve);
    });
    this.#requireOpen();
    this.#record(`${name} ${String(response.status)} ${body}`);
    return response;
  }

  connect(path: string): Socket {
    const real = new WebSocket(this.node.replace("http", "ws") + path);
    const socket: Socket = {
      ...{ onopen: null, onmessage: null, onclose: null, onerror: null },
      send: (text) => {
        this.activeAt = Date.now();
        this.trace(`-> ${text}`);
        real.send(text);
      },
      close: real.close.bind(real),
      terminate: real.terminate.bind(real),
    };
    this.#sockets.add(real);
    real.on("error", () => undefined);
    real.on("open", () => socket.onopen?.());
    real.on("message", (data: Buffer) => {
      this.frames.pass(() => {
        if (this.#isCut) return;
        this.#record(data.toString());
        socket.onmessage?.({ data: data.toString() });
      });
    });
    real.on("close", (code) => {
      this.#sockets.delete(real);
      socket.onclose?.({ code, reason: "" });
    });
    if (this.#isCut) real.terminate();
    return socket;
  }

  #requireOpen(): void {
    if (this.#isCut) throw new TypeError("the line is cut");
  }

  #record(event: string): void {
    this.activeAt = Date.now();
    this.traffic.push(event);
    this.trace(`<- ${event}`);
  }
}

function lineOf(url: string): [Line | undefined, string] {
  const { port, pathname, search } = new URL(url);
  return [lines.get(port), pathname + search];
}

/** Replaces the global `fetch`. Call it after the node has started. */
export function routeRequests(): void {
  globalThis.fetch = async (url, init = {}) => {
    const [line, path] = lineOf(url as string);
    if (!line) throw new TypeError("the line is closed");
    return line.fetch(path, init);
  };
}

export const openSocket: OpenSocket = (url) => {
  const [line, path] = lineOf(url);
  if (!line) throw new TypeError("the line is closed");
  return line.connect(path);
};
