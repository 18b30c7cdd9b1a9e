/**
 * Owns: one run, which is a scenario with one driver in one kind of thread: the setup, the steps and collecting the outcome.
 * Must not know: other runs.
 * Invariant: a run begins and ends with one message in each direction. A thread is ordered, so a duplicate of an earlier message would
 * arrive before the last one, and no check has to wait for something that must not happen.
 */
import { randomBytes } from "node:crypto";
import { mkdirSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { KeptMessage } from "messenger-sdk";
import { successorOf } from "../../typescript/src/messages/ids.js";
import { checkAttempts, checkEqual, checkNoPlainText, checkObserved, receivedTexts } from "./checks.js";
import { Driver } from "./driver.js";
import { Journal } from "./journal.js";
import { Network } from "./network.js";
import { Peer } from "./peer.js";
import type { DriverEvent } from "./protocol.js";
import { drainsNode, type Kind, type Scenario, type Step } from "./scenario.js";
import type { Signer } from "./tokens.js";

const FIRST = { client: "Grüße from the client 🙂", peer: 'a "reply"\nfrom the peer ☀️' };
const LAST = { client: "last from the client", peer: "last from the peer" };
const HISTORY_MAX = 100;
/** The allowed error of a driver's reported time, which includes the delay of its reply. */
const CLOCK_TOLERANCE_S = 300;
const WEATHER = { down: "down", half_open: "frozen", up: "calm" } as const;

/** What all runs share. */
export interface Environment {
  /** The nodes that stay up. */
  readonly servers: readonly string[];
  /** The node that is drained. */
  readonly spare: string;
  readonly signer: Signer;
  readonly folder: string;
  readonly faketime: string | undefined;
}

export interface Plan {
  readonly script: string;
  readonly scenario: Scenario;
  readonly kind: Kind;
}

export class Run {
  readonly journal = new Journal();
  readonly #environment: Environment;
  readonly #plan: Plan;
  readonly #name = `client-${randomBytes(6).toString("hex")}`;
  readonly #folder: string;
  readonly #network: Network;
  /** Every process of the client. The last one is current. */
  readonly #drivers: Driver[] = [];
  /** Each device of the peer, with the number of messages that the first device had received when it was added. */
  readonly #peers: { readonly peer: Peer; readonly joinedAt: number }[] = [];
  /** The `client_seq` of each queued text. */
  readonly #queued = new Map<string, number>();
  /** The texts that have failed as the scenario expects, and have not been retried. */
  readonly #failed = new Set<string>();
  readonly #expectedFailures = new Set<DriverEvent>();
  readonly #peerSent: KeptMessage[] = [];
  #issuing: NodeJS.Timeout | undefined;
  #clockOffsetS: number;
  #user = "";
  #thread = "";

  constructor(environment: Environment, plan: Plan) {
    this.#environment = environment;
    this.#plan = plan;
    this.#folder = join(environment.folder, this.#name);
    this.#network = new Network(this.journal, environment.signer);
    this.#clockOffsetS = plan.scenario.clock_offset_s;
  }

  async setUp(): Promise<void> {
    const { scenario, kind } = this.#plan;
    const { servers, spare } = this.#environment;
    mkdirSync(this.#folder);
    await this.#network.listen(drainsNode(scenario) ? [spare, ...servers] : servers);
    // Until the drain, the client can reach only the node that will be drained.
    if (drainsNode(scenario)) this.#network.setWeather("down", 1);
    if (scenario.token_provider) {
      this.#issueToken();
      this.#issuing = setInterval(this.#issueToken.bind(this), (scenario.token_provider.lifetime_s * 1000) / 4);
    }
    await Promise.all([this.#start(), this.#addPeer()]);
    await this.#driver.call({ op: "connect" });
    const user = this.#peer.messenger.userId;
    this.#thread = (await this.#driver.call({ op: "open_direct", user, readable: kind === "readable" })).thread;
    if (kind === "encrypted") await this.journal.until("the client to publish its keys", () => this.#peer.hasKeys(this.#thread, this.#user));
    await this.#exchange(FIRST);
    this.journal.resetCounts();
    if (this.#clockOffsetS !== 0) this.journal.observe("clock_offset");
  }

  /** Executes the steps and checks the outcome. `drain` returns once the spare node is draining. */
  async execute(drain: () => Promise<void>): Promise<void> {
    for (const step of this.#plan.scenario.steps) {
      this.journal.log(`STEP ${JSON.stringify(step)}`);
      await this.#step(step, drain);
    }
    await this.#settle();
    // The closing exchange does not count.
    checkObserved(this.#plan.scenario.expect.observed, (name) => this.journal.count(name));
    await this.#exchange(LAST);
    await this.#check();
    await this.#driver.close();
    this.journal.throwIfFailed();
  }

  async dispose(): Promise<void> {
    clearInterval(this.#issuing);
    this.journal.fail("the run has ended");
    await Promise.all([...this.#drivers.map((driver) => driver.kill()), ...this.#peers.map(({ peer }) => peer.messenger.close())]);
    this.#network.close();
  }

  get #driver(): Driver {
    const driver = this.#drivers.at(-1);
    if (!driver) throw new Error("the client has not been started");
    return driver;
  }

  get #peer(): Peer {
    const [first] = this.#peers;
    if (!first) throw new Error("the peer has not been started");
    return first.peer;
  }

  get #events(): DriverEvent[] {
    return this.#drivers.flatMap(({ events }) => events);
  }

  get #received(): string[] {
    return receivedTexts(this.#drivers.map(({ events }) => events));
  }

  async #step(step: Step, drain: () => Promise<void>): Promise<unknown> {
    switch (step.do) {
      case "queue":
        return this.#queue(step.texts);
      case "peer_sends":
        return this.#peerSends(step.texts, step.as_gap);
      case "settle":
        return this.#settle(step.within_s);
      case "wait_for":
        return this.journal.until(`${step.observation} (${String(step.count)})`, () => this.journal.count(step.observation) >= step.count);
      case "wait_for_failure":
        return this.#waitForFailure(step.text, step.code);
      case "retry":
        this.#failed.delete(step.text);
        return this.#driver.call({ op: "retry", client_seq: this.#numberOf(step.text) });
      case "check_waiting":
        return this.#checkWaiting(step.texts);
      case "pause":
        return sleep(step.seconds * 1000);
      case "outlive_token":
        return this.#outliveToken();
      case "add_peer_device":
        return this.#addPeer();
      case "drain_node":
        await drain();
        this.#network.setWeather("calm");
        return;
      case "kill":
        if (await this.#driver.kill()) this.journal.observe("killed");
        return;
      case "start":
        this.#clockOffsetS = step.clock_offset_s ?? this.#clockOffsetS;
        return this.#start();
      case "connect":
        return this.#driver.call({ op: "connect" });
      case "fault":
        this.#network.sends.arm(step.send, step.times);
        return;
      case "drop_acks":
        this.#network.dropsAcks = true;
        return;
      case "drop_frames":
        this.#network.dropsFrames = true;
        return;
      case "hold_gap_reads":
        this.#network.holdGapReads();
        return;
      case "clear_faults":
        this.#network.clearFaults();
        return;
      case "network":
        this.#network.setWeather(WEATHER[step.state]);
        return;
      case "expire_token":
        if (this.#plan.scenario.token_provider) this.#issueToken();
        this.#network.expireTokens();
        return;
    }
  }

  async #start(): Promise<void> {
    const { faketime: library = "" } = this.#environment;
    const offsetS = this.#clockOffsetS;
    const isFirst = this.#drivers.length === 0;
    const driver = new Driver(this.#plan.script, this.journal, offsetS === 0 ? undefined : { library, offsetS });
    this.#drivers.push(driver);
    const location = { servers: this.#network.servers, store: join(this.#folder, "store") };
    const { user_id, now_ms } = await driver.call(
      this.#plan.scenario.token_provider
        ? { op: "with_token_provider", ...location, token_file: join(this.#folder, "token") }
        : isFirst
          ? { op: "register", ...location, username: this.#name, password: "correct horse battery" }
          : { op: "resume", ...location },
    );
    if (!isFirst) checkEqual("the user after the restart", [user_id], [this.#user]);
    this.#user = user_id;
    const actualS = (now_ms - Date.now()) / 1000;
    if (!(Math.abs(actualS - offsetS) < CLOCK_TOLERANCE_S)) throw new Error(`the driver's clock is off by ${actualS.toFixed(0)} s, expected ${String(offsetS)} s`);
    if (offsetS !== 0) this.journal.observe("clock_offset");
  }

  async #addPeer(): Promise<void> {
    const { servers, signer } = this.#environment;
    const joinedAt = this.#peers[0]?.peer.received.length ?? 0;
    const peer = await Peer.open(servers, signer, `peer-of-${this.#name}`, `device-${String(this.#peers.length)}`, this.journal);
    this.#peers.push({ peer, joinedAt });
    peer.messenger.connect();
    // If the run failed meanwhile, it has already closed the other devices.
    await this.journal.until("the peer", () => true).catch(() => peer.messenger.close());
  }

  /** Replaces the file atomically, because the client may read it at any time. */
  #issueToken(): void {
    const file = join(this.#folder, "token");
    writeFileSync(`${file}.new`, this.#environment.signer.token(this.#name, "device", this.#plan.scenario.token_provider?.lifetime_s));
    renameSync(`${file}.new`, file);
  }

  /** Waits until the cluster rejects the newest token that the client has used. */
  async #outliveToken(): Promise<void> {
    const request = { headers: { Authorization: `Bearer ${this.#network.tokens.latest ?? ""}` } };
    await this.journal.until("the token to expire", async () => {
      await sleep(500);
      const response = await fetch(`${this.#environment.servers[0] ?? ""}/v1/threads`, { ...request, signal: AbortSignal.timeout(30_000) });
      return (await response.text()).includes('"token_expired"');
    });
    this.journal.observe("token_lapsed");
  }

  async #queue(texts: readonly string[]): Promise<void> {
    for (const text of texts) {
      if (this.#queued.has(text)) throw new Error(`the scenario queues "${text}" twice`);
      const { client_seq } = await this.#driver.call({ op: "queue", thread: this.#thread, text });
      if ([...this.#queued.values()].includes(client_seq)) throw new Error(`the client used client_seq ${String(client_seq)} twice`);
      this.#queued.set(text, client_seq);
    }
  }

  #numberOf(text: string): number {
    const number = this.#queued.get(text);
    if (number === undefined) throw new Error(`the scenario has not queued "${text}"`);
    return number;
  }

  async #peerSends(texts: readonly string[], asGap: boolean): Promise<void> {
    const before = asGap ? (await this.#peer.committed(this.#thread)).at(-1) : undefined;
    const sent: KeptMessage[] = [];
    for (const text of texts) sent.push(await this.journal.within("the peer to send", this.#peer.send(this.#thread, text)));
    this.#peerSent.push(...sent);
    const last = sent.at(-1);
    if (!before || !last) return;
    const frame = { thread_id: this.#thread, after_id: before.id, after_seq: before.seq, before_id: successorOf(last.id) };
    this.#network.gap = { ids: new Set(sent.map(({ id }) => id)), frame, isAcknowledged: false };
  }

  async #waitForFailure(text: string, code: string): Promise<void> {
    const number = this.#numberOf(text);
    const find = (): DriverEvent | undefined => this.#events.find((event) => event.event === "failed" && event.client_seq === number);
    await this.journal.until(`"${text}" to fail`, find);
    const failure = find();
    if (failure?.event !== "failed" || failure.code !== code) throw new Error(`expected the code ${code}: ${JSON.stringify(failure)}`);
    this.#expectedFailures.add(failure);
    this.#failed.add(text);
  }

  /** Waits until the client has reported every queued message as sent, and both sides have received the other's messages. */
  async #settle(limitS?: number): Promise<void> {
    const outgoing = [...this.#queued].filter(([text]) => !this.#failed.has(text));
    const isSent = (): boolean => {
      const events = this.#events;
      const failure = events.find((event) => event.event === "failed" && !this.#expectedFailures.has(event));
      if (failure) throw new Error(`a message failed: ${JSON.stringify(failure)}`);
      return outgoing.every(([, number]) => events.some((event) => event.event === "sent" && event.client_seq === number));
    };
    await this.journal.until("the client to report its messages as sent", isSent, limitS);
    await this.journal.until("the peer to receive the client's messages", () => outgoing.every(([text]) => this.#peer.received.includes(text)));
    const isReceived = (): boolean => {
      const received = this.#received;
      return this.#peerSent.every(({ text }) => received.includes(text));
    };
    await this.journal.until("the client to receive the peer's messages", isReceived, limitS);
  }

  async #exchange({ client, peer }: typeof FIRST): Promise<void> {
    await this.#queue([client]);
    await this.#settle();
    await this.#peerSends([peer], false);
    await this.#settle();
  }

  async #checkWaiting(texts: readonly string[]): Promise<void> {
    checkEqual("the client's outbox", (await this.#driver.call({ op: "waiting" })).texts, texts);
  }

  async #check(): Promise<void> {
    const { scenario, kind } = this.#plan;
    const { sent, received, stored } = scenario.expect;
    const outgoing = [FIRST.client, ...sent, LAST.client];
    for (const { peer, joinedAt } of this.#peers) {
      await this.journal.until("each device of the peer to receive the last message", () => peer.received.includes(LAST.client));
      checkEqual(`the messages that the peer's ${peer.messenger.deviceId} received`, peer.received, outgoing.slice(joinedAt));
    }
    const committed = (await this.#peer.committed(this.#thread)).filter((message) => message.sender_id === this.#user && message.envelope_type !== "control");
    checkEqual("the client_seq of the client's committed messages", committed.map(({ client_seq }) => client_seq), outgoing.map((text) => this.#numberOf(text)));
    checkEqual("the messages that the client reported", this.#received, [FIRST.peer, ...received, LAST.peer]);

    const { texts } = await this.#driver.call({ op: "history", thread: this.#thread, limit: HISTORY_MAX });
    checkEqual("the client's history", texts, [FIRST.client, FIRST.peer, ...stored, LAST.client, LAST.peer].slice(-HISTORY_MAX));
    await this.#checkWaiting([...this.#failed]);
    checkAttempts(this.#network.sends.attempts);
    if (kind === "encrypted") checkNoPlainText(this.#network.bodies, [...this.#queued.keys()]);
  }
}
