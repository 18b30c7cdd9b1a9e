// Collects the threads that a connection with `activity=watched` displays into `watch` frames.
//
// Owns: the most recently watched threads of each connection.
// Must not know: what displays a thread.

import type { Live } from "./live.js";

/** The most threads in a `watch` frame. */
const WATCHED_MAX = 100;
/** The most recently opened threads, which are not dropped for others. */
const OPENED_MAX = 20;
/** Milliseconds during which calls are combined into one frame. */
const DELAY = 100;

interface Watched {
  /** The most recent thread is last. */
  readonly threads: Set<string>;
  /** A subset of `threads`, in the order of opening. */
  opened: string[];
  isScheduled: boolean;
}

const ofConnection = new WeakMap<object, Watched>();

/**
 * Requests a thread's typing and presence for the current connection. It has no effect if the server sends all activity.
 *
 * Set `isOpen` for a conversation, so that the rows of a long list cannot displace it.
 */
export function watchThread({ watching: connection }: Pick<Live, "watching">, thread: string, isOpen = false): void {
  if (!connection) return;
  const watched = ofConnection.get(connection) ?? { threads: new Set(), opened: [], isScheduled: false };
  ofConnection.set(connection, watched);
  const { threads } = watched;
  const isNew = !threads.delete(thread);
  threads.add(thread);
  if (isOpen) watched.opened = [...watched.opened.filter((other) => other !== thread), thread].slice(-OPENED_MAX);
  if (threads.size > WATCHED_MAX) threads.delete([...threads].find((other) => !watched.opened.includes(other)) ?? thread);
  if (!isNew || watched.isScheduled) return;
  watched.isScheduled = true;
  setTimeout(() => {
    watched.isScheduled = false;
    connection.send({ t: "watch", thread_ids: [...threads] });
  }, DELAY);
}
