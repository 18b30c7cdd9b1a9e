// Collects the threads that a connection with `activity=watched` displays into `watch` frames.
//
// Owns: the most recently watched threads of each connection.
// Must not know: what displays a thread.

import type { Live } from "./live.js";

/** The most threads in a `watch` frame. */
const WATCHED_MAX = 100;
/** Milliseconds during which calls are combined into one frame. */
const DELAY = 100;

interface Watched {
  /** The most recent thread is last. */
  readonly threads: Set<string>;
  isScheduled: boolean;
}

const ofConnection = new WeakMap<object, Watched>();

/** Requests a thread's typing and presence for the current connection. It has no effect if the server sends all activity. */
export function watchThread({ watching: connection }: Pick<Live, "watching">, thread: string): void {
  if (!connection) return;
  const watched = ofConnection.get(connection) ?? { threads: new Set(), isScheduled: false };
  ofConnection.set(connection, watched);
  const { threads } = watched;
  const isNew = !threads.delete(thread);
  threads.add(thread);
  const [oldest] = threads;
  if (oldest !== undefined && threads.size > WATCHED_MAX) threads.delete(oldest);
  if (!isNew || watched.isScheduled) return;
  watched.isScheduled = true;
  setTimeout(() => {
    watched.isScheduled = false;
    connection.send({ t: "watch", thread_ids: [...threads] });
  }, DELAY);
}
