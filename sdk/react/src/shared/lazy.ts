// Code that is loaded on first use. A load that failed is repeated at the next use.

import { useEffect, useState } from "react";
import { useUi } from "./context.js";

export interface Lazy<M> {
  loaded?: M;
  load(): Promise<M>;
}

export function withLazy<M>(module: Lazy<M>, run: (loaded: M) => void, onError: (error: unknown) => void): void {
  if (module.loaded) run(module.loaded);
  else module.load().then((loaded) => run((module.loaded = loaded)), onError);
}

/** Returns `undefined` while the module loads. After a failure, it displays a notice and returns `null`. */
export function useLazy<M>(module: Lazy<M>, isWanted = true): M | null | undefined {
  const { isOnline, fail } = useUi();
  const [{ hasFailed }, setResult] = useState({ hasFailed: false });
  const onError = (error: unknown): void => {
    fail(error);
    setResult({ hasFailed: true });
  };
  const { loaded } = module;
  useEffect(() => void (isWanted && !loaded && withLazy(module, () => setResult({ hasFailed: false }), onError)), [isWanted, isOnline]);
  return loaded ?? (hasFailed ? null : undefined);
}
