/** One WebSocket to one server, from the first `auth` frame to its end. */
import { MessengerError } from "../errors.js";
import type { ClientFrame, HelloFrame, ServerFrame } from "../generated/schema.js";
import { problemFrom } from "../problem.js";
import { secondsLeft, type TokenSource } from "../token.js";
import type { OpenSocket, Socket } from "../websocket.js";

/** Acknowledgements within this time, in milliseconds, travel as one. */
const ACK_DELAY = 20;
/** After so many ping intervals without one, a sign of life is asked for. */
const OVERDUE_INTERVALS = 1.25;
/** Milliseconds that its answer may take. */
const PROBE_LIMIT = 5_000;
/** Milliseconds after which the frame of something that is committed is overdue. */
const EXPECTED_WITHIN = 2_000;
/** Between two fresh tokens at least, in milliseconds, however short-lived they are. */
const RENEWAL_PAUSE = 1_000;
/** Timers take no more milliseconds than this. */
const TIMER_MAX = 2 ** 31 - 1;
/** Names the frames that carry a fresh token. */
const RENEWAL = "renewal";

type Timer = ReturnType<typeof setTimeout> | undefined;

/** How a connection ended. */
export interface Over {
  /** The close code; 1006 where the connection broke. */
  readonly code: number;
  readonly reason: string;
  /** What the server said was wrong, before it closed. */
  readonly problem?: MessengerError | undefined;
}

export interface ConnectionOptions {
  readonly url: string;
  readonly open: OpenSocket;
  readonly token: string;
  readonly tokens: TokenSource;
  /** Milliseconds until the server has to have greeted. */
  readonly handshake: number;
  readonly onHello: (hello: HelloFrame) => void;
  /** `length` is that of the frame's text. */
  readonly onFrame: (frame: ServerFrame, length: number) => void;
}

/** The part of a connection that a request over the socket needs. */
export type Link = Pick<Connection, "send" | "probe" | "over">;

/** A connection; it is over when {@link over} resolves, and says nothing after that. */
export class Connection {
  readonly over: Promise<Over>;
  readonly #options: ConnectionOptions;
  readonly #socket: Socket;
  #end: (over: Over) => void = () => undefined;
  #token: string;
  #isGreeted = false;
  #isOver = false;
  #problem: MessengerError | undefined;
  #failure = "";
  /** Frames that came. */
  #heard = 0;
  #heardAt = Date.now();
  /** Milliseconds without a frame that are no reason to worry. */
  #silence: number;
  #silenceTimer: Timer;
  #probeTimer: Timer;
  #expectTimer: Timer;
  #renewalTimer: Timer;
  #ackTimer: Timer;
  #taken = 0;
  #acknowledged = 0;
  /** How many seconds this device's clock is ahead of the server's. Negative if it is behind. */
  #clockOffset = 0;

  constructor(options: ConnectionOptions) {
    this.#options = options;
    this.#token = options.token;
    this.#silence = options.handshake;
    this.over = new Promise((resolve) => {
      this.#end = resolve;
    });
    this.#socket = options.open(options.url);
    this.#socket.onopen = () => {
      this.send({ t: "auth", token: this.#token });
    };
    this.#socket.onmessage = ({ data }) => {
      this.#hear(data);
    };
    this.#socket.onerror = ({ message }) => {
      this.#failure = message ?? "";
    };
    this.#socket.onclose = ({ code, reason }) => {
      this.end({ code, reason: reason || this.#failure || `the connection closed with code ${String(code)}` });
    };
    this.#listen();
  }

  /** The token that the connection has. */
  get token(): string {
    return this.#token;
  }

  get isGreeted(): boolean {
    return this.#isGreeted;
  }

  send(frame: ClientFrame): void {
    if (this.#isOver) return;
    try {
      this.#socket.send(JSON.stringify(frame));
    } catch (error) {
      this.end({ code: 1006, reason: String(error) });
    }
  }

  /** Says, soon, that everything up to a frame was taken. */
  acknowledge(frameSeq: number): void {
    this.#taken = frameSeq;
    this.#ackTimer ??= setTimeout(() => {
      this.flush();
    }, ACK_DELAY);
  }

  /** Says so now. */
  flush(): void {
    clearTimeout(this.#ackTimer);
    this.#ackTimer = undefined;
    if (this.#taken <= this.#acknowledged) return;
    this.#acknowledged = this.#taken;
    this.send({ t: "client_ack", frame_seq: this.#taken });
  }

  /** Asks for a sign of life: after a sleep a dead connection looks like a quiet one. */
  probe(): void {
    if (!this.#isGreeted || this.#isOver || this.#probeTimer !== undefined) return;
    // Its own token changes nothing, and is answered.
    this.send({ t: "auth", request_id: RENEWAL, token: this.#token });
    this.#probeTimer = setTimeout(() => {
      this.end({ code: 1006, reason: "the server stopped responding" });
    }, PROBE_LIMIT);
  }

  /** Something was committed of which a frame comes; without any, the connection is asked for a sign of life. */
  expect(): void {
    if (this.#expectTimer !== undefined || this.#isOver) return;
    const expected = this.#heard;
    this.#expectTimer = setTimeout(() => {
      this.#expectTimer = undefined;
      if (this.#heard === expected) this.probe();
    }, EXPECTED_WITHIN);
  }

  /** Ends it now, whatever the other side does. */
  end(over: Over): void {
    if (this.#isOver) return;
    this.#isOver = true;
    const timers = [this.#silenceTimer, this.#probeTimer, this.#expectTimer, this.#renewalTimer, this.#ackTimer];
    for (const timer of timers) clearTimeout(timer);
    this.#socket.onopen = this.#socket.onmessage = this.#socket.onclose = null;
    // Whoever closes before the handshake is over is told so as an error.
    this.#socket.onerror = () => undefined;
    try {
      if (over.code === 1006 && this.#socket.terminate) this.#socket.terminate();
      else this.#socket.close(1000);
    } catch {
      // It is closed already.
    }
    this.#end({ problem: this.#problem, ...over });
  }

  #hear(data: unknown): void {
    this.#heard += 1;
    this.#heardAt = Date.now();
    clearTimeout(this.#probeTimer);
    this.#probeTimer = undefined;
    let frame: ServerFrame;
    try {
      frame = JSON.parse(String(data)) as ServerFrame;
    } catch {
      this.end({ code: 1006, reason: "received an invalid frame" });
      return;
    }
    switch (frame.t) {
      case "ping":
        this.send({ t: "pong" });
        return;
      case "hello":
        this.#isGreeted = true;
        this.#clockOffset = (Date.now() - Date.parse(frame.server_time)) / 1000 || 0;
        this.#silence = Math.max(frame.ping_interval_s, 1) * 1000 * OVERDUE_INTERVALS;
        this.#listen();
        this.#renewLater();
        this.#options.onHello(frame);
        return;
      case "authenticated":
        return;
      case "error":
        // The token of a renewal may be refused: the connection goes on with the one it has.
        if (frame.request_id === RENEWAL) return;
        if (!this.#isGreeted) {
          this.#problem = problemFrom(frame);
          return;
        }
    }
    this.#options.onFrame(frame, String(data).length);
  }

  /** Sees to a connection on which nothing came for too long. */
  #listen(): void {
    clearTimeout(this.#silenceTimer);
    this.#silenceTimer = setTimeout(
      () => {
        if (Date.now() - this.#heardAt >= this.#silence) {
          if (!this.#isGreeted) {
            this.end({ code: 1006, reason: "the handshake timed out" });
            return;
          }
          this.#heardAt = Date.now();
          this.probe();
        }
        this.#listen();
      },
      Math.max(this.#heardAt + this.#silence - Date.now(), 0),
    );
  }

  /** Gives the connection a fresh token after three quarters of the life of the one it has. */
  #renewLater(): void {
    const life = secondsLeft(this.#token);
    if (life === undefined) return;
    // By a clock that is ahead, every new token has already expired, and would be replaced every second.
    const wait = Math.min(Math.max((life + this.#clockOffset) * 750, RENEWAL_PAUSE), TIMER_MAX);
    this.#renewalTimer = setTimeout(() => {
      void this.#renew();
    }, wait);
  }

  async #renew(): Promise<void> {
    let token: string;
    try {
      token = await this.#options.tokens.token(this.#token);
    } catch {
      // It ends with the token that it has, and another connection tells why there is no other.
      return;
    }
    if (this.#isOver || token === this.#token) return;
    this.#token = token;
    this.send({ t: "auth", request_id: RENEWAL, token });
    this.#renewLater();
  }
}
