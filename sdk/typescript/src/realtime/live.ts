/** A device's realtime connection, which survives reconnects. */
import { openSocket } from "#websocket";
import { Backoff, Pauses, requiredPause, USUAL_PAUSE, type Pause } from "../backoff.js";
import { Connection, type Link, type Over } from "./connection.js";
import { MessengerError } from "../errors.js";
import type { AuthenticatedFrame, HelloFrame, MsgFrame, PingFrame, ServerFrame } from "../generated/schema.js";
import type { HistoryPosition } from "./position.js";
import { Seen } from "./seen.js";
import { Servers } from "../servers.js";
import type { TokenSource } from "../token.js";

/** Characters of frames that wait to be taken at most. What comes beyond is not kept, and comes again on the next connection. */
const WAITING_MAX = 32 * 2 ** 20;
/** Messages remembered against repeats. */
const SEEN_MAX = 65_536;
/** Threads whose read mark is remembered for a reconnect. */
const READS_MAX = 1024;

/** Tokens that are refused in a row before a connection is given up. */
const REFUSALS_MAX = 2;
/** The server's close reason, and the `detail` of the end, if the account was deleted. */
export const ACCOUNT_DELETED = "the account was deleted";

/** Milliseconds that a busy handler has when the connection is closed. */
const CLOSE_LIMIT = 3_000;

const BROKEN = 1006;
const ABUSE = 1008;
const UNAUTHENTICATED = 4401;
const REPLACED = 4409;
const CLOSED = { reason: "closed", detail: "" } as const;

/** A frame passed to the handler. Later server releases may add frame types. */
export type LiveFrame = Exclude<ServerFrame, HelloFrame | PingFrame | AuthenticatedFrame>;

/** The threads whose typing and presence a connection receives: all of them, or those that it watches. */
export type Activity = "all" | "watched";

/** Why a connection ended and will not reconnect automatically. */
export type EndReason =
  /** The same device connected from elsewhere, such as another tab. */
  | "replaced"
  /** The token was rejected. The user must sign in again. */
  | "signed_out"
  /** The server rejected the device for another reason. */
  | "refused"
  | "closed";

/** The state of a connection. */
export type LiveState =
  | { readonly state: "connecting"; readonly server: string }
  /** Connected. Missed events are delivered next. */
  | { readonly state: "online"; readonly server: string; readonly userId: string; readonly deviceId: string }
  /** Disconnected. The next attempt is in `retryIn` milliseconds. `isSuspended` is set if the server rejected a suspended user or device. */
  | { readonly state: "offline"; readonly reason: string; readonly retryIn: number; readonly isSuspended?: true }
  | { readonly state: "ended"; readonly reason: EndReason; readonly detail: string };

export interface LiveOptions {
  readonly servers: string | readonly string[] | Servers;
  readonly tokens: TokenSource;
  /**
   * Handles frames one at a time, in order. A frame is acknowledged when the handler returns or its promise resolves, so persist anything
   * you need before then. If the handler throws, the frame is redelivered on a new connection. A message is delivered once, and again
   * only if it has changed.
   */
  readonly onFrame: (frame: LiveFrame) => void | Promise<void>;
  /** @internal Observes each frame as it arrives, before it is queued for `onFrame`. Must not throw. */
  readonly onArrival?: ((frame: ServerFrame, link: Link) => void) | undefined;
  readonly onState?: ((state: LiveState) => void) | undefined;
  /** Replays everything after this message. Use it when the device's storage has lost later messages. */
  readonly lastSeenId?: string | undefined;
  /** @internal Returns the `resume_id` of the next connection. */
  readonly resumeId?: (() => string) | undefined;
  /** @internal With `watched`, typing and presence are guaranteed only for the threads of the last `watch` frame. */
  readonly activity?: Activity | undefined;
  /** @internal The position to present, which is updated from the frames. */
  readonly position?: HistoryPosition | undefined;
  /** Timeout for the server's `hello` frame, in milliseconds. Default: 5,000. */
  readonly handshake?: number | undefined;
  readonly pause?: Pause | undefined;
}

/** A realtime connection that opens on construction and reconnects automatically until {@link close} is called. */
export class Live {
  /** @internal The latest connection, if it accepts `watch` frames. */
  watching: Pick<Connection, "send"> | undefined;
  readonly #options: LiveOptions;
  readonly #servers: Servers;
  readonly #backoff: Backoff;
  readonly #seen = new Seen(SEEN_MAX);
  readonly #reads = new Map<string, string>();
  #status: "online" | "away" = "online";
  #connection: Connection | undefined;
  #waiting: ServerFrame[] = [];
  #waitingLength = 0;
  #isFull = false;
  #isTaking = false;
  #taking: Promise<void> = Promise.resolve();
  #isClosed = false;
  /** The token that was refused last. */
  #refused: string | undefined;
  /** Refusals of tokens in a row. */
  #refusals = 0;
  readonly #pauses = new Pauses();
  readonly #running: Promise<void>;

  constructor(options: LiveOptions) {
    this.#options = options;
    this.#servers = options.servers instanceof Servers ? options.servers : new Servers(options.servers);
    this.#backoff = new Backoff(options.pause ?? USUAL_PAUSE, this.#servers.count);
    this.#running = this.#run();
  }

  /** Advances the read marker of a thread, immediately or after reconnecting. */
  read(threadId: string, upTo: string): void {
    // Marks only move forward, and ids grow along a thread.
    if ((this.#reads.get(threadId) ?? "") >= upTo) return;
    // One that was written stands: to forget it costs nothing but a repeat.
    if (this.#reads.size >= READS_MAX && !this.#reads.has(threadId)) this.#reads.clear();
    this.#reads.set(threadId, upTo);
    if (this.#connection?.isGreeted) this.#connection.send({ t: "read", thread_id: threadId, up_to: upTo });
  }

  /** Starts or stops the typing indicator. Does nothing while disconnected. */
  typing(threadId: string, stop = false): void {
    if (this.#connection?.isGreeted) this.#connection.send({ t: "typing", thread_id: threadId, stop });
  }

  /** Sets the user's presence on this device. */
  presence(status: "online" | "away"): void {
    this.#status = status;
    if (this.#connection?.isGreeted) this.#connection.send({ t: "presence", status });
  }

  /** Reconnects immediately, or checks that the connection is alive. Call it when the network returns or the machine wakes up. */
  wake(): void {
    this.#pauses.wake();
    this.#connection?.probe();
  }

  /** @internal Drops a connection to an earlier history. */
  reconnect(): void {
    this.#connection?.end({ code: BROKEN, reason: "the cluster's history has changed" });
  }

  /** @internal Forgets the read markers and the delivered messages of an earlier history. */
  reset(): void {
    this.#reads.clear();
    this.#seen.clear();
  }

  /** Signals that a frame is expected for a committed write. If no frame arrives, the connection is probed. */
  expect(): void {
    this.#connection?.expect();
  }

  /**
   * Acknowledges the handled frames and disconnects. Waits a few seconds for a running handler to finish. If a handler awaits this
   * method, its frame is redelivered on the next connection.
   */
  async close(): Promise<void> {
    this.#isClosed = true;
    await within(CLOSE_LIMIT, this.#taking);
    this.#connection?.flush();
    this.#connection?.end({ code: 1000, reason: "closed" });
    this.#pauses.wake();
    await within(CLOSE_LIMIT, this.#running);
  }

  async #run(): Promise<void> {
    for (;;) {
      const at = this.#servers.favourite;
      const over = await this.#connect(at);
      this.#connection = undefined;
      // What was not taken is not acknowledged either, and comes again.
      this.#waiting = [];
      this.#waitingLength = 0;
      await this.#taking;
      const end = this.#isClosed ? CLOSED : this.#endOf(over);
      if (end) {
        this.#tell({ state: "ended", ...end });
        return;
      }
      this.#servers.moveOn(at);
      const retryIn = Math.max(this.#backoff.next(), requiredPause(over.problem?.retryAfter));
      this.#tell({ state: "offline", reason: over.reason, retryIn, ...(over.problem?.code === "suspended" && { isSuspended: true }) });
      await this.#pauses.wait(retryIn);
    }
  }

  /** Connects, and serves the connection until it is over. */
  async #connect(at: number): Promise<Over> {
    const server = this.#servers.at(at);
    this.#tell({ state: "connecting", server });
    const { lastSeenId, resumeId, position, activity, handshake = 5_000 } = this.#options;
    let token: string;
    try {
      token = await this.#options.tokens.token(this.#refused);
      while (position?.isChanging) await position.settle();
    } catch (error) {
      if (error instanceof MessengerError && (error.retryable || error.code === "suspended")) {
        return { code: BROKEN, reason: error.message, problem: error };
      }
      this.#refusals = REFUSALS_MAX;
      return { code: UNAUTHENTICATED, reason: error instanceof Error ? error.message : String(error) };
    }
    if (this.#isClosed) return { code: BROKEN, reason: "closed" };
    const query = Object.entries({ last_seen_id: lastSeenId, resume_id: resumeId?.(), history: position?.value, activity })
      .flatMap(([name, value]) => (value === undefined ? [] : `${name}=${encodeURIComponent(value)}`))
      .join("&");
    const connection = new Connection({
      url: `${server.replace("http", "ws")}/v1/realtime${query && "?"}${query}`,
      open: openSocket,
      token,
      tokens: this.#options.tokens,
      handshake,
      onHello: (hello) => {
        this.#greet(connection, server, hello);
      },
      onFrame: (frame, length) => {
        // This precedes `onArrival`, so that no message is sent over this connection with the keys of an earlier history.
        if (frame.t === "reload") position?.reject(frame.history, { branchedAt: frame.branched_at });
        else if (frame.t === "msg" || frame.t === "sent") position?.saw(frame.id);
        this.#options.onArrival?.(frame, connection);
        this.#queue(connection, frame, length);
      },
    });
    this.#connection = connection;
    this.#isFull = false;
    const over = await connection.over;
    if (over.code === UNAUTHENTICATED) this.#refused = connection.token;
    return over;
  }

  /** Whether a connection's end is the end of all of them. */
  #endOf({ code, reason, problem }: Over): { reason: EndReason; detail: string } | undefined {
    const detail = problem?.message ?? reason;
    if (code === REPLACED) return { reason: "replaced", detail: "This device connected from another tab or process." };
    if (code === ABUSE) return { reason: "refused", detail };
    // Who is suspended is let in again some day.
    if (code !== UNAUTHENTICATED || problem?.retryable || problem?.code === "suspended") return undefined;
    if (problem && problem.status !== 401) return { reason: "refused", detail };
    // Another token may be taken; the one that comes then is the last.
    this.#refusals += 1;
    // No token is valid for a deleted account, and a failed refresh would hide that cause.
    const isDeleted = problem?.code === "account_deleted" || reason === ACCOUNT_DELETED;
    if (isDeleted) return { reason: "signed_out", detail: ACCOUNT_DELETED };
    return this.#refusals < REFUSALS_MAX ? undefined : { reason: "signed_out", detail };
  }

  #tell(state: LiveState): void {
    this.#options.onState?.(state);
  }

  #greet(connection: Connection, server: string, { user_id, device_id, history, reload, watched }: HelloFrame): void {
    this.watching = watched ? connection : undefined;
    if (reload) this.reset();
    else this.#options.position?.accept(history);
    this.#refusals = 0;
    this.#refused = undefined;
    for (const [threadId, upTo] of this.#reads) connection.send({ t: "read", thread_id: threadId, up_to: upTo });
    if (this.#status === "away") connection.send({ t: "presence", status: "away" });
    this.#tell({ state: "online", server, userId: user_id, deviceId: device_id });
  }

  #queue(connection: Connection, frame: ServerFrame, length: number): void {
    if (this.#isFull) return;
    this.#waiting.push(frame);
    this.#waitingLength += length;
    this.#isFull = this.#waitingLength > WAITING_MAX;
    if (!this.#isTaking) this.#taking = this.#take(connection);
  }

  /** Hands over what waits, in order. */
  async #take(connection: Connection): Promise<void> {
    this.#isTaking = true;
    try {
      await this.#takeAll(connection);
    } finally {
      this.#isTaking = false;
    }
  }

  async #takeAll(connection: Connection): Promise<void> {
    while (this.#waiting.length > 0) {
      const frames = this.#waiting;
      this.#waiting = [];
      this.#waitingLength = 0;
      for (const frame of frames) {
        if (this.#connection !== connection || this.#isClosed) return;
        try {
          await this.#give(frame as LiveFrame);
        } catch (error) {
          const reason = `the frame handler failed: ${error instanceof Error ? error.message : String(error)}`;
          connection.end({ code: BROKEN, reason });
          return;
        }
        connection.acknowledge(frame.frame_seq);
      }
    }
    if (!this.#isFull) return;
    connection.flush();
    connection.end({ code: BROKEN, reason: "the receive buffer overflowed" });
  }

  async #give(frame: LiveFrame): Promise<void> {
    const { position } = this.#options;
    if (frame.t === "msg") {
      const version = versionOf(frame);
      if (this.#seen.has(frame.id, version)) return;
      await this.#options.onFrame(frame);
      this.#seen.add(frame.id, version);
      await position?.saved(frame.id);
      return;
    }
    await this.#options.onFrame(frame);
    if (frame.t === "caught_up") this.#backoff.reset();
  }
}

function versionOf({ edited_at, deleted, reactions, stream }: MsgFrame): string {
  return deleted
    ? "deleted"
    : `${edited_at ?? ""} ${stream?.state ?? ""} ${String(stream?.offset)} ${reactions.map(({ emoji, by }) => emoji + by.join()).join()}`;
}

/** Waits for something for so many milliseconds at most. */
async function within(limit: number, done: Promise<void>): Promise<void> {
  const pauses = new Pauses();
  await Promise.race([done, pauses.wait(limit)]);
  pauses.wake();
}
