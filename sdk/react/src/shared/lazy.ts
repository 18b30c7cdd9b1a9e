// Code that is loaded on first use. A load that failed is repeated at the next use.

import { useEffect, useState } from "react";
import { useUi } from "./context.js";

export interface Lazy<M> {
  loaded?: M;
  load(): Promise<M>;
}

export function withLazy<M>(module: Lazy<M>, use: (loaded: M) => void, onError: (error: unknown) => void): void {
  if (module.loaded) use(module.loaded);
  else module.load().then((loaded) => use((module.loaded = loaded)), onError);
}

/** Returns `undefined` until the module is loaded. By default, a failure is displayed as a notice. */
export function useLazy<M>(module: Lazy<M>, isWanted = true, onError?: () => void): M | undefined {
  const { isOnline, fail } = useUi();
  const [, redraw] = useState({});
  const { loaded } = module;
  useEffect(() => void (isWanted && !loaded && withLazy(module, () => redraw({}), onError ?? fail)), [isWanted, isOnline]);
  return loaded;
}
