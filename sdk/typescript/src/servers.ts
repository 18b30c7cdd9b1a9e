/** Server addresses, and which of several to try next. */

/** The nodes of one cluster, starting with the preferred one. All clients that share an instance fail over together. */
export class Servers {
  readonly all: readonly string[];
  #favourite = 0;

  /** Accepts `https://host[:port]` and `http://host[:port]` URLs of nodes or load balancers. */
  constructor(addresses: string | readonly string[]) {
    const all = typeof addresses === "string" ? [addresses] : addresses;
    if (all.length === 0) throw new TypeError("at least one server is required");
    this.all = all.map(origin);
  }

  get count(): number {
    return this.all.length;
  }

  get favourite(): number {
    return this.#favourite;
  }

  /** Returns the server at an index, wrapping around. */
  at(position: number): string {
    const server = this.all[position % this.all.length];
    if (server === undefined) throw new TypeError(`${String(position)} is not a valid server index`);
    return server;
  }

  /** Fails over from the server at index `from`. Does nothing if another caller has already done so. */
  moveOn(from: number): void {
    if (from === this.#favourite) this.#favourite = (from + 1) % this.all.length;
  }
}

function origin(address: string): string {
  const url = URL.canParse(address) ? new URL(address) : undefined;
  const isServer = url && ["http:", "https:"].includes(url.protocol) && url.pathname === "/" && !url.search && !url.username;
  if (!isServer) throw new TypeError(`${address} is not a valid server URL: expected https://host[:port]`);
  return url.origin;
}
