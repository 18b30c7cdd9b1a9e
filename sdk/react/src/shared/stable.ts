// Keeps inline props from invalidating memoized rows.

import { useMemo, useRef } from "react";

/** Returns the previous object for as long as its entries are unchanged. */
export function useShallow<T extends object>(value: T): T {
  const kept = useRef(value);
  const entries = Object.entries(value);
  const isSame =
    entries.length === Object.keys(kept.current).length && entries.every(([name, entry]) => kept.current[name as keyof T] === entry);
  return isSame ? kept.current : (kept.current = value);
}

type Handler = ((...args: unknown[]) => unknown) | undefined;

/** Returns functions that call the latest handlers. The result changes only when a handler is added or removed. */
export function useHandlers<T extends object>(handlers: T): T {
  const latest = useRef<Record<string, Handler>>({});
  latest.current = handlers as Record<string, Handler>;
  const names = Object.keys(handlers).filter((name) => latest.current[name]);
  return useMemo(
    () => Object.fromEntries(names.map((name) => [name, (...args: unknown[]) => latest.current[name]?.(...args)])) as T,
    [names.join()],
  );
}
