/** Adds the standard globals that the SDK uses and React Native lacks. */

export interface GlobalsOptions {
  /** A secure random source, such as `getRandomValues` from `expo-crypto`. Required unless `crypto.getRandomValues` exists. */
  readonly getRandomValues?: (array: Uint8Array<ArrayBuffer>) => unknown;
}

/** Call this before any other function of the SDK. Throws a `TypeError` if the app must supply a missing global. */
export function installGlobals({ getRandomValues }: GlobalsOptions = {}): void {
  if (typeof TextDecoder === "undefined") {
    throw new TypeError("TextDecoder is missing: import expo or a TextDecoder polyfill before calling installGlobals");
  }
  if (typeof crypto === "undefined" || typeof crypto.getRandomValues !== "function") {
    if (!getRandomValues) throw new TypeError("crypto.getRandomValues is missing: pass getRandomValues from expo-crypto to installGlobals");
    addMissing(globalThis, "crypto", {});
    addMissing(crypto, "getRandomValues", (array: Uint8Array<ArrayBuffer>) => {
      getRandomValues(array);
      return array;
    });
  }
  addMissing(URL, "canParse", canParse);
  addMissing(AbortSignal, "timeout", timeout);
  addMissing(AbortSignal, "any", any);
  addAbortReasons();
}

function addMissing(target: object, name: string, value: unknown): void {
  if (Reflect.get(target, name) === undefined) Object.defineProperty(target, name, { value, configurable: true, writable: true });
}

function canParse(url: string, base?: string): boolean {
  try {
    // React Native's constructor accepts almost any text.
    const { protocol, hostname } = new URL(url, base);
    return /^https?:$/i.test(protocol) ? /^\S+$/.test(hostname) : protocol !== "";
  } catch {
    return false;
  }
}

function timeout(milliseconds: number): AbortSignal {
  const controller = new AbortController();
  setTimeout(() => {
    controller.abort(Object.assign(new Error("The operation timed out"), { name: "TimeoutError" }));
  }, milliseconds);
  return controller.signal;
}

function any(sources: Iterable<AbortSignal>): AbortSignal {
  const signals = [...sources];
  const controller = new AbortController();
  const check = (): void => {
    const aborted = signals.find((signal) => signal.aborted);
    if (!aborted) return;
    for (const signal of signals) signal.removeEventListener("abort", check);
    controller.abort(aborted.reason);
  };
  for (const signal of signals) signal.addEventListener("abort", check);
  check();
  return controller.signal;
}

/** React Native's controller discards the reason, which distinguishes a closed client from a cancelled call. */
function addAbortReasons(): void {
  const probe = new AbortController();
  probe.abort(true);
  if (probe.signal.reason === true) return;
  const abort = Reflect.get(AbortController.prototype, "abort");
  AbortController.prototype.abort = function (this: AbortController, reason?: unknown) {
    addMissing(this.signal, "reason", reason ?? Object.assign(new Error("The operation was aborted"), { name: "AbortError" }));
    abort.call(this);
  };
}
