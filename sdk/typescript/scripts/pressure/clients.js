/** Devices of a local cluster. Unlike the SDK, their senders make exactly one attempt per message. */
import { Buffer } from "node:buffer";
import { execFileSync } from "node:child_process";
import { createHmac, randomBytes, randomUUID } from "node:crypto";
import { mkdtempSync, readFileSync, symlinkSync } from "node:fs";
import { Agent, request } from "node:http";
import { join } from "node:path";
import { clearTimeout, setTimeout } from "node:timers";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath, pathToFileURL } from "node:url";
import { WebSocket } from "ws";
import { inParallel, TIMEOUT_MS } from "./load.js";

/** @typedef {{ servers: string[], admin: string, data: string, days_ago?: number, tenant?: string, agent?: Agent }} Cluster */

const SETUP_ATTEMPTS = 10;
const ACK_DELAY_MS = 20;

/** Imports the SDK of the last release, which must recover without changes. */
export function releasedSdk({ data }) {
  const path = (relative) => fileURLToPath(new URL(relative, import.meta.url));
  const directory = mkdtempSync(join(data, "sdk-"));
  execFileSync("tar", ["-xzf", path("../../../../tests/released/a5212f19/sdk-code.tar.gz"), "-C", directory]);
  symlinkSync(path("../../node_modules"), join(directory, "node_modules"));
  return import(pathToFileURL(join(directory, "sdk.mjs")).href);
}

/** Returns a pool of HTTP connections. Its timeout closes an idle connection before the node does, which could lose a request. */
export const connectionPool = () => new Agent({ keepAlive: true, maxFreeSockets: Infinity, timeout: TIMEOUT_MS });

/** An HTTP client that opens another connection whenever all of its connections are busy. */
class Http {
  #agent;

  constructor(server, token, agent = connectionPool()) {
    this.#agent = agent;
    this.server = server;
    this.token = token;
  }

  /** @returns {Promise<import("./load.js").Outcome & { text?: string }>} */
  attempt(method, path, body, key = randomUUID()) {
    const headers = { authorization: `Bearer ${this.token}`, "content-type": "application/json", "idempotency-key": key };
    return new Promise((resolve) => {
      const fail = (error) => resolve({ error: error.code });
      const outgoing = request(this.server + path, { method, headers, agent: this.#agent }, (response) => {
        let text = "";
        response.on("data", (chunk) => (text += chunk)).on("error", fail);
        response.on("end", () => {
          const status = response.statusCode;
          if (status < 300) return resolve({ text });
          const error = /"code":"(\w+)"/.exec(text)?.[1] ?? `http_${status}`;
          resolve({ text, error, lacksRetryAfter: [429, 503].includes(status) && !response.headers["retry-after"] });
        });
      });
      const timer = setTimeout(() => {
        resolve({ error: "timeout" });
        outgoing.destroy();
      }, TIMEOUT_MS);
      outgoing.on("error", fail).on("close", () => clearTimeout(timer));
      outgoing.end(body && JSON.stringify(body));
    });
  }

  /** Retries a request that is not measured, and returns the response's body. */
  async call(method, path, body) {
    const key = randomUUID();
    for (let attempt = 1; ; attempt++) {
      const { error, text } = await this.attempt(method, path, body, key);
      if (!error) return JSON.parse(text || "null");
      if (attempt === SETUP_ATTEMPTS) throw new Error(`${method} ${path} failed: ${text ?? error}`);
      await sleep(1000);
    }
  }
}

/** Returns a client of the operator API. */
export const operator = ({ admin, data }) => new Http(admin, readFileSync(join(data, "keys/operator"), "utf8").trim());

/** Signs a token with the cluster's development key. */
export function tokenFor({ data, days_ago = 0, tenant }, user, device) {
  const secret = Buffer.from(JSON.parse(readFileSync(join(data, "keys/dev.json"), "utf8")).keys[0].secret, "base64");
  const part = (value) => Buffer.from(JSON.stringify(value)).toString("base64url");
  const iat = Math.floor(Date.now() / 1000) - days_ago * 86_400;
  const claims = { iss: "messenger-dev", aud: "messenger", sub: user, did: device, scope: "chat.read chat.write", iat, exp: iat + 3600 };
  const signed = `${part({ alg: "HS256", kid: "dev" })}.${part({ ...claims, messenger_tenant: tenant })}`;
  return `${signed}.${createHmac("sha256", secret).update(signed).digest("base64url")}`;
}

/** A device that stays on one node. It sends over REST until `connect` is called, and then over that socket. */
export class Device extends Http {
  /** The destination of `send`. */
  thread;
  /** The close code, once the socket has closed. */
  closeCode;
  #socket;
  #sent = 0;
  #waiting = new Map();

  /** @param {Cluster} cluster */
  constructor(cluster, user, node) {
    super(cluster.servers[node % cluster.servers.length], tokenFor(cluster, user, "main"), cluster.agent);
  }

  /** Creates a thread with one message, and makes it the destination of `send`. */
  async createThread(participants) {
    const kind = participants.length === 1 ? { type: "1_TO_1" } : { type: "GROUP", title: "benchmark" };
    const { id } = await this.call("POST", "/v1/threads", { ...kind, participants });
    await this.call("POST", `/v1/threads/${id}/messages`, this.#nextMessage());
    this.thread = id;
  }

  /** Opens the socket, and resolves when it has caught up. A socket that closes later is not opened again. */
  async connect() {
    for (let attempt = 1; !(await this.#open()); attempt++) {
      if (attempt === SETUP_ATTEMPTS) throw new Error(`cannot connect to ${this.server}: close code ${this.closeCode}`);
      await sleep(1000);
    }
  }

  #open() {
    const socket = new WebSocket(`${this.server.replace("http", "ws")}/v1/realtime`, { perMessageDeflate: false });
    const write = (frame) => socket.send(JSON.stringify(frame));
    let received, ackTimer;
    this.#socket = socket;
    this.closeCode = undefined;
    return new Promise((resolve) => {
      socket.on("open", () => write({ t: "auth", token: this.token })).on("error", () => resolve(false));
      socket.on("close", (code) => {
        this.closeCode = code;
        for (const finish of this.#waiting.values()) finish({ error: `closed_${code}` });
        resolve(false);
      });
      socket.on("message", (data) => {
        const frame = JSON.parse(data);
        if (frame.t === "ping") write({ t: "pong" });
        if (frame.t === "caught_up") resolve(true);
        this.#waiting.get(frame.request_id)?.(frame.t === "error" ? { error: frame.code } : {});
        received = frame.frame_seq;
        ackTimer ??= setTimeout(() => {
          ackTimer = undefined;
          write({ t: "client_ack", frame_seq: received });
        }, ACK_DELAY_MS);
      });
    });
  }

  #nextMessage() {
    return { client_seq: ++this.#sent, ciphertext: randomBytes(256).toString("base64") };
  }

  /** @returns {Promise<import("./load.js").Outcome>} */
  async send() {
    const message = this.#nextMessage();
    if (!this.#socket) return this.attempt("POST", `/v1/threads/${this.thread}/messages`, message);
    if (this.closeCode) return { error: `closed_${this.closeCode}` };
    return new Promise((resolve) => {
      const finish = (outcome) => {
        clearTimeout(timer);
        this.#waiting.delete(message.client_seq);
        resolve(outcome);
      };
      const timer = setTimeout(finish, TIMEOUT_MS, { error: "timeout" });
      this.#waiting.set(message.client_seq, finish);
      this.#socket.send(JSON.stringify({ t: "send", request_id: message.client_seq, thread_id: this.thread, ...message }));
    });
  }
}

/** Creates users who are spread over the nodes, each with a 1:1 thread whose other member is offline. */
export function senders(cluster, role, count, transport = "rest") {
  return inParallel(count, async (number) => {
    const device = new Device(cluster, `${role}-${number}`, number);
    await device.createThread([`${role}-peer-${number}`]);
    if (transport === "socket") await device.connect();
    return device;
  });
}
