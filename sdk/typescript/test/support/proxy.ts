/** TCP proxy that cuts, delays, freezes and half-closes connections. */
import { createServer, connect, type AddressInfo, type Server, type Socket } from "node:net";

/** What is done to connections. */
export type Weather =
  /** Nothing. */
  | "calm"
  /** Each is delayed, and soon cut, half-closed or frozen, in the middle of what is being said. */
  | "storm"
  /** Those that are open stay so, and nothing comes through any more; new ones work. */
  | "frozen"
  /** None can be made. */
  | "down";

/** Milliseconds that a connection lives in a storm. */
const LIFE = { least: 50, most: 1_200 };
/** A piece of data is held back for so many milliseconds at most. */
const DELAY = 15;

/** A repeatable source of randomness (mulberry32). */
export function randomOf(seed: number): () => number {
  let state = seed;
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  };
}

class Pair {
  readonly #client: Socket;
  readonly #server: Socket;
  readonly #random: () => number;
  #isFrozen = false;
  #isCut = false;

  constructor(client: Socket, server: Socket, random: () => number) {
    this.#client = client;
    this.#server = server;
    this.#random = random;
  }

  /** Forwards data in both directions. `isStormy` decides whether a chunk is delayed, and `onDropped` reports one that a freeze discards. */
  carry(isStormy: () => boolean, onDropped: () => void): void {
    for (const [from, to] of [
      [this.#client, this.#server],
      [this.#server, this.#client],
    ] as const) {
      let order = Promise.resolve();
      const next = (act: () => void): void => {
        order = order.then(async () => {
          if (isStormy()) await new Promise((resolve) => setTimeout(resolve, this.#random() * DELAY));
          if (!this.#isFrozen && !this.#isCut) act();
        });
      };
      from.on("data", (data) => {
        if (this.#isFrozen) onDropped();
        next(() => to.write(data));
      });
      from.on("end", () => {
        next(() => to.end());
      });
      from.on("error", () => {
        this.cut();
      });
      from.on("close", () => {
        next(() => to.end());
      });
    }
  }

  freeze(): void {
    this.#isFrozen = true;
  }

  cut(): void {
    this.#isCut = true;
    this.#client.destroy();
    this.#server.destroy();
  }

  /** One side is told that the other is done; the other is told nothing, and heard no more. */
  halfClose(): void {
    this.freeze();
    (this.#random() < 0.5 ? this.#client : this.#server).end();
  }
}

/** A proxy before one server. */
export class Proxy {
  readonly #server: Server;
  readonly #pairs = new Set<Pair>();
  readonly #random: () => number;
  #weather: Weather = "calm";
  /** How many connections were spoilt. */
  spoilt = 0;
  /** Called for each chunk that a frozen connection discards. */
  onDropped: (() => void) | undefined;

  private constructor(target: URL, random: () => number) {
    this.#random = random;
    this.#server = createServer({ allowHalfOpen: true }, (client) => {
      this.#take(client, target);
    });
  }

  static async before(target: string, random: () => number): Promise<{ proxy: Proxy; url: string }> {
    const proxy = new Proxy(new URL(target), random);
    await new Promise<void>((resolve) => proxy.#server.listen(0, "127.0.0.1", resolve));
    return { proxy, url: `http://127.0.0.1:${String((proxy.#server.address() as AddressInfo).port)}` };
  }

  set weather(weather: Weather) {
    this.#weather = weather;
    for (const pair of this.#pairs) {
      if (weather === "down") pair.cut();
      if (weather === "frozen") pair.freeze();
      if (weather === "storm") this.#spoilSoon(pair);
    }
  }

  close(): void {
    for (const pair of this.#pairs) pair.cut();
    this.#server.close();
  }

  #take(client: Socket, target: URL): void {
    if (this.#weather === "down") {
      client.destroy();
      return;
    }
    const server = connect({ host: target.hostname, port: Number(target.port), allowHalfOpen: true });
    const pair = new Pair(client, server, this.#random);
    this.#pairs.add(pair);
    client.on("close", () => this.#pairs.delete(pair));
    pair.carry(
      () => this.#weather === "storm",
      () => this.onDropped?.(),
    );
    if (this.#weather === "storm") this.#spoilSoon(pair);
  }

  #spoilSoon(pair: Pair): void {
    const life = LIFE.least + this.#random() * (LIFE.most - LIFE.least);
    setTimeout(() => {
      if (this.#weather !== "storm" || !this.#pairs.has(pair)) return;
      this.spoilt += 1;
      const fate = this.#random();
      if (fate < 0.7) pair.cut();
      else pair.halfClose();
    }, life);
  }
}
