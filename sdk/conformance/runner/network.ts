/**
 * Owns: the proxies between one client and the nodes, and the faults that affect connections and frames.
 * Must not know: drivers, and what a scenario expects.
 * Invariant: a `ping` takes the place of each frame that is withheld from a working connection, so `frame_seq` has no gaps.
 *
 * A connection passes through a TCP proxy, which can cut or freeze it, and then through a proxy that parses HTTP and WebSocket frames.
 */
import { ConnectionCut, NodeProxy, type Forward, type NodeRequest, type NodeResponse } from "../../typescript/test/support/node-proxy.js";
import { Proxy, type Weather } from "../../typescript/test/support/proxy.js";
import type { Frame, Link, SocketTap } from "../../typescript/test/support/socket-relay.js";
import type { Journal } from "./journal.js";
import { codeOf, Gate, isControl, Sends, type SendBody } from "./sends.js";
import { TokenWatch, type Signer } from "./tokens.js";

const GOING_AWAY = 1001;
const UNAUTHENTICATED = 4401;
/** Replaces the page size that the client requests, so that a small gap has several pages. */
const GAP_PAGE_SIZE = 4;

/** Messages that the client receives as a `gap` frame. */
interface Gap {
  readonly ids: ReadonlySet<unknown>;
  readonly frame: { readonly thread_id: string; readonly after_id: string; readonly after_seq: number; readonly before_id: string };
  /** Once this is set, the gap is not reported again. */
  isAcknowledged: boolean;
}

/** The state of one WebSocket. */
interface Socket {
  /** The sends that wait for the node's response, by `request_id`. */
  readonly pending: Map<unknown, (response: Frame) => void>;
  /** Keeps sends in their order while a fault delays one. */
  sending: Promise<void>;
  /** Set once the node has accepted the client. */
  link?: Link;
  lastFrameSeq?: unknown;
  gapFrameSeq?: number;
}

export class Network {
  /** The URLs that the client uses. */
  readonly servers: string[] = [];
  readonly sends: Sends;
  readonly tokens: TokenWatch;
  /** The bodies of all requests and frames of the client. */
  readonly bodies: unknown[] = [];
  gap: Gap | undefined;
  dropsAcks = false;
  dropsFrames = false;
  readonly #journal: Journal;
  readonly #proxies: { readonly tcp: Proxy; readonly http: NodeProxy }[] = [];
  readonly #links = new Set<Link>();
  readonly #delivered = new Set<unknown>();
  #gapReads: Gate | undefined;

  constructor(journal: Journal, signer: Signer) {
    this.#journal = journal;
    this.sends = new Sends(journal);
    this.tokens = new TokenWatch(signer, journal);
  }

  async listen(nodes: readonly string[]): Promise<void> {
    for (const node of nodes) {
      const http = new NodeProxy(node);
      http.intercept = (request, forward) => this.#request(request, forward);
      http.tap = () => this.#tap();
      const { proxy: tcp, url } = await Proxy.before(await http.listen(), Math.random);
      tcp.onDropped = () => {
        this.#journal.observe("data_dropped");
      };
      this.#proxies.push({ tcp, http });
      this.servers.push(url);
    }
  }

  /** Applies to the nodes from the index `first` on. */
  setWeather(weather: Weather, first = 0): void {
    for (const { tcp } of this.#proxies.slice(first)) tcp.weather = weather;
  }

  holdGapReads(): void {
    this.#gapReads ??= new Gate();
  }

  clearFaults(): void {
    this.sends.clear();
    this.dropsAcks = false;
    // A connection that has lost frames cannot continue.
    if (this.dropsFrames) for (const link of this.#links) link.close();
    this.dropsFrames = false;
    this.#gapReads?.open();
    this.#gapReads = undefined;
  }

  expireTokens(): void {
    this.tokens.expire();
    for (const link of this.#links) {
      link.close(UNAUTHENTICATED);
      this.#journal.observe("token_rejected");
    }
  }

  close(): void {
    for (const { tcp, http } of this.#proxies) {
      tcp.close();
      http.close();
    }
  }

  async #request({ method, path, query, headers, body }: NodeRequest, forward: Forward): Promise<NodeResponse> {
    this.bodies.push(body);
    const send = async (key?: string): Promise<NodeResponse> => {
      const authorization = this.tokens.passHeader(headers.authorization);
      const response = await forward(undefined, { ...(authorization && { authorization }), ...(key && { "idempotency-key": key }) }, query);
      this.#observeRejection(response.body);
      return response;
    };
    const isMessages = /^\/v1\/threads\/[^/]+\/messages$/.test(path);
    if (isMessages && method === "POST" && !isControl(body as SendBody)) {
      return this.sends.handle({ key: headers["idempotency-key"]?.toString(), body: body as SendBody, isHttp: true }, send);
    }
    if (path === "/v1/auth/refresh") this.#journal.observe("token_renewal");
    if (isMessages && method === "GET" && this.gap && (query.has("changed_since") || query.has("cursor"))) {
      this.#journal.observe(this.#gapReads ? "gap_read_held" : "gap_read");
      query.set("page_size", String(GAP_PAGE_SIZE));
      await this.#gapReads?.opened;
    }
    const response = await send();
    this.#journal.log(`${method} ${path}: ${String(response.status)} ${codeOf(response.body) ?? ""}`);
    return response;
  }

  #observeRejection(body: unknown): void {
    if (codeOf(body) === "token_expired") this.#journal.observe("token_rejected");
  }

  #tap(): SocketTap {
    const socket: Socket = { pending: new Map(), sending: Promise.resolve() };
    return {
      handshake: (url, authorization) => {
        // This parameter also acknowledges messages.
        if (this.dropsAcks) url.searchParams.delete("last_seen_id");
        return this.tokens.passHeader(authorization);
      },
      rejected: (body) => {
        this.#journal.log(`handshake rejected: ${body}`);
        if (body.includes('"token_expired"')) this.#journal.observe("token_rejected");
      },
      fromClient: (frame, link) => {
        this.#fromClient(socket, frame, link);
      },
      fromNode: (frame, link) => {
        this.#fromNode(socket, frame, link);
      },
      closed: (code) => {
        this.#journal.log(`WebSocket closed with ${String(code)}`);
        if (code === GOING_AWAY) this.#journal.observe("going_away");
        if (socket.link) this.#links.delete(socket.link);
        for (const respond of socket.pending.values()) respond({ t: "closed" });
      },
    };
  }

  #fromClient(socket: Socket, frame: Frame, link: Link): void {
    this.bodies.push(frame);
    if (frame["t"] === "client_ack" && this.dropsAcks) {
      this.#journal.observe("ack_dropped");
    } else if (frame["t"] === "client_ack") {
      if (this.gap && Number(frame["frame_seq"]) >= (socket.gapFrameSeq ?? Infinity)) this.gap.isAcknowledged = true;
      link.toNode(frame);
    } else if (frame["t"] === "auth") {
      if (socket.link) this.#journal.observe("token_renewal");
      link.toNode({ ...frame, token: this.tokens.pass(String(frame["token"])) });
    } else if (frame["t"] === "send" && !isControl(frame as unknown as SendBody)) {
      socket.sending = socket.sending
        .then(() => this.#sendFrame(socket, frame, link))
        .catch((error: unknown) => {
          if (!(error instanceof ConnectionCut)) this.#journal.fail(String(error));
          link.close();
        });
    } else {
      link.toNode(frame);
    }
  }

  async #sendFrame(socket: Socket, frame: Frame, link: Link): Promise<void> {
    const { request_id, idempotency_key, ...body } = frame;
    const exchange = async (request: Frame): Promise<Frame> => {
      if (!this.#links.has(link)) throw new ConnectionCut();
      const response = await new Promise<Frame>((resolve) => {
        socket.pending.set(request_id, resolve);
        link.toNode(request);
      });
      socket.pending.delete(request_id);
      if (response["t"] === "closed") throw new ConnectionCut();
      return response;
    };
    const attempt = { key: idempotency_key as string | undefined, body: body as unknown as SendBody, isHttp: false };
    const response = await this.sends.handle(attempt, async (key) => {
      const answer = await exchange({ ...frame, idempotency_key: key });
      return { status: Number(answer["status"] ?? 202), body: answer, headers: { "idempotent-replayed": String(answer["replayed"] === true) } };
    });
    // A delayed or forged response repeats the latest number, so that acknowledging it covers no frame that the client has not received.
    link.toClient({ t: "error", request_id, ...(response.body as Frame), frame_seq: socket.lastFrameSeq });
  }

  #fromNode(socket: Socket, frame: Frame, link: Link): void {
    const { t, id, frame_seq, request_id } = frame;
    if (!this.dropsFrames) socket.lastFrameSeq = frame_seq;
    const placeholder = { t: "ping", frame_seq };
    const respond = t === "sent" || t === "error" ? socket.pending.get(request_id) : undefined;
    if (respond) {
      if (!this.dropsFrames) link.toClient(placeholder);
      respond(frame);
      return;
    }
    if (this.dropsFrames && t !== "hello") return;
    if (t === "msg" && this.gap?.ids.has(id)) {
      const isReported = socket.gapFrameSeq !== undefined || this.gap.isAcknowledged;
      if (!isReported) this.#journal.observe("gap_frame");
      link.toClient(isReported ? placeholder : { t: "gap", ...this.gap.frame, frame_seq });
      socket.gapFrameSeq ??= Number(frame_seq);
      return;
    }
    if (t === "hello") {
      this.#journal.log("WebSocket opened");
      this.#journal.observe("connection");
      this.#links.add((socket.link = link));
    }
    if (t === "msg") {
      if (this.#delivered.has(id)) this.#journal.observe("duplicate_frame");
      this.#delivered.add(id);
    }
    if (t === "error") this.#observeRejection(frame);
    link.toClient(frame);
  }
}
