// Returns a conversation or reply thread to where the user was reading.
//
// Owns: where a list starts, loading the history back to there, and when the position is stored.
// Must not know: how rows are measured, or how the read marker is sent.
// Invariant: a list has no rows while its start is loading, so that it cannot mark later messages as read.

import { isSaid, type PrivateRow, type Row, type Thread } from "messenger-sdk/chat";
import { useEffect, useLayoutEffect, useState } from "react";
import { useStore } from "../hooks/store.js";
import type { PagedTimeline } from "../hooks/timelines.js";
import { useUi } from "../shared/context.js";
import { paneOf } from "./pane.js";
import { nearTop, type Anchor } from "./virtual.js";

/** How long the list must rest before its position is stored. */
const SAVE_MS = 200;
/** The search for the stored position, or for the first unread message, ends once this many messages are loaded. */
const POSITION_DEPTH = 20_000;
const UNREAD_DEPTH = 1000;
const NO_ROWS: never[] = [];

interface Options<R> {
  thread: Thread;
  root?: string;
  timeline: PagedTimeline;
  rows: readonly R[];
  /** The last message that was read, if unread ones follow it. */
  read: string | null;
  /** Where to start without a stored position. */
  firstUnread: { key: string } | undefined;
  /** The list is about to jump to a message, which replaces the stored position. */
  isJumping?: boolean;
}

/** Returns `props` for a `VirtualList`. While `isLoading`, its `toEnd` makes it start at the end instead. */
export function useReading<R extends Row | PrivateRow>({ thread, root = "", timeline, rows, read, firstUnread, isJumping }: Options<R>) {
  const { chat } = useUi();
  const pane = paneOf(chat, thread.id, root);
  const connection = useStore(chat.connection);
  const [state] = useState<{ hasJumped?: boolean; hasStarted?: boolean; timer?: ReturnType<typeof setTimeout> | undefined }>({});
  const [isSkipped, setSkipped] = useState(false);
  /** The oldest message before the last load. If it is still the oldest, that load made no progress. */
  const [tried, setTried] = useState<string>();
  if (useStore(pane.target) ?? isJumping) state.hasJumped = true;
  const current = () => (pane.position === undefined ? (thread.positions?.[root] ?? null) : pane.position);
  const saved = state.hasJumped ? null : current();

  const { messages, more, ready, error } = timeline;
  const oldest = messages[0]?.id ?? "~";
  const wanted = saved?.id ?? (connection === "offline" ? null : read);
  const canLoad = more && !error && oldest !== tried && messages.length < (saved ? POSITION_DEPTH : UNREAD_DEPTH);
  const isLoading = !state.hasStarted && !state.hasJumped && !isSkipped && canLoad && !!wanted && wanted < oldest;
  state.hasStarted ||= !isLoading && rows.length > 0;
  useEffect(() => {
    if (isLoading && ready) void timeline.loadOlder(saved?.id).then(() => setTried(oldest));
  }, [isLoading, ready, tried]);

  const store = async (): Promise<void> => {
    if (state.timer === undefined || pane.isDiscarded) return;
    clearTimeout(state.timer);
    state.timer = undefined;
    await chat.call("savePosition", { thread: thread.id, root, position: current() }).catch(() => undefined);
  };
  const save = (): void => void store();
  useLayoutEffect(() => {
    document.addEventListener("visibilitychange", save);
    return () => {
      document.removeEventListener("visibilitychange", save);
      void store().then(() => pane.list ?? delete pane.position);
    };
  }, []);

  const onPosition = (row: R | undefined, above: number): void => {
    // A message is found by its id, because its key can change at a restart.
    const id = row?.kind === "message" && !row.message.outgoing ? row.message.id : undefined;
    const position = row ? { id: id ?? (row.upTo || oldest), key: id ? undefined : row.key, above: Math.round(above) } : null;
    const isSame = JSON.stringify(position) === JSON.stringify(current());
    pane.position = position;
    if (isSame) return;
    clearTimeout(state.timer);
    state.timer = setTimeout(save, SAVE_MS);
  };

  const startAt = (): Anchor | undefined => {
    if (isSkipped) return undefined;
    if (!saved) return firstUnread && nearTop(firstUnread);
    const row = rows.find(({ key }) => key === saved.key) ?? rows.find(({ upTo }) => upTo >= saved.id);
    // The offset into a message that has been deleted would skip the following ones.
    const isIntact = row?.kind !== "message" || (row.message.id === saved.id && isSaid(row.message));
    return row && { key: row.key, above: isIntact ? saved.above : 0 };
  };

  const isBacklog = connection !== "online" || document.hidden;
  return { isLoading, props: { rows: isLoading ? NO_ROWS : rows, startAt, onPosition, onSkip: () => setSkipped(true), isBacklog } };
}
