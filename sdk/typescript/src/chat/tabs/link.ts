// Connects every tab with the one engine of a device.
//
// The tab that holds the device's Web Lock runs the engine, and the others call it over a BroadcastChannel. When that tab closes, the next
// one gets the lock, starts an engine and repeats the unanswered calls. A suspended tab keeps its lock, so a visible tab steals the lock
// if its holder stops responding. If no engine can be started, calls are rejected until the user tries again.
//
// Owns: which tab runs the engine, and the transport of calls and changes.
// Must not know: what is called.
// Invariant: a tab that has lost the lock executes no further call of another tab, and publishes nothing.

import { loadOffline } from "../chunks.js";
import { failureOf } from "../failure.js";
import type { Change } from "../model.js";
import { CallError, type Args, type CallName, type Handlers, type Result } from "./calls.js";
import { journalOf, type Entry } from "./journal.js";

/** A visible tab takes over after this many unanswered pings in a row. Counting them keeps the tab's own pauses from being blamed. */
const PINGS_MAX = 3;
const PING_MS = 1_000;
/** A ping is a `hello` from no tab. Its response restarts nothing, and an open tab of an earlier release sends one too. */
const PING = { t: "hello", from: "" } as const;
const PONG = { t: "started", to: "" } as const;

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
/** `lock` exists if the engine runs under a Web Lock. It aborts when another tab has taken over, and the engine must then write nothing. */
export type Start = (push: (changes: Change[]) => void, lock?: AbortSignal) => Promise<Running>;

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
  journalOf(sharedAs).clear();
  await (navigator.locks?.request(channel.name, { signal: AbortSignal.timeout(15_000) }, erase) ?? erase());
}

/** The time during which a tab holds the lock. */
interface Term {
  lock: AbortController;
  /** The browser's id of this tab, as `LockManager.query` reports it. */
  client?: string | undefined;
  /** Set while the engine accepts calls. */
  engine?: Running | undefined;
  /** This tab's calls that the engine is executing. */
  executing: Map<string, Waiting>;
  /** Stops the engine. It is set once the engine has started. */
  release?: () => void;
}

export function connect({ sharedAs, start, once = [] }: LinkedDevice, { onChanges, onStart, onFailure }: LinkEvents): Link {
  const lockName = `messenger.${sharedAs}`;
  const channel = sharedAs === undefined ? undefined : new BroadcastChannel(lockName);
  // Without Web Locks, which need HTTPS or localhost, every tab runs an engine, and the newest one has the device's connection.
  const locks = channel && (navigator.locks as LockManager | undefined);
  const journal = journalOf(sharedAs);
  const waiting = new Map<string, Waiting>();
  const me = Math.random().toString(36).slice(2);
  let lastCall = 0;
  let term: Term | undefined;
  let isClosed = false;
  let broken: CallError | null = null;
  let pings = 0;
  /** Cancels this tab's current request for the lock. */
  let request: AbortController | undefined;
  /** Resolves when this tab's latest engine has stopped. */
  let led: Promise<unknown> = Promise.resolve();

  const post = (message: Wire): void => {
    if (!isClosed) channel?.postMessage(message);
  };

  const holder = async (): Promise<string | undefined> => (await locks?.query())?.held?.find(({ name }) => name === lockName)?.clientId;

  /** A tab that wakes up can receive the calls of its sleep before it is notified that it has lost the lock. */
  const holds = async (own: Term): Promise<boolean> => (await holder().catch(() => own.client)) === own.client;

  const perform = async ({ lock }: Term, engine: Running, id: string, name: CallName, args: unknown): Promise<unknown> => {
    try {
      return await (engine.handlers[name] as (args: unknown) => unknown)(args);
    } finally {
      // The calling tab may have closed, and the next engine must not repeat an outdated call.
      if (!lock.signal.aborted && !isClosed) journal.remove(id);
    }
  };

  /** Repeats the calls of pages that were reloaded or closed. A rejected `send` stays in the journal until its text is safe. */
  const replay = async (own: Term, engine: Running): Promise<void> => {
    const rejected = new Map<string, unknown>();
    const repeat = async ([id, name, args]: Entry): Promise<void> => {
      try {
        await (engine.handlers[name] as (args: unknown) => unknown)(args);
      } catch (error) {
        if (name === "send") return void rejected.set(id, error);
      }
      if (!own.lock.signal.aborted && !isClosed) journal.remove(id);
    };
    await Promise.all(journal.entries().map(async (entry) => waiting.has(entry[0]) || repeat(entry)));
    if (rejected.size > 0) await (await loadOffline()).keepTexts(journal, rejected, () => own.engine?.handlers);
  };

  const answerLocally = (id: string, call: Waiting, own: Term, engine: Running): void => {
    waiting.delete(id);
    own.executing.set(id, call);
    perform(own, engine, id, call.name, call.args).then(
      (value) => own.executing.delete(id) && call.resolve(value),
      (error: unknown) => own.executing.delete(id) && call.reject(failureOf(error)),
    );
  };

  const answerRemotely = async ({ id, name, args }: Extract<Wire, { t: "call" }>, own: Term, engine: Running): Promise<void> => {
    if (!(await holds(own)) || !own.engine) return;
    post({ t: "taken", id });
    const response = await perform(own, engine, id, name, args).then(
      (value): Wire => ({ t: "result", id, value }),
      (error: unknown): Wire => {
        const { code, message, field } = failureOf(error);
        return { t: "error", id, code, detail: message, field };
      },
    );
    if (!own.lock.signal.aborted) post(response);
  };

  /** Returns the calls to repeat for a new engine, and rejects those that must not be executed twice. */
  const unanswered = (): [string, Waiting][] => {
    for (const [id, call] of waiting) {
      if (!call.taken || ![...ONCE, ...once].includes(call.name)) continue;
      waiting.delete(id);
      call.reject(new CallError("interrupted", "the tab handling this request was closed"));
    }
    return [...waiting];
  };

  const receive = ({ data }: MessageEvent<Wire>): void => {
    // Only the holder of the lock sends the other types.
    if (data.t !== "call" && data.t !== "hello") pings = 0;
    if (data.t === "call") {
      if (term?.engine) void answerRemotely(data, term, term.engine);
    } else if (data.t === "taken") {
      const call = waiting.get(data.id);
      if (call !== undefined) call.taken = true;
    } else if (data.t === "result" || data.t === "error") {
      const call = waiting.get(data.id);
      waiting.delete(data.id);
      if (data.t === "result") call?.resolve(data.value);
      else call?.reject(new CallError(data.code, data.detail, data.field));
    } else if (data.t === "changes") {
      if (!term?.engine) heard(data.changes);
    } else if (data.t === "signed_out") {
      heard([data]);
    } else if (data.t === "hello") {
      // A frozen page can still receive messages, but its other requests never complete.
      if (term) void holds(term).then((isHeld) => isHeld && post(term?.engine ? { t: "started", to: data.from } : PONG));
    } else if (data.t === "started" && (data.to ?? me) === me) {
      // Another tab could start an engine, so this one may succeed after it.
      if (broken !== null) begin();
      for (const [id, call] of unanswered()) post({ t: "call", id, name: call.name, args: call.args });
      onStart();
    }
  };

  // An engine that is stopping can still publish changes, and the page may have another account by then.
  const heard = (changes: Change[]): void => {
    if (changes.some(({ t }) => t === "signed_out")) journal.clear();
    if (!isClosed) onChanges(changes);
  };

  const lead = async (own: Term): Promise<void> => {
    const { signal } = own.lock;
    post(PONG);
    if (locks) own.client = await holder();
    const push = (changes: Change[]): void => {
      if (signal.aborted) return;
      // The other tabs come first, because this one closes the link as soon as it receives a sign-out.
      post({ t: "changes", changes });
      heard(changes);
      if (!own.engine || !changes.some(({ t }) => t === "restart")) return;
      own.release?.();
      void led.then(() => signal.aborted || begin());
    };
    if (isClosed) return;
    const engine = await start(push, locks && signal);
    if (isClosed || signal.aborted) return engine.stop();
    own.engine = engine;
    // The lock is held until this promise resolves.
    const released = new Promise<void>((resolve) => (own.release = () => resolve((own.engine = undefined))));
    // The journal's calls precede the waiting ones. The next engine repeats those that remain.
    replay(own, engine).catch(() => undefined);
    post({ t: "started", to: null });
    for (const [id, call] of unanswered()) answerLocally(id, call, own, engine);
    onStart();
    await released;
    await engine.stop();
  };

  /** Stops the engine after another tab has stolen the lock, and calls that tab's engine instead. */
  const resign = (own: Term): void => {
    own.lock.abort();
    own.release?.();
    term = undefined;
    for (const [id, call] of own.executing) waiting.set(id, { ...call, taken: true });
    own.executing.clear();
    post({ t: "hello", from: me });
    begin();
  };

  const reject = (reason: CallError): void => {
    broken = reason;
    for (const call of waiting.values()) call.reject(reason);
    waiting.clear();
  };

  const fail = (error: unknown): void => {
    if (isClosed) return;
    const reason = new CallError("not_started", failureOf(error).message);
    reject(reason);
    onFailure({ error: reason, retry: () => broken === reason && begin() });
  };

  const begin = (steal = false): void => {
    if (isClosed) return;
    broken = null;
    pings = 0;
    onFailure(null);
    request?.abort();
    const { signal } = (request = new AbortController());
    const own: Term = { lock: new AbortController(), executing: new Map() };
    const hold = async (): Promise<void> => {
      if (signal.aborted) return;
      term = own;
      await (led = lead(own).catch((error: unknown) => own.lock.signal.aborted || fail(error)));
      if (term === own) term = undefined;
    };
    (locks ? locks.request(lockName, steal ? { steal } : { signal }, hold) : hold()).catch((error: Error) => {
      if (signal.aborted) return;
      if (error.name === "AbortError") resign(own);
      else fail(error);
    });
  };

  const watchHolder = (): void => {
    if (term || broken || globalThis.document?.hidden) pings = 0;
    else if (++pings > PINGS_MAX) begin(true);
    else post(PING);
  };

  if (channel) channel.onmessage = receive;
  post({ t: "hello", from: me });
  begin();
  const watching = locks && setInterval(watchHolder, PING_MS);

  return {
    call<N extends CallName>(name: N, args: Args<N>): Promise<Result<N>> {
      if (broken !== null) return Promise.reject(broken);
      // The ids sort the journal by time.
      const id = `${(lastCall = Math.max(lastCall + 1, Date.now() * 1000))}.${me}`;
      journal.add(id, name, args);
      return new Promise<Result<N>>((resolve, reject) => {
        const call: Waiting = { name, args, taken: false, resolve: (value) => resolve(value as Result<N>), reject };
        waiting.set(id, call);
        if (term?.engine) answerLocally(id, call, term, term.engine);
        else post({ t: "call", id, name, args });
      }).finally(() => journal.remove(id));
    },
    async close() {
      const hasStarted = term?.release !== undefined;
      isClosed = true;
      clearInterval(watching);
      reject(new CallError("closed", "the chat is closed"));
      request?.abort();
      term?.release?.();
      channel?.close();
      // Without a lock, only this wait prevents a second engine from using the same storage.
      if (hasStarted || locks === undefined) await led;
    },
  };
}
