// Connects every tab with the one engine of a device.
//
// Owns: who runs the engine, and the way there and back. The tab that holds the device's Web Lock runs it; the others speak with it
// over a BroadcastChannel. When it closes, the next one gets the lock, starts the engine, and asked-for answers are asked for again,
// but for those of calls that must not happen twice. Where no engine can be started, calls are refused until somebody tries again.
// Must not know: what is called.

import { signal } from "@preact/signals";
import { CallError, type Args, type CallName, type Handlers, type Result } from "./calls";
import type { Change } from "../../model";
import { ONCE } from "./once";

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
export const startFailure = signal<Failure | null>(null);

export type Start = (push: (changes: Change[]) => void) => Promise<Running>;

type Wire =
  | { t: "call"; id: string; name: CallName; args: unknown }
  /** An engine has begun with a call. */
  | { t: "taken"; id: string }
  | { t: "result"; id: string; value: unknown }
  | { t: "error"; id: string; code: string; detail: string; field: string }
  | { t: "changes"; changes: Change[] }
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

/** `onStart` is told of each new engine: what was known before it may be old. */
export function connect(device: string, start: Start, onChanges: (changes: Change[]) => void, onStart: () => void): Link {
  const channel = new BroadcastChannel(`messenger.${device}`);
  const waiting = new Map<string, Waiting>();
  const me = Math.random().toString(36).slice(2);
  let count = 0;
  let running: Running | null = null;
  let isClosed = false;
  let broken: CallError | null = null;
  let release = (): void => undefined;

  const post = (message: Wire): void => {
    if (!isClosed) channel.postMessage(message);
  };

  // eslint-disable-next-line @typescript-eslint/require-await -- what a handler throws is to be a rejection
  const perform = async (engine: Running, name: CallName, args: unknown): Promise<unknown> => {
    const handler = engine.handlers[name] as (args: unknown) => unknown;
    return handler(args);
  };

  const failure = (error: unknown): { code: string; detail: string; field: string } => ({
    code: error instanceof CallError ? error.code : "internal",
    detail: error instanceof Error ? error.message : String(error),
    field: error instanceof CallError ? error.field : "",
  });

  const answerLocally = (id: string, call: Waiting, engine: Running): void => {
    waiting.delete(id);
    perform(engine, call.name, call.args).then(call.resolve, (error: unknown) => {
      const { code, detail, field } = failure(error);
      call.reject(new CallError(code, detail, field));
    });
  };

  /** What a new engine is asked: all that has no answer, unless the last one may have done it and once is enough. */
  const unanswered = (): [string, Waiting][] => {
    for (const [id, call] of waiting) {
      if (!call.taken || !ONCE.has(call.name)) continue;
      waiting.delete(id);
      call.reject(new CallError("interrupted", "the tab handling this request was closed"));
    }
    return [...waiting];
  };

  channel.onmessage = ({ data }: MessageEvent<Wire>) => {
    if (data.t === "call" && running !== null) {
      post({ t: "taken", id: data.id });
      perform(running, data.name, data.args).then(
        (value) => post({ t: "result", id: data.id, value }),
        (error: unknown) => post({ t: "error", id: data.id, ...failure(error) }),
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

  post({ t: "hello", from: me });

  const lead = async (): Promise<void> => {
    if (isClosed) return;
    const engine = await start((changes) => {
      // The other tabs come first, because this one closes the link as soon as it receives a sign-out.
      post({ t: "changes", changes });
      heard(changes);
    });
    running = engine;
    post({ t: "started", to: null });
    for (const [id, call] of unanswered()) answerLocally(id, call, engine);
    onStart();
    // The lock is held for as long as this promise waits.
    await new Promise<void>((resolve) => (release = resolve));
    running = null;
    await engine.stop();
  };

  // Without Web Locks, which need HTTPS or localhost, every tab runs an engine, and the newest one has the device's connection.
  const locks = navigator.locks as LockManager | undefined;
  const lost = (error: unknown): void => {
    const reason = new CallError("not_started", failure(error).detail);
    for (const call of waiting.values()) call.reject(reason);
    waiting.clear();
    if (isClosed) return;
    broken = reason;
    startFailure.value = { error: reason, retry: begin };
  };
  const queue = new AbortController();
  let led: Promise<unknown> = Promise.resolve();
  const begin = (): void => {
    broken = null;
    startFailure.value = null;
    led = (locks === undefined ? lead() : locks.request(`messenger.${device}`, { signal: queue.signal }, lead)).catch(lost);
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
      const wasLeading = running !== null;
      isClosed = true;
      if (broken !== null) startFailure.value = null;
      queue.abort();
      release();
      if (wasLeading) await led;
      channel.close();
    },
  };
}
