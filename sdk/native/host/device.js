/** Runs the app's bundle in a Hermes process, and performs its network and database operations. */
import { spawn } from "node:child_process";
import { EventEmitter, once } from "node:events";
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import WebSocket from "ws";
import { openDatabase } from "./sqlite.js";

/** The regular expressions that any device has built from strings, as literals. */
export const patterns = new Set();

const ascii = (value) =>
  JSON.stringify(value).replace(/[\u007f-\uffff]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`);

export class Device {
  isOnline = true;
  sockets = new Map();
  /** Uncaught errors, unhandled rejections and alerts. */
  crashes = [];
  #results = new EventEmitter();
  #lastId = 0;
  #database;
  #process;
  #exited;

  constructor(databasePath) {
    this.#database = openDatabase(databasePath);
    // The REPL is the only mode in which the Hermes command reads input while it runs.
    this.#process = spawn("node_modules/hermes-engine-cli/linux64-bin/hermes", ["-w"], { stdio: ["pipe", "pipe", "inherit"] });
    this.#exited = once(this.#process, "close");
    this.#process.stdin.on("error", (error) => this.#process.killed || this.#services.crash(error.message));
    createInterface({ input: this.#process.stdout }).on("line", (line) => {
      if (line.startsWith("@")) void this.#serve(JSON.parse(line.slice(1)));
      else if (!/^(>> )*(undefined)?$/.test(line)) console.log(`hermes: ${line.slice(0, 500)}`);
    });
    this.#evaluate("(0, eval)", readFileSync(".build/device.js", "utf8"));
    this.#evaluate("bridge.load", readFileSync(".build/app.js", "utf8"));
  }

  /** Calls a function that app/index.js registers. */
  async run(name, ...args) {
    const id = String(++this.#lastId);
    this.emit("command", { id, name, args });
    const [error, result] = await once(this.#results, id, { signal: AbortSignal.timeout(60_000) });
    if (error) throw Object.assign(new Error(), error);
    return result;
  }

  /** Sends an event from a native module. */
  emit(name, event) {
    this.#evaluate("bridge.emit", name, event);
  }

  disconnect() {
    this.isOnline = false;
    for (const socket of this.sockets.values()) socket.terminate();
  }

  /** Ends the app without warning, as a mobile operating system does. */
  async kill() {
    if (this.#process.killed) return;
    this.#process.kill("SIGKILL");
    await this.#exited;
    this.disconnect();
    this.#database.closeSync();
  }

  #evaluate(callee, ...args) {
    if (!this.#process.killed) this.#process.stdin.write(`void ${callee}.apply(null, ${ascii(args)})\n`);
  }

  async #serve({ id, name, args }) {
    try {
      this.#evaluate("bridge.settle", id, null, await this.#services[name](...args));
    } catch (error) {
      this.#evaluate("bridge.settle", id, error.message);
    }
  }

  #services = {
    result: (id, error, result) => this.#results.emit(id, error, result),
    crash: (message) => {
      this.crashes.push(message);
      if (this.#results.listenerCount("error") > 0) this.#results.emit("error", new Error(message));
    },
    pattern: (source, flags) => void patterns.add(String(new RegExp(source, flags))),
    sleep: (milliseconds) => sleep(milliseconds, null, { ref: false }),
    sql: (method, ...args) => this.#database[method](...args),
    fetch: async (url, method, headers, body) => {
      if (url.startsWith("file:")) return { status: 200, headers: {}, body: readFileSync(new URL(url), "base64") };
      if (!this.isOnline) throw new Error("no network");
      const response = await fetch(url, { method, headers, body: body ? Buffer.from(body, "base64") : undefined });
      const bytes = Buffer.from(await response.arrayBuffer());
      return { status: response.status, headers: Object.fromEntries(response.headers), body: bytes.toString("base64") };
    },
    connect: (id, url) => {
      if (!this.isOnline) return this.emit("websocketFailed", { id, message: "no network" });
      // React Native sends the server's own origin.
      const socket = new WebSocket(url, { origin: new URL(url.replace(/^ws/, "http")).origin });
      this.sockets.set(id, socket);
      socket.on("open", () => this.emit("websocketOpen", { id }));
      socket.on("message", (data) => this.emit("websocketMessage", { id, type: "text", data: String(data) }));
      socket.on("error", ({ message }) => this.emit("websocketFailed", { id, message }));
      socket.on("close", (code, reason) => {
        this.sockets.delete(id);
        this.emit("websocketClosed", { id, code, reason: String(reason) });
      });
    },
    send: (id, text) => this.sockets.get(id)?.send(text),
    close: (id, code) => this.sockets.get(id)?.close(code),
  };
}
