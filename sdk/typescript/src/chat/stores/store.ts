import type { Timeline } from "./timeline.js";

/** An observable value. Values are immutable, so a changed value is a different object. */
export interface Store<T> {
  readonly value: T;
  /** Returns the value without subscribing a surrounding signal effect. */
  peek(): T;
  /** Calls `listener` now and after every change. Returns a function that unsubscribes. */
  subscribe(listener: (value: T) => void): () => void;
}

/** A list of messages that loads its latest page when it gets a subscriber. */
export interface TimelineStore extends Store<Timeline> {
  /** Loads a page of older messages or, in a conversation, all messages from `downTo` on. A failure is reported in `error`. */
  loadOlder(downTo?: string): Promise<void>;
}
