/** A server that says what a test has it say: for what a real cluster does rarely. */
import { once } from "node:events";
import { createServer, type IncomingMessage, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import type { ClientFrame, Message } from "messenger-sdk";
import { WebSocketServer, type WebSocket } from "ws";

export interface FakeAnswer {
  readonly status: number;
  readonly body?: object | undefined;
  readonly headers?: Readonly<Record<string, string>>;
}

/** One connection of a client, as the server sees it. */
export class Peer {
  readonly heard: ClientFrame[] = [];
  readonly #socket: WebSocket;
  #frameSeq = 0;

  constructor(
    socket: WebSocket,
    readonly query: URLSearchParams,
  ) {
    this.#socket = socket;
    socket.on("message", (data: Buffer) => this.heard.push(JSON.parse(data.toString()) as ClientFrame));
  }

  get isOpen(): boolean {
    return this.#socket.readyState === this.#socket.OPEN;
  }

  say(frame: object): void {
    this.#frameSeq += 1;
    this.#socket.send(JSON.stringify({ ...frame, frame_seq: this.#frameSeq }));
  }

  greet(ping_interval_s = 30, more: object = {}): void {
    this.say({ t: "hello", connection_id: "c", user_id: "ann", device_id: "pc", server_time: new Date().toISOString(), ping_interval_s, ...more });
  }

  close(code: number): void {
    this.#socket.close(code);
  }

  /** What a client said of a kind. */
  of<T extends ClientFrame["t"]>(kind: T): (ClientFrame & { t: T })[] {
    return this.heard.filter((frame): frame is ClientFrame & { t: T } => frame.t === kind);
  }
}

export class FakeServer {
  readonly peers: Peer[] = [];
  readonly requests: { readonly method: string; readonly path: string; readonly key: string | undefined; readonly token: string | undefined }[] = [];
  /** Answers requests. */
  answer: (request: IncomingMessage, path: URL) => FakeAnswer = () => ({ status: 404, body: { code: "not_found" } });
  /** How many of the next handshakes are rejected with 503. */
  rejections = 0;
  readonly #server: Server;
  readonly #sockets: WebSocketServer;

  private constructor() {
    this.#server = createServer((request, response) => {
      const path = new URL(request.url ?? "/", "http://localhost");
      const { "idempotency-key": key, authorization } = request.headers;
      this.requests.push({ method: request.method ?? "", path: path.pathname + path.search, key: key?.toString(), token: authorization?.slice(7) });
      const { status, body, headers } = this.answer(request, path);
      request.resume().on("end", () => response.writeHead(status, headers).end(body && JSON.stringify(body)));
    });
    this.#sockets = new WebSocketServer({
      server: this.#server,
      verifyClient: (_, done) => {
        done(this.rejections === 0, 503, undefined, { "Retry-After": "1" });
        this.rejections = Math.max(0, this.rejections - 1);
      },
    });
    this.#sockets.on("connection", (socket, { url }) => this.peers.push(new Peer(socket, new URL(url ?? "/", "http://localhost").searchParams)));
  }

  static async start(): Promise<FakeServer> {
    const fake = new FakeServer();
    fake.#server.listen(0, "127.0.0.1");
    await once(fake.#server, "listening");
    return fake;
  }

  get url(): string {
    return `http://127.0.0.1:${String((this.#server.address() as AddressInfo).port)}`;
  }

  close(): void {
    for (const socket of this.#sockets.clients) socket.terminate();
    this.#sockets.close();
    this.#server.close();
    this.#server.closeAllConnections();
  }
}

const TIME = "2030-01-01T10:00:00.000Z";

/** A message as the API has it; ids grow with the number. */
export function message(number: number, text: string, more: Partial<Message> = {}): Message {
  return {
    id: `01JAAAAAAAAAAAAAAAAAA${String(number).padStart(5, "0")}`,
    thread_id: "6f1b1f6e-4c0a-8d7e-9a57-0123456789ab",
    seq: number,
    sender_id: "ben",
    sender_device_id: "phone",
    client_seq: number,
    ciphertext: Buffer.from(text).toString("base64"),
    content_type: "text",
    attachments: [],
    reply_to_msg_id: null,
    created_at: TIME,
    edited_at: null,
    expires_at: null,
    deleted: false,
    reactions: [],
    ...more,
  };
}

/** A token that says so much of itself. */
export function token(name: string, lifeSeconds = 900, did = "pc"): string {
  const claims = { sub: "ann", did, exp: Date.now() / 1000 + lifeSeconds, jti: name };
  return `x.${Buffer.from(JSON.stringify(claims)).toString("base64url")}.x`;
}
