// Connects every tab with the one engine of a device.
//
// Owns: who runs the engine, and the way there and back. The tab that holds the device's Web Lock runs it; the others speak with it
// over a BroadcastChannel. When it closes, the next one gets the lock, starts the engine, and asked-for answers are asked for again,
// but for those of calls that must not happen twice. Where no engine can be started, calls are refused until somebody tries again.
// Must not know: what is called.

import { failureOf } from "../failure.js";
import type { Change } from "../model.js";
import { CallError, type Args, type CallName, type Handlers, type Result } from "./calls.js";

/** Calls that are not repeated if the tab that accepted them has closed, because it may have executed them. */
const ONCE: readonly CallName[] = [
  "report",
  "leave",
  "restore",
  "askForMessages",
  "confirmLink",
  "resetAccountKey",
  "startOver",
  "offerMessages",
  "giveMessages",
  "runCommand",
  "click",
  "submitForm",
  "runShortcut",
  "reportAppEvent",
];

/** An engine that runs in this tab. */
export interface Running {
  handlers: Handlers;
  stop(): Promise<void>;
}

/** Why this tab has no engine, and how to start one after all. */
export interface Failure {
  error: CallError;
  retry(): void;
}
export type Start = (push: (changes: Change[]) => void) => Promise<Running>;

/** A device whose engine this tab can run. */
export interface LinkedDevice {
  /** Tabs that use the same name share one engine. Without a name, the engine is not shared. */
  sharedAs: string | undefined;
  start: Start;
  /** The application's own calls that must not be repeated. */
  once?: readonly string[];
}

export interface LinkEvents {
  onChanges(changes: Change[]): void;
  /** A new engine has started, so earlier state may be outdated. */
  onStart(): void;
  onFailure(failure: Failure | null): void;
}

type Wire =
  | { t: "call"; id: string; name: CallName; args: unknown }
  /** An engine has begun with a call. */
  | { t: "taken"; id: string }
  | { t: "result"; id: string; value: unknown }
  | { t: "error"; id: string; code: string; detail: string; field: string }
  | { t: "changes"; changes: Change[] }
  | { t: "signed_out"; reason: string }
  /** A tab has come, and wants to know whether there is an engine. */
  | { t: "hello"; from: string }
  /** There is an engine now; to one tab or, if nobody is named, to all. */
  | { t: "started"; to: string | null };

interface Waiting {
  name: CallName;
  args: unknown;
  /** An engine of another tab has begun with it. */
  taken: boolean;
  resolve(value: unknown): void;
  reject(error: Error): void;
}

export interface Link {
  call<N extends CallName>(name: N, args: Args<N>): Promise<Result<N>>;
  /** Leaves; the engine goes on in another tab, if there is one. */
  close(): Promise<void>;
}

/** Signs all tabs of a device out, and runs `erase` once no engine is running. Rejects if a tab does not respond within 15 seconds. */
export async function signOutTabs(sharedAs: string, erase: () => Promise<void>): Promise<void> {
  const channel = new BroadcastChannel(`messenger.${sharedAs}`);
  channel.postMessage({ t: "signed_out", reason: "" } satisfies Wire);
  channel.close();
  await (navigator.locks?.request(channel.name, { signal: AbortSignal.timeout(15_000) }, erase) ?? erase());
}

export function connect({ sharedAs, start, once = [] }: LinkedDevice, { onChanges, onStart, onFailure }: LinkEvents): Link {
  const channel = sharedAs === undefined ? undefined : new BroadcastChannel(`messenger.${sharedAs}`);
  const waiting = new Map<string, Waiting>();
  const me = Math.random().toString(36).slice(2);
  let count = 0;
  let running: Running | null = null;
  let isClosed = false;
  /** Unlike `running`, it stays set while the engine stops. */
  let isLeading = false;
  let broken: CallError | null = null;
  let release = (): void => undefined;

  const post = (message: Wire): void => {
    if (!isClosed) channel?.postMessage(message);
  };

  // eslint-disable-next-line @typescript-eslint/require-await -- what a handler throws is to be a rejection
  const perform = async (engine: Running, name: CallName, args: unknown): Promise<unknown> => {
    const handler = engine.handlers[name] as (args: unknown) => unknown;
    return handler(args);
  };

  const answerLocally = (id: string, call: Waiting, engine: Running): void => {
    waiting.delete(id);
    perform(engine, call.name, call.args).then(call.resolve, (error: unknown) => call.reject(failureOf(error)));
  };

  /** What a new engine is asked: all that has no answer, unless the last one may have done it and once is enough. */
  const unanswered = (): [string, Waiting][] => {
    for (const [id, call] of waiting) {
      if (!call.taken || ![...ONCE, ...once].includes(call.name)) continue;
      waiting.delete(id);
      call.reject(new CallError("interrupted", "the tab handling this request was closed"));
    }
    return [...waiting];
  };

  const receive = ({ data }: MessageEvent<Wire>): void => {
    if (data.t === "call" && running !== null) {
      post({ t: "taken", id: data.id });
      perform(running, data.name, data.args).then(
        (value) => post({ t: "result", id: data.id, value }),
        (error: unknown) => {
          const { code, message, field } = failureOf(error);
          post({ t: "error", id: data.id, code, detail: message, field });
        },
      );
    } else if (data.t === "taken") {
      const call = waiting.get(data.id);
      if (call !== undefined) call.taken = true;
    } else if (data.t === "result" || data.t === "error") {
      const call = waiting.get(data.id);
      waiting.delete(data.id);
      if (data.t === "result") call?.resolve(data.value);
      else call?.reject(new CallError(data.code, data.detail, data.field));
    } else if (data.t === "changes" && running === null) {
      heard(data.changes);
    } else if (data.t === "signed_out") {
      heard([data]);
    } else if (data.t === "hello") {
      if (running !== null) post({ t: "started", to: data.from });
    } else if (data.t === "started" && (data.to ?? me) === me) {
      // Another tab could start one: this one may do so after it.
      if (broken !== null) begin();
      for (const [id, call] of unanswered()) post({ t: "call", id, name: call.name, args: call.args });
      onStart();
    }
  };

  // An engine that ends may still say something, and the page has another account by then.
  const heard = (changes: Change[]): void => {
    if (!isClosed) onChanges(changes);
  };

  if (channel) channel.onmessage = receive;
  post({ t: "hello", from: me });

  const lead = async (): Promise<void> => {
    if (isClosed) return;
    const engine = await start((changes) => {
      // The other tabs come first, because this one closes the link as soon as it receives a sign-out.
      post({ t: "changes", changes });
      heard(changes);
      if (running === null || !changes.some(({ t }) => t === "restart")) return;
      running = null;
      release();
      void led.then(() => isClosed || begin());
    });
    // The link was closed during the start.
    if (isClosed) return engine.stop();
    running = engine;
    isLeading = true;
    // The lock is held until this promise resolves.
    const released = new Promise<void>((resolve) => (release = resolve));
    post({ t: "started", to: null });
    for (const [id, call] of unanswered()) answerLocally(id, call, engine);
    onStart();
    await released;
    running = null;
    await engine.stop().finally(() => (isLeading = false));
  };

  // Without Web Locks, which need HTTPS or localhost, every tab runs an engine, and the newest one has the device's connection.
  const locks = channel && (navigator.locks as LockManager | undefined);
  const reject = (reason: CallError): void => {
    broken = reason;
    for (const call of waiting.values()) call.reject(reason);
    waiting.clear();
  };
  const lost = (error: unknown): void => {
    if (isClosed) return;
    const reason = new CallError("not_started", failureOf(error).message);
    reject(reason);
    onFailure({ error: reason, retry: () => broken === reason && begin() });
  };
  const queue = new AbortController();
  let led: Promise<unknown> = Promise.resolve();
  const begin = (): void => {
    broken = null;
    onFailure(null);
    led = (locks === undefined ? lead() : locks.request(`messenger.${sharedAs}`, { signal: queue.signal }, lead)).catch(lost);
  };
  begin();

  return {
    call<N extends CallName>(name: N, args: Args<N>): Promise<Result<N>> {
      if (broken !== null) return Promise.reject(broken);
      return new Promise((resolve, reject) => {
        const id = `${me}.${++count}`;
        const call: Waiting = { name, args, taken: false, resolve: (value) => resolve(value as Result<N>), reject };
        waiting.set(id, call);
        if (running !== null) answerLocally(id, call, running);
        else post({ t: "call", id, name, args });
      });
    },
    async close() {
      const wasLeading = isLeading;
      isClosed = true;
      reject(new CallError("closed", "the chat is closed"));
      queue.abort();
      release();
      channel?.close();
      // Without a lock, only this wait prevents a second engine from using the same storage.
      if (wasLeading || locks === undefined) await led;
    },
  };
}
