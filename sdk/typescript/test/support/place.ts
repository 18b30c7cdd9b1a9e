/** Where the tests run: what {@link file://./with-cluster.ts} started. */
import type { OpenEncryption, Storage } from "messenger-sdk";
import type { Weather } from "./proxy.js";

/** Plain data, so that it can be handed to a page. */
export interface Addresses {
  /** Serves the page, and sets the weather. */
  readonly page: string;
  readonly folder: string;
  /** The nodes. */
  readonly servers: readonly string[];
  /** The same, behind proxies; for each kind of test others. */
  readonly proxied: Readonly<Record<string, readonly string[]>>;
}

/** What a scenario has, in Node and in a browser. */
export interface Place extends Omit<Addresses, "proxied"> {
  readonly kind: string;
  readonly proxied: readonly string[];
  /** A device's storage by name; the same name gives what was there before. */
  readonly storage: (name: string) => Storage;
  readonly encryption: OpenEncryption;
}

export function placeOf(addresses: Addresses, kind: string, own: Pick<Place, "storage" | "encryption">): Place {
  return { ...addresses, kind, proxied: addresses.proxied[kind] ?? [], ...own };
}

/** Sets what the proxies do; how many connections they have spoilt. */
export async function setWeather({ page, kind }: Place, weather: Weather): Promise<number> {
  const { spoilt } = (await (await fetch(`${page}/weather?for=${kind}&is=${weather}`)).json()) as { spoilt: number };
  return spoilt;
}

/** Waits until something holds, and fails with what it is if that takes too long. */
export async function until(what: string, holds: () => unknown, limit = 60_000): Promise<void> {
  const end = Date.now() + limit;
  while (!(await holds())) {
    if (Date.now() > end) throw new Error(`after ${String(limit / 1000)} s, still not: ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
}

export function equal(actual: unknown, expected: unknown, what: string): void {
  const [shown, wanted] = [JSON.stringify(actual), JSON.stringify(expected)];
  if (shown !== wanted) throw new Error(`${what}: ${shown} is not ${wanted}`);
}
