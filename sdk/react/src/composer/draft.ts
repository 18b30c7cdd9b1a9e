// Keeps what the user is writing in a pane in step with the draft that the engine stores: its text, its quote and an unfinished edit.
//
// Owns: when a change is stored, and when a change from another tab is displayed.
// Invariants: the text of an edit never becomes the draft's text; a change that is not stored yet is never replaced.

import { batch, effect, untracked } from "@preact/signals-core";
import { draftOf, isSaid, type Chat, type DraftMode } from "messenger-sdk/chat";
import type { Pane } from "../conversation/pane.js";

/** The longest time for which a change is only in memory, also during continuous typing. */
const STORE_MS = 400;

export interface DraftSync {
  /** Stores the changes now. */
  store: () => void;
  /** Reads the quoted or edited message again, and ends the mode if it was deleted. */
  refresh: () => void;
  stop: () => void;
}

/** The mode is JSON, so that it can be compared. */
interface Draft {
  text: string;
  mode: string;
}

type Written = Pick<Pane, "text" | "mode" | "edit" | "isDiscarded">;

function modeOf(pane: Written): DraftMode | null {
  const [mode, edit] = [pane.mode.value, pane.edit.value];
  if (mode === null) return null;
  const { text, reason } = edit?.mode === mode ? edit : mode;
  return { kind: mode.kind, thread: mode.message.thread, id: mode.message.id, text, reason };
}

export function syncDraft(chat: Chat, pane: Written, thread: string, root: string | undefined): DraftSync {
  const current = (): Draft => ({ text: pane.text.value, mode: JSON.stringify(modeOf(pane)) });
  /** The pane's state when it was last stored or replaced. */
  let saved = untracked(current);
  /** The engine's state when it last changed. */
  let seen = saved;
  let inFlight = 0;
  let timer: ReturnType<typeof setTimeout> | undefined;

  const store = (): void => {
    clearTimeout(timer);
    timer = undefined;
    const [before, draft] = [saved, untracked(current)];
    const change = {
      ...(draft.text !== before.text && { text: draft.text }),
      ...(draft.mode !== before.mode && { mode: JSON.parse(draft.mode) as DraftMode | null }),
    };
    if (pane.isDiscarded || Object.keys(change).length === 0) return;
    saved = draft;
    inFlight++;
    void chat
      .call("draft", { thread, root, ...change })
      .catch(() => saved === draft && (saved = before))
      .finally(() => inFlight--);
  };

  /** Displays a stored mode, unless the user changes the mode while its message is being read. */
  const showMode = async (stored: DraftMode | null): Promise<void> => {
    const before = [untracked(current).mode, seen.mode].join();
    const message = stored && (await chat.call("message", { thread: stored.thread, id: stored.id }));
    if (pane.isDiscarded || [current().mode, seen.mode].join() !== before) return;
    const { kind, text, reason } = stored ?? {};
    const isAvailable = kind && message && isSaid(message) && !message.hidden;
    batch(() => {
      pane.mode.value = isAvailable ? { kind, message, text, reason, isRestored: true } : null;
      // The stored mode of a deleted message differs from the pane's, and is therefore removed.
      if (JSON.stringify(stored) === seen.mode) saved = { ...saved, mode: seen.mode };
    });
    store();
  };
  // If the message cannot be read now, the mode stays stored until the composer is opened again.
  const tryMode = (stored: DraftMode | null): void => void showMode(stored).catch(() => undefined);

  const adopt = (): void => {
    const known = chat.threads.peek().get(thread);
    if (known === undefined) return;
    const mode = known.draftModes?.[root ?? ""] ?? null;
    const [before, local] = [seen, current()];
    seen = { text: draftOf(known, root), mode: JSON.stringify(mode) };
    // The change may be the echo of an earlier call.
    if (inFlight > 0) return;
    if (seen.text !== before.text && local.text === saved.text) pane.text.value = (saved = { ...saved, text: seen.text }).text;
    if (seen.mode !== before.mode && seen.mode !== local.mode && local.mode === saved.mode) tryMode(mode);
  };

  const stops = [
    chat.threads.subscribe(adopt),
    effect(() => {
      const { text, mode } = current();
      // A call that failed is repeated when the engine has started.
      if (chat.failure.value === null && (text !== saved.text || mode !== saved.mode)) timer ??= setTimeout(store, STORE_MS);
    }),
  ];
  return {
    store,
    refresh: () => {
      const isUnchanged = inFlight === 0 && untracked(current).mode === saved.mode;
      if (isUnchanged && seen.mode !== "null") tryMode(JSON.parse(seen.mode) as DraftMode);
    },
    stop: () => {
      clearTimeout(timer);
      for (const stop of stops) stop();
    },
  };
}
