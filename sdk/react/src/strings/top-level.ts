// Reads the catalogues that on-demand modules add to the top level of the strings.

import type { Strings } from "./index.js";
import { withOverrides } from "./merge.js";

/** Returns a function that reads a catalogue whose translations and overrides are at the top level of `t`. */
export function topLevel<T extends object>(english: T): (t: Strings) => T {
  const cache = new WeakMap<Strings, T>();
  return (t) => cache.get(t) ?? (cache.set(t, withOverrides(english, t)).get(t) as T);
}
